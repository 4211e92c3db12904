//! Formats lines and numbers for the output of a check.

use crate::failure::Failure;
use crate::terminal::{Style, Terminal, plain};

/// Prints a line with a label.
pub(super) fn fact(terminal: Terminal, label: &str, text: &str) -> Result<(), Failure> {
    terminal.line(&format!("{} {text}", Style::Faint.paint(&format!("{label:<9}"), terminal)))
}

/// A line that a program wrote, without control characters. Of a line that was redrawn with
/// carriage returns, such as a progress bar, only the last state remains.
pub(super) fn safe(line: &str) -> String {
    let line = line.rsplit('\r').find(|part| !part.is_empty()).unwrap_or_default();
    plain(&line.replace('\t', " "))
}

/// A number in groups of three digits.
pub(super) fn grouped(number: u64) -> String {
    let digits = number.to_string();
    let mut grouped = String::new();
    for (index, digit) in digits.chars().enumerate() {
        if index > 0 && (digits.len() - index).is_multiple_of(3) {
            grouped.push(',');
        }
        grouped.push(digit);
    }
    grouped
}

#[cfg(test)]
mod tests {
    use super::grouped;

    #[test]
    fn numbers_in_groups() {
        for (number, shown) in
            [(0, "0"), (999, "999"), (1_000, "1,000"), (113_559_788, "113,559,788")]
        {
            assert_eq!(grouped(number), shown);
        }
    }
}
