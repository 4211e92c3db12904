//! Human-readable byte sizes.

use std::fmt;

/// A number of bytes, displayed in a readable unit: `1023 B`, `64 MiB`, `1.5 GiB`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Size(pub u64);

impl fmt::Display for Size {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        const UNITS: [&str; 4] = ["KiB", "MiB", "GiB", "TiB"];
        if self.0 < 1_024 {
            return write!(f, "{} B", self.0);
        }
        // Counts tenths, to print one decimal place without floating point.
        let mut tenths = u128::from(self.0) * 10 / 1_024;
        let mut unit = 0;
        while tenths >= 10 * 1_024 && unit + 1 < UNITS.len() {
            tenths /= 1_024;
            unit += 1;
        }
        if tenths.is_multiple_of(10) || tenths >= 1_000 {
            write!(f, "{} {}", tenths / 10, UNITS[unit])
        } else {
            write!(f, "{}.{} {}", tenths / 10, tenths % 10, UNITS[unit])
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn sizes_display_in_readable_units() {
        let texts = [0, 1_023, 2_000, 64 << 20, 1_536 << 20, 50_000_000_000, u64::MAX];
        let texts = texts.map(|bytes| Size(bytes).to_string());
        let expected =
            ["0 B", "1023 B", "1.9 KiB", "64 MiB", "1.5 GiB", "46.5 GiB", "16777215 TiB"];
        assert_eq!(texts, expected);
    }
}
