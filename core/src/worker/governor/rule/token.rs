//! Tokenizer for rules.

use super::error::{Problem, RuleError};
use crate::worker::governor::hours::Minute;

/// Maximum length of a rule's text, in bytes.
pub const RULE_BYTES_MAX: usize = 1_024;

/// Maximum digits of a number in thousandths, so that no unit conversion overflows.
const DIGITS_MAX: usize = 12;

#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Token {
    pub(super) kind: Kind,
    pub(super) line: usize,
    pub(super) column: usize,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Kind {
    /// Letters, `%` or `°C`.
    Word(String),
    /// A number, in thousandths.
    Number(i64),
    /// A time of day.
    Time(Minute),
    /// The text between quotation marks.
    Quoted(String),
    /// One of `> < , -`.
    Symbol(char),
    /// The end of the input.
    End,
}

impl Token {
    pub(super) const fn error(&self, problem: Problem) -> RuleError {
        RuleError { line: self.line, column: self.column, problem }
    }

    /// The text of a [`Kind::Word`].
    pub(super) fn word(&self) -> Option<&str> {
        if let Kind::Word(word) = &self.kind { Some(word) } else { None }
    }

    /// Describes the token for an error message.
    pub(super) fn describe(&self) -> String {
        match &self.kind {
            Kind::Word(word) => format!("`{word}`"),
            Kind::Number(_) => "a number".to_owned(),
            Kind::Time(minute) => format!("`{minute}`"),
            Kind::Quoted(text) => format!("`\"{text}\"`"),
            Kind::Symbol(symbol) => format!("`{symbol}`"),
            Kind::End => "the end of the rule".to_owned(),
        }
    }
}

/// The remaining input and its position.
struct Reader<'a> {
    rest: std::iter::Peekable<std::str::Chars<'a>>,
    line: usize,
    column: usize,
}

impl Reader<'_> {
    fn next(&mut self) -> Option<char> {
        let char = self.rest.next()?;
        if char == '\n' {
            (self.line, self.column) = (self.line + 1, 1);
        } else {
            self.column += 1;
        }
        Some(char)
    }

    /// Consumes characters while `predicate` holds.
    fn take(&mut self, predicate: impl Fn(char) -> bool) -> String {
        let mut taken = String::new();
        while self.rest.peek().is_some_and(|char| predicate(*char)) {
            taken.extend(self.next());
        }
        taken
    }

    fn has(&mut self, expected: char) -> bool {
        self.rest.peek() == Some(&expected)
    }
}

/// Splits `text` into tokens. The last is always [`Kind::End`].
pub(super) fn tokens(text: &str) -> Result<Vec<Token>, RuleError> {
    if text.len() > RULE_BYTES_MAX {
        let problem = Problem::TooLong(RULE_BYTES_MAX);
        return Err(RuleError { line: 1, column: 1, problem });
    }
    let mut reader = Reader { rest: text.chars().peekable(), line: 1, column: 1 };
    let mut tokens = Vec::new();
    loop {
        reader.take(char::is_whitespace);
        let (line, column) = (reader.line, reader.column);
        let kind = kind(&mut reader).map_err(|problem| RuleError { line, column, problem })?;
        let is_last = kind == Kind::End;
        tokens.push(Token { kind, line, column });
        if is_last {
            return Ok(tokens);
        }
    }
}

fn kind(reader: &mut Reader<'_>) -> Result<Kind, Problem> {
    let Some(&first) = reader.rest.peek() else { return Ok(Kind::End) };
    Ok(match first {
        '0'..='9' => return number(reader),
        '"' => {
            reader.next();
            let text = reader.take(|char| char != '"');
            reader.next().ok_or(Problem::Unclosed)?;
            Kind::Quoted(text)
        }
        '>' | '<' | ',' | '-' => {
            reader.next();
            Kind::Symbol(first)
        }
        '%' => {
            reader.next();
            Kind::Word(first.to_string())
        }
        _ if is_word_char(first) => Kind::Word(reader.take(is_word_char)),
        _ => return Err(Problem::Character(first)),
    })
}

fn is_word_char(char: char) -> bool {
    char.is_alphabetic() || char == '°'
}

/// Reads a number or a time of day, which both start with digits.
fn number(reader: &mut Reader<'_>) -> Result<Kind, Problem> {
    let whole = reader.take(|char| char.is_ascii_digit());
    if reader.has(':') {
        reader.next();
        let minutes = reader.take(|char| char.is_ascii_digit());
        return time(&whole, &minutes)
            .map(Kind::Time)
            .ok_or_else(|| Problem::Time(format!("{whole}:{minutes}")));
    }
    let mut literal = whole.clone();
    let mut fraction = String::new();
    if reader.has('.') {
        reader.next();
        fraction = reader.take(|char| char.is_ascii_digit());
        literal = format!("{whole}.{fraction}");
        if fraction.is_empty() {
            return Err(Problem::Number(literal));
        }
    }
    if fraction.len() > 3 || whole.len() + 3 > DIGITS_MAX {
        return Err(Problem::Number(literal));
    }
    let thousandths = format!("{whole}{fraction:0<3}").parse().ok();
    thousandths.map(Kind::Number).ok_or(Problem::Number(literal))
}

fn time(hours: &str, minutes: &str) -> Option<Minute> {
    if !(1..=2).contains(&hours.len()) || minutes.len() != 2 {
        return None;
    }
    let (hours, minutes): (u16, u16) = (hours.parse().ok()?, minutes.parse().ok()?);
    let minute = hours * 60 + minutes;
    (minutes < 60 && minute <= 1440).then_some(Minute(minute))
}
