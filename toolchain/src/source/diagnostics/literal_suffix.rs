//! Corrects `"text"__DATE__`. Since C++11 the name is a literal's suffix, but GCC expands it.

/// The predefined macros that are strings.
const MACROS: [&str; 5] = ["__DATE__", "__TIME__", "__TIMESTAMP__", "__FILE__", "__VERSION__"];

/// Whether an error of clang is about such a suffix.
pub(super) fn is_error(message: &str) -> bool {
    let starts = ["no matching literal operator", "differing user-defined suffixes"];
    starts.iter().any(|it| message.starts_with(it)) && MACROS.iter().any(|it| message.contains(it))
}

/// Inserts a space between each string literal and a predefined macro that follows it.
pub(super) fn separate_macros(source: &[u8]) -> Vec<u8> {
    let (mut corrected, mut quote, mut is_escaped) = (Vec::new(), None, false);
    for (at, &byte) in source.iter().enumerate() {
        corrected.push(byte);
        match byte {
            _ if is_escaped => {}
            b'"' | b'\'' if quote.is_none() => quote = Some(byte),
            // The end of a line also closes an apostrophe in a comment.
            _ if byte == b'\n' || quote == Some(byte) => {
                let is_macro = |name: &&str| source[at + 1..].starts_with(name.as_bytes());
                corrected.extend((byte == b'"' && MACROS.iter().any(is_macro)).then_some(b' '));
                quote = None;
            }
            _ => {}
        }
        is_escaped = byte == b'\\' && !is_escaped;
    }
    corrected
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn text_inside_of_literals_is_unchanged() {
        let source = r#"// It's
            f('"', "a\\"~__DATE__" "~__TIME__, "__FILE__", "\"__FILE__", "s"_own);"#;
        let corrected = separate_macros(source.replace('~', "").as_bytes());
        assert_eq!(String::from_utf8(corrected).unwrap(), source.replace('~', " "));
    }
}
