//! The natural order of names, in which `part-2` comes before `part-10`.

use std::cmp::Ordering;

/// Compares runs of digits by their value, and all else by its bytes. Names that differ only in
/// leading zeros are in alphabetical order.
#[must_use]
pub fn natural_cmp(a: &str, b: &str) -> Ordering {
    keys(a).cmp(keys(b)).then_with(|| a.cmp(b))
}

/// One key for each number and each other byte. A number sorts where the digit `0` would.
fn keys(name: &str) -> impl Iterator<Item = (u8, usize, &[u8])> {
    let runs = name.as_bytes().chunk_by(|a, b| a.is_ascii_digit() && b.is_ascii_digit());
    runs.map(|run| {
        if !run[0].is_ascii_digit() {
            return (run[0], 0, run);
        }
        let digits = &run[run.iter().take_while(|digit| **digit == b'0').count()..];
        (b'0', digits.len(), digits)
    })
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    #[test]
    fn numbers_are_compared_by_value() {
        let sorted = [
            "chr1",
            "chr1/part-02",
            "chr1/part-2",
            "chr1/part-10",
            "chr1/part-99999999999999999999999",
            "chr2",
            "chr10",
            "chrX",
        ];
        let mut names = sorted;
        names.reverse();
        names.sort_by(|a, b| natural_cmp(a, b));
        assert_eq!(names, sorted);
    }

    proptest! {
        #[test]
        fn padded_numbers_keep_their_alphabetical_order(a in 0..1000, b in 0..1000) {
            let (a, b) = (format!("x{a:03}.fa"), format!("x{b:03}.fa"));
            prop_assert_eq!(natural_cmp(&a, &b), a.cmp(&b));
        }
    }
}
