//! A module of LLVM IR, as lines of text that the passes edit.

use std::collections::BTreeSet;
use std::fmt;

use crate::llvm::{Signature, is_instruction, rename, words};

#[derive(Default)]
pub(super) struct Module {
    /// Every line outside of the function definitions.
    pub(super) globals: Vec<String>,
    pub(super) functions: Vec<Function>,
}

/// A definition. All its values have names instead of numbers, so lines can be inserted anywhere.
pub(super) struct Function {
    pub(super) header: String,
    /// Labels and instructions, without indentation. The first line is a label.
    pub(super) body: Vec<String>,
}

impl Module {
    pub(super) fn parse(ir: &str) -> Self {
        let (mut module, mut lines) = (Self::default(), ir.lines());
        while let Some(line) = lines.next() {
            if line.starts_with("define ") {
                let body = lines.by_ref().take_while(|it| *it != "}");
                module.functions.push(Function::parse(line, body));
            } else if let Some(rest) = line.strip_prefix("declare !dbg ") {
                module.globals.extend(rest.split_once(' ').map(|it| format!("declare {}", it.1)));
            } else if !line.starts_with("target ") {
                module.globals.push(line.to_owned());
            }
        }
        module
    }
}

impl fmt::Display for Module {
    fn fmt(&self, output: &mut fmt::Formatter<'_>) -> fmt::Result {
        // Renaming can give two declarations the same name.
        let mut names: BTreeSet<&str> = self.functions.iter().map(Function::name).collect();
        for line in &self.globals {
            if declaration(line).is_none_or(|it| names.insert(it.name)) {
                writeln!(output, "{line}")?;
            }
        }
        for Function { header, body } in &self.functions {
            writeln!(output, "{header}")?;
            body.iter().try_for_each(|line| writeln!(output, "  {line}"))?;
            writeln!(output, "}}")?;
        }
        Ok(())
    }
}

impl Function {
    fn parse<'a>(header: &str, lines: impl Iterator<Item = &'a str>) -> Self {
        let is_number = |name: &str| name.bytes().all(|it| it.is_ascii_digit());
        let named = |line: &str| match label(line) {
            Some(name) if is_number(name) => format!("v{name}:"),
            _ => rename(line, '%', |name| is_number(name).then(|| format!("v{name}"))),
        };
        let lines = lines.map(|line| line.split_once("; preds").map_or(line, |it| it.0).trim());
        let lines = lines.filter(|it| !it.is_empty()).map(named);
        let mut body: Vec<String> = lines.map(without_tail_hint).collect();
        if body.first().and_then(|it| label(it)).is_none() {
            // The first block takes the number after the parameters.
            let parameters = Signature::find(header).map(|it| it.items).unwrap_or_default();
            let names = parameters.iter().filter_map(|it| it.rsplit('%').next());
            body.insert(0, format!("v{}:", names.filter(|it| is_number(it)).count()));
        }
        Self { header: named(header), body }
    }

    /// The name, with its sigil.
    pub(super) fn name(&self) -> &str {
        Signature::find(&self.header).map_or("", |it| it.name)
    }

    /// Inserts instructions at the start.
    pub(super) fn prepend(&mut self, instructions: impl IntoIterator<Item = String>) {
        self.body.splice(1..1, instructions);
    }

    /// Replaces each line for which `edit` returns others. It also gets the line's index.
    pub(super) fn replace(&mut self, mut edit: impl FnMut(usize, &str) -> Option<Vec<String>>) {
        for (index, line) in std::mem::take(&mut self.body).into_iter().enumerate() {
            match edit(index, &line) {
                Some(lines) => self.body.extend(lines),
                None => self.body.push(line),
            }
        }
    }

    /// Drops the assumption that variables do not overlap. Code that is not optimised natively may
    /// break that rule without harm.
    pub(super) fn allow_aliasing(&mut self) {
        self.header = self.header.replace(" noalias", "").replace(" captures(none)", "");
        for line in &mut self.body {
            line.truncate(line.find(", !tbaa ").unwrap_or(line.len()));
        }
    }
}

/// Flang allocates and frees the context of an OpenMP task with a `tail call`.
fn without_tail_hint(line: String) -> String {
    let is_hinted = definition(&line).1.starts_with("tail call ");
    if is_hinted { line.replacen("tail call ", "call ", 1) } else { line }
}

/// The name of the block that `line` starts.
pub(super) fn label(line: &str) -> Option<&str> {
    line.strip_suffix(':')
}

/// Splits an instruction into the value that it defines, which may be empty, and its operation.
pub(super) fn definition(line: &str) -> (&str, &str) {
    line.split_once(" = ").filter(|_| line.starts_with('%')).unwrap_or(("", line))
}

/// Parses a call. Its `head` starts after the value that it defines.
pub(super) fn call(line: &str) -> Option<Signature<'_>> {
    Some(definition(line).1).filter(|it| it.starts_with("call ")).and_then(Signature::find)
}

/// Whether `line` is a call in a form that [`call`] does not parse, so that no pass has seen it.
pub(super) fn is_unknown_call(line: &str) -> bool {
    let is_call = || words(line).any(|it| matches!(it, "call" | "invoke" | "callbr"));
    is_instruction(line) && is_call() && !definition(line.trim_start()).1.starts_with("call ")
}

pub(super) fn declaration(line: &str) -> Option<Signature<'_>> {
    Some(line).filter(|it| it.starts_with("declare ")).and_then(Signature::find)
}
