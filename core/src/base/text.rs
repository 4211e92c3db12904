//! Decodes text files in the encodings that editors write, and finds control codes.

/// Typographic quotation marks, which TOML does not accept.
const TYPOGRAPHIC_QUOTES: [char; 8] = ['“', '”', '„', '«', '»', '‘', '’', '‚'];

/// Characters that look like ordinary spaces, often pasted from web pages or word processors.
const LOOKALIKE_SPACES: [char; 5] = ['\u{a0}', '\u{2007}', '\u{202f}', '\u{3000}', '\u{feff}'];

/// The parser's type names, with descriptions for users.
const TYPE_DESCRIPTIONS: [(&str, &str); 8] = [
    ("u8", "a whole number from 0 to 255"),
    ("u16", "a whole number from 0 to 65,535"),
    ("u32", "a whole number from 0 to 4,294,967,295"),
    ("u64", "a whole number"),
    ("i64", "a whole number"),
    ("f64", "a number"),
    ("a boolean", "true or false"),
    ("a string", "a string in quotation marks"),
];

/// The bytes are not valid UTF-8 or UTF-16.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[error("invalid text encoding at byte {at}: save the file as UTF-8")]
pub struct NotText {
    /// The offset of the first invalid byte.
    pub at: usize,
}

/// Decodes UTF-8, or UTF-16 with a byte order mark. Accepts the line endings of any system.
///
/// # Errors
/// The bytes are not valid in either encoding.
pub fn decode(bytes: Vec<u8>) -> Result<String, NotText> {
    let text = match bytes.as_slice() {
        [0xef, 0xbb, 0xbf, text @ ..] => utf8(text.to_vec(), 3),
        [0xff, 0xfe, text @ ..] => utf16(text, u16::from_le_bytes),
        [0xfe, 0xff, text @ ..] => utf16(text, u16::from_be_bytes),
        _ => utf8(bytes, 0),
    }?;
    // Classic Mac OS programs end lines with a lone carriage return.
    Ok(if text.contains('\n') { text } else { text.replace('\r', "\n") })
}

/// Whether a character controls a terminal, or reverses the direction of the text after it.
#[doc(hidden)]
#[must_use]
pub fn is_control(character: char) -> bool {
    character.is_control() || matches!(character, '\u{202a}'..='\u{202e}' | '\u{2066}'..='\u{2069}')
}

/// Bounds untrusted text for display, and removes its [control characters](is_control).
#[doc(hidden)]
#[must_use]
pub fn sanitise(text: &str, chars_max: usize) -> String {
    text.chars().filter(|character| !is_control(*character)).take(chars_max).collect()
}

fn utf8(text: Vec<u8>, bom: usize) -> Result<String, NotText> {
    String::from_utf8(text).map_err(|error| NotText { at: bom + error.utf8_error().valid_up_to() })
}

fn utf16(text: &[u8], unit: fn([u8; 2]) -> u16) -> Result<String, NotText> {
    let (pairs, rest) = text.as_chunks();
    let mut units_read = 0;
    let units = pairs.iter().map(|pair| unit(*pair));
    let decoded = char::decode_utf16(units).map(|character| {
        let character = character.ok()?;
        units_read += character.len_utf16();
        Some(character)
    });
    let decoded: Option<String> = decoded.collect();
    decoded.filter(|_| rest.is_empty()).ok_or(NotText { at: 2 + 2 * units_read })
}

/// Rewrites a parser's error at byte `at` of `text` for users, and diagnoses common copy-and-paste
/// mistakes such as typographic quotes.
#[must_use]
pub fn explained(message: &str, text: &str, at: usize) -> String {
    let before = text.get(..at).unwrap_or(text);
    let line = text.lines().nth(before.matches('\n').count()).unwrap_or_default();
    if let Some(quote) = line.chars().find(|character| TYPOGRAPHIC_QUOTES.contains(character)) {
        return format!("`{quote}` is a typographic quotation mark: use \" instead");
    }
    // Inside a string, these characters are valid.
    if line.split('"').step_by(2).any(|outside| outside.contains(LOOKALIKE_SPACES)) {
        return "this line contains a no-break space: replace it with an ordinary space".to_owned();
    }
    if line.starts_with("```") {
        return "``` is a Markdown code fence: remove these lines".to_owned();
    }
    if line.contains('\\') && (message.contains("escape") || message.contains("unicode")) {
        return "within \"…\", a backslash begins an escape: write a path with / or within '…'"
            .to_owned();
    }
    describe_expected_type(message)
}

/// Replaces the expected type's name in `message` by a description.
fn describe_expected_type(message: &str) -> String {
    let Some((found, expected)) = message.rsplit_once(", expected ") else {
        return message.to_owned();
    };
    match TYPE_DESCRIPTIONS.iter().find(|(kind, _)| *kind == expected) {
        Some((_, description))
            if found.starts_with("invalid type: string") && *description != "true or false" =>
        {
            format!("expected {description}, without quotation marks")
        }
        Some((_, description)) => format!("{found}, expected {description}"),
        None => message.to_owned(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn decodes_utf8_utf16_and_old_line_endings() {
        let text = "name = \"größe 😀\"\r\n";
        let units: Vec<u16> = text.encode_utf16().collect();
        let wide = |bom: [u8; 2], bytes: fn(u16) -> [u8; 2]| {
            bom.into_iter().chain(units.iter().flat_map(|unit| bytes(*unit))).collect()
        };
        for bytes in [
            text.as_bytes().to_vec(),
            [b"\xef\xbb\xbf", text.as_bytes()].concat(),
            wide([0xff, 0xfe], u16::to_le_bytes),
            wide([0xfe, 0xff], u16::to_be_bytes),
        ] {
            assert_eq!(decode(bytes), Ok(text.to_owned()));
        }
        assert_eq!(decode(b"a = 1\rb = 2\r".to_vec()), Ok("a = 1\nb = 2\n".to_owned()));
    }

    #[test]
    fn invalid_bytes_are_refused_with_offset() {
        for (bytes, at) in [
            (&b"ab\xfc"[..], 2),
            (b"\xef\xbb\xbfab\xfc", 5),
            (b"\xff\xfea\0b", 4),
            (b"\xff\xfea\0\x00\xd8b\0", 4),
        ] {
            assert_eq!(decode(bytes.to_vec()), Err(NotText { at }));
        }
    }

    #[test]
    fn sanitised_text_is_bounded_and_has_no_control_characters() {
        assert_eq!(sanitise("\x1b[2J\u{202e}größer\n", 7), "[2Jgröß");
    }

    #[test]
    fn quotes_of_word_processors_are_explained() {
        let text = "a = 1\nname = “x”\n";
        let explanation = explained("invalid string", text, 13);
        assert_eq!(explanation, "`“` is a typographic quotation mark: use \" instead");
        assert_eq!(explained("invalid string", text, 4), "invalid string");
    }

    #[test]
    fn copy_and_paste_mistakes_are_explained() {
        assert!(explained("key with no value", "```toml\na = 1\n```", 0).contains("remove"));
        assert!(explained("missing opening quote", "a\u{a0}= 1", 2).contains("no-break space"));
    }

    #[test]
    fn type_names_are_replaced_by_descriptions() {
        let explanation = |message| explained(message, "size = 1", 0);
        let quoted = "expected a whole number from 0 to 255, without quotation marks";
        assert_eq!(explanation("invalid type: string \"2\", expected u8"), quoted);
        let bare = "invalid type: integer `5`, expected a string in quotation marks";
        assert_eq!(explanation("invalid type: integer `5`, expected a string"), bare);
        assert_eq!(explanation("x, expected `=`"), "x, expected `=`");
    }
}
