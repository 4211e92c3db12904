//! Quotes the arguments of command lines.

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

/// Joins arguments into the one string that a Windows process gets, so that its C runtime splits
/// them back unchanged. Not safe for `cmd.exe`.
#[must_use]
pub fn join<S: AsRef<str>>(args: &[S]) -> String {
    args.iter().map(|arg| quote(arg.as_ref())).collect::<Vec<_>>().join(" ")
}

fn quote(arg: &str) -> String {
    if !arg.is_empty() && !arg.contains([' ', '\t', '\n', '"']) {
        return arg.to_owned();
    }
    let mut quoted = String::from('"');
    let mut backslashes = 0;
    for character in arg.chars() {
        // Backslashes are literal, unless a quote follows them.
        if character == '"' {
            quoted.push_str(&"\\".repeat(backslashes + 1));
        }
        backslashes = if character == '\\' { backslashes + 1 } else { 0 };
        quoted.push(character);
    }
    quoted + &"\\".repeat(backslashes) + "\""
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

    #[test]
    fn arguments_are_quoted_by_the_c_runtimes_rules() {
        for (arg, quoted) in [
            (r"C:\a\b.exe", r"C:\a\b.exe"),
            (r"C:\Ada L\b.exe", r#""C:\Ada L\b.exe""#),
            (r"C:\Ada L\", r#""C:\Ada L\\""#),
            (r#"a\"b"#, r#""a\\\"b""#),
            ("", r#""""#),
        ] {
            assert_eq!(join(&[arg, "x"]), format!("{quoted} x"));
        }
    }
}
