//! Cleans a program's text for display.

use crate::base::text::is_control;

/// What precedes the log in a unit's error.
const QUOTE: &str = "; standard error:";

/// A text without colour codes and other control characters. Of a line that was redrawn after a
/// carriage return, the last version stays.
#[must_use]
pub fn printable(text: &str) -> String {
    let clean = |line: &str| -> String {
        let shown = line.trim_end_matches('\r').rsplit('\r').next().unwrap_or_default();
        let mut parts = shown.split("\x1b[");
        let first = parts.next();
        let rest = parts.filter_map(|it| Some(it.split_once(|c: char| c.is_ascii_alphabetic())?.1));
        let characters = first.into_iter().chain(rest).flat_map(str::chars);
        characters.filter(|it| *it == '\t' || !is_control(*it)).collect()
    };
    text.trim_end().split('\n').map(clean).collect::<Vec<_>>().join("\n")
}

/// A unit's error, made [`printable`]. The log that it may quote starts on a line of its own.
#[must_use]
pub fn printable_error(error: &str) -> String {
    match split_error(error) {
        (what, "") => printable(what),
        (what, log) => printable(&format!("{what}{QUOTE}\n{log}")),
    }
}

/// Splits a unit's error into what happened and the log that it quotes, which may be empty.
#[must_use]
pub fn split_error(error: &str) -> (&str, &str) {
    let (what, log) = error.split_once(QUOTE).unwrap_or((error, ""));
    (what, log.strip_prefix([' ', '\n']).unwrap_or(log))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn colours_and_redrawn_lines_are_removed() {
        let text = "10 %\r100 %\r\n\x1b[1;31merror:\x1b[0m\tbad\u{202e}\x07\n\n";
        assert_eq!(printable(text), "100 %\nerror:\tbad");
    }

    #[test]
    fn progress_bar_does_not_overwrite_the_error() {
        let error = printable_error("exited with code 3; standard error: \r10 %\rdiverged");
        assert_eq!(error, "exited with code 3; standard error:\ndiverged");
    }
}
