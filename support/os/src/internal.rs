//! Internal to Manyhands: only our own crates may use this module, and any release may change it.

use std::fmt::Display;

/// Quotes a value for a POSIX shell.
#[must_use]
pub fn shell_quote(value: impl Display) -> String {
    format!("'{}'", value.to_string().replace('\'', r"'\''"))
}

/// Quotes a word for a command that the user is to paste, if the word needs it.
#[must_use]
pub fn for_user(word: impl Display) -> String {
    let text = word.to_string();
    let is_plain = |it: char| it.is_alphanumeric() || "/._-".contains(it);
    match !text.is_empty() && text.chars().all(is_plain) {
        true => text,
        false if cfg!(windows) => format!("\"{text}\""),
        false => shell_quote(text),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn values_are_quoted_for_a_shell() {
        assert_eq!(shell_quote("/bin/manyhands cc"), "'/bin/manyhands cc'");
        assert_eq!(shell_quote("it's"), r"'it'\''s'");
        assert_eq!(for_user("/srv/grid-1"), "/srv/grid-1");
    }
}
