//! Splits lines of textual LLVM IR.

const fn is_name(byte: u8) -> bool {
    byte.is_ascii_alphanumeric() || matches!(byte, b'_' | b'.' | b'$')
}

/// The local and global values in `text`, with their sigils. Types and quoted names are left out.
pub(crate) fn values(text: &str) -> impl Iterator<Item = &str> {
    let names = text.match_indices(['%', '@']).map(|(at, _)| {
        &text[at..=at + text[at + 1..].bytes().take_while(|byte| is_name(*byte)).count()]
    });
    let is_type =
        |name: &str| ["%struct.", "%class.", "%union."].iter().any(|it| name.starts_with(it));
    names.filter(move |name| name.len() > 1 && !is_type(name))
}

/// Splits `text` at its outermost commas, up to an unmatched `)`. Returns the items, and the rest
/// from that parenthesis on.
pub(crate) fn list(text: &str) -> (Vec<&str>, &str) {
    let (mut items, mut start, mut end) = (Vec::new(), 0, text.len());
    let (mut depth, mut is_quoted) = (0, false);
    for (at, byte) in text.bytes().enumerate() {
        match byte {
            // IR escapes a quote as `\22`.
            b'"' => is_quoted = !is_quoted,
            _ if is_quoted => {}
            b'(' | b'[' | b'{' | b'<' => depth += 1,
            b')' | b']' | b'}' | b'>' if depth > 0 => depth -= 1,
            b')' => {
                end = at;
                break;
            }
            b',' if depth == 0 => {
                items.push(text[start..at].trim());
                start = at + 1;
            }
            _ => {}
        }
    }
    items.extend(Some(text[start..end].trim()).filter(|it| !it.is_empty()));
    (items, &text[end..])
}

/// A call, declaration or definition of a function.
pub(crate) struct Signature<'a> {
    /// The text before the name, which ends with the result's type.
    pub(crate) head: &'a str,
    /// The name, with its sigil.
    pub(crate) name: &'a str,
    /// The arguments or parameters, each starting with its type.
    pub(crate) items: Vec<&'a str>,
    /// The text from the closing parenthesis on.
    pub(crate) tail: &'a str,
}

impl<'a> Signature<'a> {
    /// Finds the first value in `line` that a list follows.
    pub(crate) fn find(line: &'a str) -> Option<Self> {
        values(line).find_map(|name| {
            let (head, rest) = line.split_at(name.as_ptr().addr() - line.as_ptr().addr());
            let (items, tail) = list(rest[name.len()..].strip_prefix('(')?);
            Some(Self { head, name, items, tail })
        })
    }
}

/// The type of an argument or parameter, if that is a single word.
pub(crate) fn type_of(item: &str) -> &str {
    item.split(' ').next().unwrap_or(item)
}
