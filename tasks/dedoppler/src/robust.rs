//! Robust statistics: estimates of centre and spread that ignore outliers such as signals.

/// The median absolute deviation of Gaussian noise, as a fraction of its standard deviation.
const MAD_OF_SIGMA: f32 = 0.674_49;

/// Returns the median, or 0 if `numbers` is empty. Reorders `numbers`.
pub(crate) fn median(numbers: &mut [f32]) -> f32 {
    let centre = numbers.len() / 2;
    if numbers.is_empty() { 0.0 } else { *numbers.select_nth_unstable_by(centre, f32::total_cmp).1 }
}

/// Returns the median, and the standard deviation estimated from the median absolute deviation.
pub(crate) fn median_and_sigma(numbers: &[f32], scratch: &mut Vec<f32>) -> (f32, f32) {
    scratch.clear();
    scratch.extend_from_slice(numbers);
    let centre = median(scratch);
    for number in scratch.iter_mut() {
        *number = (*number - centre).abs();
    }
    (centre, median(scratch) / MAD_OF_SIGMA)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn outliers_are_ignored() {
        let numbers = [1.0, 2.0, 3.0, 4.0, 5.0, 6.0, 1e9];
        let (centre, sigma) = median_and_sigma(&numbers, &mut Vec::new());
        assert!((centre - 4.0).abs() < 1e-6);
        assert!((sigma - 2.0 / MAD_OF_SIGMA).abs() < 1e-6);
    }

    #[test]
    fn empty_input_gives_zero_median_and_sigma() {
        assert_eq!(median_and_sigma(&[], &mut Vec::new()), (0.0, 0.0));
    }
}
