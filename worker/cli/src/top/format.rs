//! Formats durations and credit for table cells.

use manyhands_core::base::time::Span;

pub(super) fn span(ms: u64) -> String {
    Span(ms).in_words()
}

/// Formats credit with two decimals, rounded down.
pub(super) fn credit(micro: u64) -> String {
    format!("{}.{:02}", micro / 1_000_000, micro % 1_000_000 / 10_000)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn formats_durations_and_credit() {
        let spans = [999, 59_999, 60_000, 3_600_000, 18_720_000].map(span);
        assert_eq!(spans, ["0 s", "59 s", "1 min", "1 h", "5 h 12 min"]);
        assert_eq!(credit(31_239_999), "31.23");
    }
}
