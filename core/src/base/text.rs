//! Decodes text files in the encodings that editors write, and finds control codes.

/// Quotation marks of word processors, which no settings file knows.
const WORD_QUOTES: [char; 8] = ['“', '”', '„', '«', '»', '‘', '’', '‚'];

/// Spaces that look like ordinary ones, as web pages and word processors have them.
const ODD_SPACES: [char; 5] = ['\u{a0}', '\u{2007}', '\u{202f}', '\u{3000}', '\u{feff}'];

/// What a parser calls the values that it expects, and how people do.
const KINDS: [(&str, &str); 8] = [
    ("u8", "a whole number from 0 to 255"),
    ("u16", "a whole number from 0 to 65,535"),
    ("u32", "a whole number from 0 to 4,294,967,295"),
    ("u64", "a whole number"),
    ("i64", "a whole number"),
    ("f64", "a number"),
    ("a boolean", "true or false"),
    ("a string", "a text in quotation marks"),
];

/// Bytes that are no text.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[error("this is not text from byte {at} on: save it as UTF-8")]
pub struct NotText {
    /// The first byte that is none.
    pub at: usize,
}

/// The text of a file: UTF-8 with or without a mark at its beginning, or UTF-16 with one. Its lines may end as on any system.
///
/// # Errors
/// [`NotText`]: it is neither.
pub fn decode(bytes: Vec<u8>) -> Result<String, NotText> {
    let text = match bytes.as_slice() {
        [0xef, 0xbb, 0xbf, text @ ..] => utf8(text.to_vec(), 3),
        [0xff, 0xfe, text @ ..] => utf16(text, u16::from_le_bytes),
        [0xfe, 0xff, text @ ..] => utf16(text, u16::from_be_bytes),
        _ => utf8(bytes, 0),
    }?;
    // Old programs for the Mac end lines with this alone.
    Ok(if text.contains('\n') { text } else { text.replace('\r', "\n") })
}

/// Whether a character controls a terminal, or reverses the direction of the text after it.
#[doc(hidden)]
#[must_use]
pub fn is_control(character: char) -> bool {
    character.is_control() || matches!(character, '\u{202a}'..='\u{202e}' | '\u{2066}'..='\u{2069}')
}

fn utf8(text: Vec<u8>, mark: usize) -> Result<String, NotText> {
    String::from_utf8(text).map_err(|error| NotText { at: mark + error.utf8_error().valid_up_to() })
}

fn utf16(text: &[u8], unit: fn([u8; 2]) -> u16) -> Result<String, NotText> {
    let (pairs, rest) = text.as_chunks();
    let mut read = 0;
    let units = pairs.iter().map(|pair| unit(*pair));
    let decoded = char::decode_utf16(units).map(|character| {
        let character = character.ok()?;
        read += character.len_utf16();
        Some(character)
    });
    let decoded: Option<String> = decoded.collect();
    decoded.filter(|_| rest.is_empty()).ok_or(NotText { at: 2 + 2 * read })
}

/// What a parser says of the line at byte `at` of `text`, in words for people, and with what it cannot know: the quotes there
/// are those of a word processor.
#[must_use]
pub fn explained(message: &str, text: &str, at: usize) -> String {
    let before = text.get(..at).unwrap_or(text);
    let line = text.lines().nth(before.matches('\n').count()).unwrap_or_default();
    if let Some(quote) = line.chars().find(|character| WORD_QUOTES.contains(character)) {
        return format!("`{quote}` is a quotation mark of a word processor: write \" instead");
    }
    // Within quotation marks it is a part of the text.
    if line.split('"').step_by(2).any(|outside| outside.contains(ODD_SPACES)) {
        return "one of the spaces in this line is a no-break space: write an ordinary one"
            .to_owned();
    }
    if line.starts_with("```") {
        return "``` only marks where a text begins and ends: remove these lines".to_owned();
    }
    if line.contains('\\') && (message.contains("escape") || message.contains("unicode")) {
        return "within \"…\", a backslash begins an escape: write a path with / or within '…'"
            .to_owned();
    }
    in_words(message)
}

/// The same message, with the kind of value that is expected as people call it.
fn in_words(message: &str) -> String {
    let Some((found, expected)) = message.rsplit_once(", expected ") else {
        return message.to_owned();
    };
    match KINDS.iter().find(|(kind, _)| *kind == expected) {
        Some((_, words))
            if found.starts_with("invalid type: string") && *words != "true or false" =>
        {
            format!("{words}, without quotation marks, is expected")
        }
        Some((_, words)) => format!("{found}, expected {words}"),
        None => message.to_owned(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn text_is_read_however_it_was_saved() {
        let text = "name = \"größe 😀\"\r\n";
        let units: Vec<u16> = text.encode_utf16().collect();
        let wide = |mark: [u8; 2], bytes: fn(u16) -> [u8; 2]| {
            mark.into_iter().chain(units.iter().flat_map(|unit| bytes(*unit))).collect()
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
    fn other_bytes_are_refused_with_their_place() {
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
    fn quotes_of_word_processors_are_explained() {
        let text = "a = 1\nname = “x”\n";
        let told = explained("invalid string", text, 13);
        assert_eq!(told, "`“` is a quotation mark of a word processor: write \" instead");
        assert_eq!(explained("invalid string", text, 4), "invalid string");
    }

    #[test]
    fn what_was_copied_from_a_page_is_explained() {
        assert!(explained("key with no value", "```toml\na = 1\n```", 0).contains("remove"));
        assert!(explained("missing opening quote", "a\u{a0}= 1", 2).contains("no-break space"));
    }

    #[test]
    fn kinds_of_values_are_called_as_people_do() {
        let told = |message| explained(message, "size = 1", 0);
        let quoted = "a whole number from 0 to 255, without quotation marks, is expected";
        assert_eq!(told("invalid type: string \"2\", expected u8"), quoted);
        let bare = "invalid type: integer `5`, expected a text in quotation marks";
        assert_eq!(told("invalid type: integer `5`, expected a string"), bare);
        assert_eq!(told("x, expected `=`"), "x, expected `=`");
    }
}
