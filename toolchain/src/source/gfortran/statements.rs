//! Reads the output of flang's preprocessor, which has no comments, macros or included files left.

use std::fmt::Write as _;

/// Makes flang print that output.
pub const PREPROCESS: [&str; 2] = ["-E", "-fpreprocess-include-lines"];

/// A statement, on one line.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Statement {
    pub(super) file: String,
    pub(super) line: u32,
    pub(super) text: String,
}

/// Decodes bytes as Latin-1, which preserves any encoding and keeps flang's columns.
#[must_use]
pub fn decode(bytes: &[u8]) -> String {
    bytes.iter().copied().map(char::from).collect()
}

/// The inverse of [`decode`].
#[must_use]
pub fn encode(text: &str) -> Vec<u8> {
    text.chars().filter_map(|it| u8::try_from(it).ok()).collect()
}

/// Splits preprocessed source code.
#[must_use]
pub fn parse(preprocessed: &str) -> Vec<Statement> {
    let (mut statements, mut file, mut line) = (Vec::<Statement>::new(), "", 1_u32);
    for text in preprocessed.lines() {
        if let Some(place) = text.strip_prefix("#line ") {
            let (name, number) = place.rsplit_once(' ').unwrap_or((file, place));
            (file, line) = (name.trim_matches('"'), number.parse().unwrap_or(line));
            continue;
        }
        match (statements.last_mut().filter(|it| it.text.ends_with('&')), text.split_once('&')) {
            (Some(continued), Some((_, rest))) => {
                continued.text.pop();
                continued.text.push_str(rest);
            }
            _ if text.trim().is_empty() => {}
            _ => statements.push(Statement { file: file.into(), line, text: text.into() }),
        }
        line = line.saturating_add(1);
    }
    statements.iter().flat_map(Statement::split_at_semicolons).collect()
}

/// Source code whose diagnostics and line table refer to the original files.
#[must_use]
pub fn print(statements: &[Statement]) -> String {
    let mut source = String::new();
    for Statement { file, line, text } in statements {
        _ = writeln!(source, "#line {line} \"{file}\"\n{text}");
    }
    source
}

/// `text` in lower case, with the contents of its strings blanked. Byte offsets stay the same.
pub(super) fn code(text: &str) -> String {
    let (mut code, mut quote) = (String::with_capacity(text.len()), None);
    for next in text.chars() {
        match quote {
            Some(open) if next != open => code.extend((0..next.len_utf8()).map(|_| ' ')),
            _ => {
                quote = Some(next).filter(|it| quote.is_none() && matches!(it, '"' | '\''));
                code.push(next.to_ascii_lowercase());
            }
        }
    }
    code
}

pub(super) const fn is_name(character: char) -> bool {
    character.is_ascii_alphanumeric() || matches!(character, '_' | '$')
}

/// The offsets of `wanted` in `code` outside of parentheses, up to and including an unmatched `)`.
pub(super) fn outermost(code: &str, wanted: char) -> Vec<usize> {
    let (mut offsets, mut depth) = (Vec::new(), 0);
    for (at, next) in code.char_indices() {
        depth += i32::from(matches!(next, '(' | '[')) - i32::from(matches!(next, ')' | ']'));
        offsets.extend((depth < 0 || depth == 0 && next == wanted).then_some(at));
        if depth < 0 {
            break;
        }
    }
    offsets
}

impl Statement {
    fn split_at_semicolons(&self) -> Vec<Self> {
        let (code, mut start, mut parts) = (code(&self.text), 0, Vec::new());
        let semicolons =
            outermost(&code, ';').into_iter().filter(|at| code[*at..].starts_with(';'));
        for end in semicolons.chain([code.len()]) {
            let margin = if start == 0 { "" } else { "      " };
            parts.push(Self { text: [margin, &self.text[start..end]].concat(), ..self.clone() });
            start = end + 1;
        }
        parts
    }

    /// The keywords, names and numbers in lower case, without the label.
    pub(super) fn words(&self) -> Vec<String> {
        let code = code(self.text.trim_start_matches(|it: char| it == ' ' || it.is_ascii_digit()));
        code.split(|it| !is_name(it)).filter(|it| !it.is_empty()).map(str::to_owned).collect()
    }

    pub(super) fn is_assignment(&self) -> bool {
        let code = code(&self.text);
        let equals = outermost(&code, '=');
        equals.first().is_some_and(|at| outermost(&code[..*at], ':').is_empty())
    }
}
