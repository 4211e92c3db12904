//! Finds the structure of a piece of C, without parsing it.

/// The characters outside of string literals, with their offsets and depths in parentheses.
fn structure(text: &str) -> impl Iterator<Item = (usize, char, i32)> {
    let (mut depth, mut is_quoted, mut is_escaped) = (0, false, false);
    text.char_indices().filter_map(move |(at, character)| {
        is_quoted ^= character == '"' && !is_escaped;
        is_escaped = character == '\\' && !is_escaped;
        if is_quoted {
            return None;
        }
        depth += i32::from(character == '(') - i32::from(character == ')');
        Some((at, character, depth))
    })
}

/// The offset of the parenthesis that closes the first one in `text`.
pub(super) fn closing(text: &str) -> Option<usize> {
    structure(text).find(|(_, character, depth)| *character == ')' && *depth == 0).map(|it| it.0)
}

/// Splits `text` at each `separator` outside of strings and parentheses.
pub(super) fn split(text: &str, separator: char) -> Vec<&str> {
    let cuts =
        structure(text).filter(|(_, character, depth)| *character == separator && *depth == 0);
    let mut start = 0;
    let ends = cuts.map(|it| it.0).chain([text.len()]);
    ends.map(|end| &text[std::mem::replace(&mut start, end + 1)..end]).collect()
}
