//! Derives the facts of one source file from its LLVM IR. Each is a line of text:
//!
//! - `f NAME EFFECT...`: what a function writes and calls;
//! - `s FILE CALLER CALLEE EFFECT... | EFFECT...`: what each argument of a call reads and calls.
//!
//! An effect is an object or `CALLEE(OBJECT,...)`. An object is `@global`, `%local`, or the number
//! of a parameter that points to it.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Write as _;

use super::ir::{self, Function, Instruction};
use crate::llvm::values;

pub(super) const FACTS_SECTION: &str = "manyhands.effects";

/// Stands for a function that changes its first two arguments. `annotate` defines it in each file.
const CHANGES_ARGUMENTS: &str = "operator";

/// Bounds the search for an object, and for the instructions that compute an argument.
const STEPS_MAX: usize = 200;

#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) enum Effect<'a> {
    /// A write in a function, or a read in an argument.
    Access(&'a str),
    /// A call, with the object that each argument points to.
    Call(&'a str, Vec<Option<&'a str>>),
}

pub(super) enum Fact<'a> {
    Function { name: &'a str, effects: Vec<Effect<'a>> },
    Site { file: &'a str, caller: &'a str, callee: &'a str, arguments: Vec<Vec<Effect<'a>>> },
}

impl<'a> Fact<'a> {
    pub(super) fn parse(line: &'a str) -> Option<Self> {
        let effect = |word: &'a str| match word.trim_end_matches(')').split_once('(') {
            Some((callee, list)) => {
                let objects = list.split(',').map(|it| Some(it).filter(|it| !it.is_empty()));
                Effect::Call(callee, objects.collect())
            }
            None => Effect::Access(word),
        };
        let effects = |words: &[&'a str]| words.iter().copied().map(effect).collect();
        match line.split(' ').collect::<Vec<_>>()[..] {
            ["f", name, ref words @ ..] => Some(Self::Function { name, effects: effects(words) }),
            ["s", file, caller, callee, ref words @ ..] => {
                let arguments = words.split(|word| *word == "|").map(effects).collect();
                Some(Self::Site { file, caller, callee, arguments })
            }
            _ => None,
        }
    }
}

/// The metadata to append to unoptimised `ir`, so that the linked module has its facts.
#[must_use]
pub fn annotate(ir: &str) -> String {
    let facts = facts(ir);
    // Clang numbers its metadata from 0, with one line each.
    let id = ir.lines().count();
    let text = facts.replace('\n', "\\0A");
    if text.is_empty() || ir.contains("\n!wasm.custom_sections = ") {
        return String::new();
    }
    format!("!wasm.custom_sections = !{{!{id}}}\n!{id} = !{{!\"{FACTS_SECTION}\", !\"{text}\"}}\n")
}

fn facts(ir: &str) -> String {
    let path = ir.lines().find_map(|line| line.strip_prefix("source_filename = "));
    let name = path.unwrap_or_default().trim_matches('"').rsplit('/').next().unwrap_or_default();
    let is_plain = |it: char| it.is_ascii_alphanumeric() || "._-+".contains(it);
    let is_static =
        |line: &&str| line.starts_with("define internal ") || line.contains(" = internal ");
    let file = File {
        name: name.replace(|it| !is_plain(it), "_"),
        statics: ir.lines().filter(is_static).filter_map(|it| values(it).next()).collect(),
    };
    let mut facts = String::new();
    for function in ir::functions(ir, is_standard_library) {
        Analysis::new(&file, &function).write_facts(&mut facts);
    }
    if facts.contains(CHANGES_ARGUMENTS) {
        _ = writeln!(facts, "f {CHANGES_ARGUMENTS} 0 1");
    }
    facts
}

/// Whether a symbol belongs to the C++ library or Boost, whose own writes are rarely observable.
fn is_standard_library(symbol: &str) -> bool {
    let name = symbol.strip_prefix("@_Z").map(|it| it.trim_start_matches(['N', 'K', 'Z']));
    name.is_some_and(|it| ["S", "9__gnu_cxx", "5boost"].iter().any(|prefix| it.starts_with(prefix)))
}

/// Whether a function of those libraries draws a random number, or binds a generator to do so.
fn draws_number(symbol: &str) -> bool {
    let is_random = ["_distribution", "_engine"].iter().any(|it| symbol.contains(it));
    is_random && symbol.contains("cl") || symbol.contains("17variate_generator")
}

/// Whether C++17 defines the order of the operands: for `<<`, `>>`, `[]` and `=`.
fn is_sequenced(symbol: &str) -> bool {
    let Some(name) = symbol.strip_prefix("@_Z") else { return false };
    ["ls", "rs", "ix", "aS"].iter().any(|code| {
        let is_free = name.trim_start_matches("St").starts_with(code);
        is_free || ["E", "I"].iter().any(|next| name.contains(&format!("{code}{next}")))
    })
}

struct File<'a> {
    name: String,
    /// The functions and variables that other files cannot see.
    statics: BTreeSet<&'a str>,
}

impl File<'_> {
    /// A name for `@symbol` that is unique in the program, without the `@`.
    fn unique(&self, symbol: &str) -> String {
        let name = &symbol[1..];
        if self.statics.contains(symbol) {
            format!("{}:{name}", self.name)
        } else {
            name.to_owned()
        }
    }
}

struct Analysis<'a> {
    file: &'a File<'a>,
    function: &'a Function<'a>,
    /// The first value that is stored in each variable.
    initial: BTreeMap<&'a str, &'a str>,
    /// The instructions that use each of clang's temporaries.
    temporaries: BTreeMap<&'a str, Vec<usize>>,
}

impl<'a> Analysis<'a> {
    fn new(file: &'a File<'a>, function: &'a Function<'a>) -> Self {
        let (mut initial, mut temporaries) = (BTreeMap::new(), BTreeMap::<_, Vec<_>>::new());
        for (index, instruction) in function.instructions.iter().enumerate() {
            if let Instruction::Store { value: Some(value), address } = *instruction {
                initial.entry(address).or_insert(value);
            }
            for operand in instruction.operands().into_iter().filter(|it| it.contains(".tmp")) {
                temporaries.entry(operand).or_default().push(index);
            }
        }
        Self { file, function, initial, temporaries }
    }

    fn definition(&self, value: &str) -> Option<&'a Instruction<'a>> {
        self.function.definitions.get(value).map(|index| &self.function.instructions[*index])
    }

    /// The object that `pointer` leads into.
    fn object(&self, mut pointer: &'a str) -> String {
        for _ in 0..STEPS_MAX {
            let source = match self.definition(pointer) {
                Some(Instruction::Load { address, .. }) => {
                    let is_variable = self.definition(address) == Some(&Instruction::Alloca);
                    Some(*self.initial.get(address).filter(|_| is_variable).unwrap_or(address))
                }
                Some(Instruction::Call { arguments, .. }) => {
                    arguments.first().filter(|it| it.is_pointer).and_then(|it| it.value)
                }
                other => other.and_then(|it| it.operands().first().copied()),
            };
            let Some(source) = source else { break };
            pointer = source;
        }
        match self.function.parameters.iter().position(|it| *it == Some(pointer)) {
            Some(parameter) => parameter.to_string(),
            None if pointer.starts_with('@') => format!("@{}", self.file.unique(pointer)),
            None => pointer.to_owned(),
        }
    }

    /// The effect of a call, if it may have one. `keeps` selects the objects to name.
    fn call(&self, instruction: &Instruction<'a>, keeps: impl Fn(&str) -> bool) -> Option<String> {
        let Instruction::Call { callee, arguments } = instruction else { return None };
        let name = if is_standard_library(callee) {
            draws_number(callee).then(|| CHANGES_ARGUMENTS.to_owned())?
        } else if callee.starts_with('%') {
            // In C, that is how a library's generators are called. In C++, it is mostly a getter.
            (!self.function.name.starts_with("@_Z")).then(|| CHANGES_ARGUMENTS.to_owned())?
        } else {
            (!callee.starts_with("@llvm.")).then(|| self.file.unique(callee))?
        };
        let object = |it: &ir::Argument<'a>| {
            let object = it.value.filter(|_| it.is_pointer).map(|value| self.object(value));
            object.filter(|it| keeps(it) && !it.starts_with("@.str")).unwrap_or_default()
        };
        let objects = arguments.iter().map(object).collect::<Vec<_>>().join(",");
        Some(format!("{name}({})", objects.trim_end_matches(',')))
    }

    /// What the instructions that compute `value` before the instruction `end` read and call.
    fn argument_effects(&self, value: &'a str, end: usize) -> BTreeSet<String> {
        let (mut pending, mut indices) = (vec![value], BTreeSet::new());
        while let Some(value) = pending.pop().filter(|_| indices.len() < STEPS_MAX) {
            let users = self.temporaries.get(value).into_iter().flatten();
            for &index in users.chain(self.function.definitions.get(value)) {
                if index < end && indices.insert(index) {
                    pending.extend(self.function.instructions[index].operands());
                }
            }
        }
        let effect = |index: usize| match &self.function.instructions[index] {
            Instruction::Load { address, is_pointer: false } => {
                let is_variable =
                    self.definition(address).is_none_or(|it| *it == Instruction::Alloca);
                is_variable.then(|| self.object(address))
            }
            other => self.call(other, |object| !object.contains(".tmp")),
        };
        indices.into_iter().filter_map(effect).collect()
    }

    fn site(&self, index: usize) -> Option<String> {
        let Instruction::Call { callee, arguments } = &self.function.instructions[index] else {
            return None;
        };
        if arguments.len() < 2 || is_sequenced(callee) || callee.starts_with("@llvm.") {
            return None;
        }
        let effects =
            arguments.iter().filter_map(|it| Some(self.argument_effects(it.value?, index)));
        let effects = effects.filter(|it| !it.is_empty()).map(|it| Vec::from_iter(it).join(" "));
        let text = effects.collect::<Vec<_>>().join(" | ");
        let callee = callee.strip_prefix('@').unwrap_or("(pointer)");
        let names = format!("{} {} {callee}", self.file.name, &self.function.name[1..]);
        (text.contains('|') && text.contains('(')).then(|| format!("s {names} {text}"))
    }

    fn write_facts(&self, facts: &mut String) {
        let is_shared = |object: &str| !object.starts_with('%');
        let effect = |instruction: &Instruction<'a>| match instruction {
            Instruction::Store { address, .. } => {
                Some(self.object(address)).filter(|it| is_shared(it))
            }
            other => self.call(other, is_shared),
        };
        let effects: BTreeSet<_> = self.function.instructions.iter().filter_map(effect).collect();
        if !effects.is_empty() {
            let name = self.file.unique(self.function.name);
            _ = writeln!(facts, "f {name} {}", Vec::from_iter(effects).join(" "));
        }
        for site in (0..self.function.instructions.len()).filter_map(|index| self.site(index)) {
            _ = writeln!(facts, "{site}");
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn binding_a_generator_of_boost_counts_as_drawing() {
        let ir = "define void @normal(ptr %generator) {
  %bound = alloca ptr
  call void @_ZN5boost6random17variate_generatorI1E1DEC2Ev(ptr %bound, ptr %generator)
  call void @_ZN5boost6system10error_code5clearEv(ptr %generator)
}
";
        assert_eq!(facts(ir), "f normal operator(,0)\nf operator 0 1\n");
    }

    #[test]
    fn facts_name_parameters_static_variables_and_the_calls_in_arguments() {
        let ir = "source_filename = \"src/a b.c\"
@count = internal global i32 0
define i32 @next(ptr noundef %state) {
  %state.addr = alloca ptr
  store ptr %state, ptr %state.addr
  %0 = load ptr, ptr %state.addr
  store i32 1, ptr %0
  store i32 1, ptr @count
  ret i32 0
}
define void @main() {
  %seed = alloca i32
  %call = call i32 @next(ptr %seed)
  %conv = sext i32 %call to i64
  %0 = load i32, ptr %seed
  call void @f(i64 %conv, i32 7, i32 %0)
}
";
        let expected =
            "f next 0 @a_b.c:count\nf main f() next()\ns a_b.c main f next(%seed) | %seed\n";
        assert_eq!(facts(ir), expected);
    }
}
