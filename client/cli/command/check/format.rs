//! Formats lines and numbers for the output of a check.

use manyhands_console::failure::Failure;
use manyhands_console::terminal::{Style, Terminal, plain};

/// Prints a line with a label.
pub(super) fn field(terminal: Terminal, label: &str, text: &str) -> Result<(), Failure> {
    terminal.line(&format!("{} {text}", Style::Faint.paint(&format!("{label:<9}"), terminal)))
}

/// Removes control characters from a line of program output. If the line was redrawn with carriage
/// returns, as progress bars are, only its last state remains.
pub(super) fn sanitise(line: &str) -> String {
    let line = line.rsplit('\r').find(|part| !part.is_empty()).unwrap_or_default();
    plain(&line.replace('\t', " "))
}

/// Formats a number with thousands separators.
pub(super) fn thousands(number: u64) -> String {
    let digits = number.to_string();
    let mut text = String::new();
    for (index, digit) in digits.chars().enumerate() {
        if index > 0 && (digits.len() - index).is_multiple_of(3) {
            text.push(',');
        }
        text.push(digit);
    }
    text
}

#[cfg(test)]
mod tests {
    use super::thousands;

    #[test]
    fn numbers_get_thousands_separators() {
        for (number, expected) in
            [(0, "0"), (999, "999"), (1_000, "1,000"), (113_559_788, "113,559,788")]
        {
            assert_eq!(thousands(number), expected);
        }
    }
}
