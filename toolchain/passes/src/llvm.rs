//! Splits lines of textual LLVM IR.

pub(crate) mod layout;

/// The first lines of a module for wasm64.
pub(crate) const TARGET: &str = "target triple = \"wasm64-unknown-wasip1\"\ntarget datalayout = \
    \"e-m:e-p:64:64-p10:8:8-p20:8:8-i64:64-i128:128-n32:64-S128-ni:1:10:20\"\n";

/// Tells whether a line of a pass's output is one that the pass should have edited.
pub(crate) type Check = fn(&str) -> bool;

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

/// The words of a line, without what is quoted. The passes' checks use these, since they depend on
/// little of the syntax.
pub(crate) fn words(line: &str) -> impl Iterator<Item = &str> {
    let unquoted = line.split('"').step_by(2);
    unquoted.flat_map(|it| it.split([' ', ',', '(', ')'])).filter(|it| !it.is_empty())
}

/// Whether `line` is in a function's body.
pub(crate) fn is_instruction(line: &str) -> bool {
    line.starts_with("  ")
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

    /// The result's type. For a variadic call, it is the list of parameters.
    pub(crate) fn result(&self) -> &'a str {
        let head = self.head.trim_end();
        &head[head.len() - type_length(head.bytes().rev())..]
    }
}

/// The type at the start of an argument, a parameter or a constant.
pub(crate) fn type_of(item: &str) -> &str {
    &item[..type_length(item.bytes())]
}

/// The number of bytes before the first space outside of brackets.
fn type_length(bytes: impl Iterator<Item = u8>) -> usize {
    let mut depth = 0;
    let is_inside = |byte: &u8| {
        depth += i32::from(b"([{<".contains(byte)) - i32::from(b")]}>".contains(byte));
        depth != 0 || *byte != b' '
    };
    bytes.take_while(is_inside).count()
}

/// Whether a symbol, with its sigil, is named like an external procedure or a `COMMON` block.
pub(crate) fn is_fortran_name(symbol: &str) -> bool {
    symbol.ends_with('_') && !symbol.starts_with("@_")
}

/// Replaces each name after `sigil` for which `new_name` returns another, except in strings.
pub(crate) fn rename(text: &str, sigil: char, new_name: impl Fn(&str) -> Option<String>) -> String {
    let (mut output, mut rest) = (String::with_capacity(text.len()), text);
    while let Some(start) = rest.find([sigil, '"']) {
        let (before, after) = rest.split_at(start + 1);
        output.push_str(before);
        let name_length = |text: &str| text.bytes().take_while(|it| is_name(*it)).count();
        if before.ends_with('"') {
            let (string, after) = after.split_at(after.find('"').map_or(0, |end| end + 1));
            output.push_str(string);
            rest = after;
            continue;
        }
        // LLVM quotes a name with a `$`, although it need not.
        let quoted = after.strip_prefix('"').and_then(|it| it.split_once('"'));
        let quoted = quoted.filter(|(name, _)| name_length(name) == name.len());
        let (name, after) = quoted.unwrap_or_else(|| after.split_at(name_length(after)));
        output.push_str(new_name(name).filter(|_| !name.is_empty()).as_deref().unwrap_or(name));
        rest = after;
    }
    output + rest
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn lists_end_at_their_parenthesis_and_keep_nested_commas() {
        let (items, rest) = list(r#"{ i8, ptr } %a, <2 x i8> <i8 1, i8 2>, ptr @"b,)") #0"#);
        assert_eq!(items, ["{ i8, ptr } %a", "<2 x i8> <i8 1, i8 2>", r#"ptr @"b,)""#]);
        assert_eq!((type_of(items[0]), rest), ("{ i8, ptr }", ") #0"));
    }

    #[test]
    fn signature_is_found_after_a_result_and_its_type() {
        let call = Signature::find("%r = call { i8, ptr } @f(%struct.s %x, i32 1) #2").unwrap();
        assert_eq!((call.result(), call.name, call.tail), ("{ i8, ptr }", "@f", ") #2"));
        assert_eq!(call.items, ["%struct.s %x", "i32 1"]);
    }

    #[test]
    fn quoted_text_has_no_words_and_is_not_renamed() {
        let line = r#"call void asm "add @a", "r"(ptr @a, ptr @"a$")"#;
        assert_eq!(Vec::from_iter(words(line)), ["call", "void", "asm", "ptr", "@a", "ptr", "@"]);
        let renamed = rename(line, '@', |name| Some(name.to_uppercase()));
        assert_eq!(renamed, r#"call void asm "add @a", "r"(ptr @A, ptr @A$)"#);
    }
}
