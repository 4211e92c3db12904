//! Windows command lines. A process gets one string, which its C runtime splits into arguments.

/// Joins arguments so that the C runtime splits them back unchanged. Not safe for `cmd.exe`.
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
