//! Recognises that two binary outputs differ in an array of floats.

use std::collections::BTreeSet;

use serde::Serialize;

/// With fewer differences, any bytes could pass for floats.
const COUNT_MIN: u64 = 32;

/// One in this many may have a magnitude that is unusual for real data.
const UNUSUAL_RATIO: u64 = 20;

/// How much of the outputs decides how they are read.
const SAMPLE_BYTES: usize = 1 << 16;

/// The floats that differ.
#[derive(Debug, PartialEq, Serialize)]
pub(crate) struct FloatDifference {
    pub(crate) float_bytes: usize,
    pub(crate) count: u64,
    pub(crate) relative_max: f64,
    /// How many different highest bytes they have. At a wrong alignment, those are random.
    #[serde(skip)]
    spread: usize,
    /// Whether they are enough, and have the magnitudes of real data, unlike integers.
    #[serde(skip)]
    is_usual: bool,
}

/// Reads outputs of equal size as little-endian floats. They first differ at `start`.
pub(super) fn difference(a: &[u8], b: &[u8], start: usize) -> Option<FloatDifference> {
    let start = start.saturating_sub(size_of::<f64>());
    let all = (a.len() == b.len()).then(|| [&a[start..], &b[start..]])?;
    let sample = all.map(|it| &it[..it.len().min(SAMPLE_BYTES)]);
    let best = |size: usize| {
        let readings = (0..size).filter_map(|offset| Some((offset, read(sample, size, offset)?)));
        readings.min_by_key(|(_, it)| it.spread).filter(|(_, it)| it.is_usual)
    };
    // Two floats also make a usual double, and the upper half of a round double a usual float.
    let (offset, found) = match (best(size_of::<f32>()), best(size_of::<f64>())) {
        (Some(single), Some(double)) => {
            let is_double =
                2 * double.1.spread < single.1.spread || single.1.count == double.1.count;
            if is_double { double } else { single }
        }
        (single, double) => single.or(double)?,
    };
    read(all, found.float_bytes, offset).filter(|it| it.is_usual)
}

/// Compares the floats of `size` bytes from `offset` on.
fn read([a, b]: [&[u8]; 2], size: usize, offset: usize) -> Option<FloatDifference> {
    let value = |bytes: &[u8]| match bytes.try_into() {
        Ok(single) => f32::from_le_bytes(single).into(),
        Err(_) => bytes.try_into().map_or(f64::NAN, f64::from_le_bytes),
    };
    let usual = if size == size_of::<f32>() { 1e-30..1e30 } else { 1e-60..1e60 };
    let pairs = a.get(offset..)?.chunks_exact(size).zip(b.get(offset..)?.chunks_exact(size));
    let (mut count, mut unusual, mut relative_max, mut highest) = (0, 0, 0.0_f64, BTreeSet::new());
    for (x, y) in pairs.filter(|(x, y)| x != y) {
        highest.insert(y.last());
        let (x, y) = (value(x), value(y));
        let magnitude = x.abs().max(y.abs());
        count += 1;
        unusual += u64::from(!usual.contains(&magnitude));
        let relative = if x.is_finite() && y.is_finite() { (x - y).abs() / magnitude } else { 2.0 };
        relative_max = relative_max.max(relative);
    }
    let is_usual = count >= COUNT_MIN && unusual * UNUSUAL_RATIO <= count;
    let spread = highest.len();
    Some(FloatDifference { float_bytes: size, count, relative_max, spread, is_usual })
}

#[cfg(test)]
mod tests {
    use super::*;

    fn summary(write: impl Fn(f64) -> Vec<u8>, factor: f64) -> Option<(usize, String)> {
        let file = |factor: f64| {
            let values = (1..500).flat_map(|it| write(f64::from(it).sqrt() * 1e3 * factor));
            b"header\0".iter().copied().chain(values).collect::<Vec<u8>>()
        };
        let found = difference(&file(1.0), &file(factor), 0)?;
        Some((found.float_bytes, format!("{:.0e}", found.relative_max)))
    }

    #[test]
    #[expect(clippy::cast_possible_truncation, reason = "the test needs rounded values")]
    fn arrays_of_floats_are_told_from_integers() {
        let double = |it: f64| it.to_le_bytes().to_vec();
        assert_eq!(summary(double, 1.0 + 2e-12), Some((8, "2e-12".to_owned())));
        assert_eq!(summary(double, 2.0), Some((8, "5e-1".to_owned())));
        let single = |it: f64| (it as f32).to_le_bytes().to_vec();
        assert_eq!(summary(single, 1.0 + 3e-5), Some((4, "3e-5".to_owned())));
        assert_eq!(summary(|it| (it as i32).to_le_bytes().to_vec(), 1.01), None);
    }
}
