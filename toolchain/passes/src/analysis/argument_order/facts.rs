//! The facts about a file's functions, and their form in object files. Each is a line of text:
//!
//! - `f NAME EFFECT...`: what a function writes and calls;
//! - `s FILE CALLER CALLEE EFFECT... | EFFECT...`: what each argument of a call reads and calls.
//!
//! An effect is an object or `CALLEE(OBJECT,...)`. An object is `@global`, `%local`, or the number
//! of a parameter that points to it. Objects of earlier releases have this form too.

use std::collections::BTreeSet;
use std::fmt;

pub(super) const FACTS_SECTION: &str = "manyhands.effects";

/// The name of a function or a global variable, unique in the program. A static one is `FILE:NAME`.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Symbol(pub(super) String);

/// Everything that one pointer leads to.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Object {
    Local(String),
    /// What the parameter at this position points to.
    Parameter(usize),
    Global(Symbol),
}

#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Effect {
    /// A write in a function, or a read in an argument.
    Access(Object),
    /// A call, with the object that each argument points to.
    Call { callee: Symbol, arguments: Vec<Option<Object>> },
}

pub(super) type Effects = BTreeSet<Effect>;

/// A call with the effects of its arguments.
#[derive(Debug, PartialEq, Eq)]
pub(super) struct Site {
    pub(super) file: String,
    pub(super) caller: Symbol,
    pub(super) callee: Symbol,
    pub(super) arguments: Vec<Effects>,
}

#[derive(Debug, PartialEq, Eq)]
pub(super) enum Fact {
    Function { name: Symbol, effects: Effects },
    Site(Site),
}

impl From<&str> for Symbol {
    fn from(name: &str) -> Self {
        Self(name.to_owned())
    }
}

impl Object {
    fn parse(word: &str) -> Option<Self> {
        match word.split_at_checked(1)? {
            ("%", name) => Some(Self::Local(name.to_owned())),
            ("@", name) => Some(Self::Global(name.into())),
            _ => word.parse().ok().map(Self::Parameter),
        }
    }
}

impl Effect {
    fn parse(word: &str) -> Option<Self> {
        let Some((callee, list)) = word.strip_suffix(')').and_then(|it| it.split_once('(')) else {
            return Object::parse(word).map(Self::Access);
        };
        let arguments = list.split_terminator(',').map(Object::parse).collect();
        Some(Self::Call { callee: callee.into(), arguments })
    }
}

impl Fact {
    pub(super) fn parse(line: &str) -> Option<Self> {
        let effects = |words: &[&str]| words.iter().copied().filter_map(Effect::parse).collect();
        match line.split(' ').collect::<Vec<_>>()[..] {
            ["f", name, ref words @ ..] => {
                Some(Self::Function { name: name.into(), effects: effects(words) })
            }
            ["s", file, caller, callee, ref words @ ..] => Some(Self::Site(Site {
                file: file.to_owned(),
                caller: caller.into(),
                callee: callee.into(),
                arguments: words.split(|word| *word == "|").map(effects).collect(),
            })),
            _ => None,
        }
    }
}

impl fmt::Display for Object {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Local(name) => write!(f, "%{name}"),
            Self::Parameter(position) => write!(f, "{position}"),
            Self::Global(Symbol(name)) => write!(f, "@{name}"),
        }
    }
}

impl fmt::Display for Effect {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Access(object) => object.fmt(f),
            Self::Call { callee, arguments } => {
                let text = |it: &Option<Object>| it.as_ref().map(Object::to_string);
                let texts: Vec<_> =
                    arguments.iter().map(|it| text(it).unwrap_or_default()).collect();
                write!(f, "{}({})", callee.0, texts.join(",").trim_end_matches(','))
            }
        }
    }
}

impl fmt::Display for Fact {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let words =
            |effects: &Effects| Vec::from_iter(effects.iter().map(Effect::to_string)).join(" ");
        match self {
            Self::Function { name, effects } => write!(f, "f {} {}", name.0, words(effects)),
            Self::Site(Site { file, caller, callee, arguments }) => {
                let arguments = Vec::from_iter(arguments.iter().map(words)).join(" | ");
                write!(f, "s {file} {} {} {arguments}", caller.0, callee.0)
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn facts_survive_their_text() {
        for line in ["f a.c:next 0 @a.c:count g(,%x,1) h()", "s a.c main (pointer) %a | f(@b) g()"]
        {
            assert_eq!(Fact::parse(line).unwrap().to_string(), line);
        }
    }
}
