//! Derives the facts of one source file from its LLVM IR.

use std::collections::{BTreeMap, BTreeSet};

use super::facts::{Effect, Effects, FACTS_SECTION, Fact, Object, Site, Symbol};
use super::ir::{self, Function, Instruction};
use super::symbols::{draws_number, is_sequenced, is_standard_library};
use crate::llvm::values;

/// Stands for a function that changes its first two arguments. Each file that calls it defines it.
const CHANGES_ARGUMENTS: &str = "operator";

/// Bounds the search for an object, and for the instructions that compute an argument.
const STEPS_MAX: usize = 200;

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
    let (file, mut facts) = (File::read(ir), Vec::new());
    for function in ir::functions(ir, is_standard_library) {
        facts.extend(Analysis::new(&file, &function).facts());
    }
    let mut text: String = facts.iter().map(|fact| fact.to_string() + "\n").collect();
    if text.contains(CHANGES_ARGUMENTS) {
        let effects = [0, 1].map(|it| Effect::Access(Object::Parameter(it))).into();
        text += &(Fact::Function { name: CHANGES_ARGUMENTS.into(), effects }.to_string() + "\n");
    }
    text
}

struct File<'a> {
    name: String,
    /// The functions and variables that other files cannot see.
    statics: BTreeSet<&'a str>,
}

impl<'a> File<'a> {
    fn read(ir: &'a str) -> Self {
        let path = ir.lines().find_map(|line| line.strip_prefix("source_filename = "));
        let name = path.unwrap_or_default().trim_matches('"').rsplit('/').next();
        let is_plain = |it: char| it.is_ascii_alphanumeric() || "._-+".contains(it);
        let is_static =
            |line: &&str| line.starts_with("define internal ") || line.contains(" = internal ");
        Self {
            name: name.unwrap_or_default().replace(|it| !is_plain(it), "_"),
            statics: ir.lines().filter(is_static).filter_map(|it| values(it).next()).collect(),
        }
    }

    /// The symbol of a global value, which has its `@`.
    fn symbol(&self, value: &str) -> Symbol {
        let name = &value[1..];
        if self.statics.contains(value) {
            Symbol(format!("{}:{name}", self.name))
        } else {
            name.into()
        }
    }
}

/// Whether clang made up this value for the result of an expression.
fn is_temporary(value: &str) -> bool {
    value.contains(".tmp")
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
            for operand in instruction.operands().into_iter().filter(|it| is_temporary(it)) {
                temporaries.entry(operand).or_default().push(index);
            }
        }
        Self { file, function, initial, temporaries }
    }

    fn definition(&self, value: &str) -> Option<&'a Instruction<'a>> {
        self.function.definitions.get(value).map(|index| &self.function.instructions[*index])
    }

    /// The object that `pointer` leads into.
    fn object(&self, mut pointer: &'a str) -> Object {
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
            Some(position) => Object::Parameter(position),
            None if pointer.starts_with('@') => Object::Global(self.file.symbol(pointer)),
            None => Object::Local(pointer[1..].to_owned()),
        }
    }

    /// The effect of a call, if it may have one. `keeps` selects the objects to name.
    fn call(&self, instruction: &Instruction<'a>, keeps: fn(&Object) -> bool) -> Option<Effect> {
        let Instruction::Call { callee, arguments } = instruction else { return None };
        let callee = if is_standard_library(callee) {
            draws_number(callee).then(|| CHANGES_ARGUMENTS.into())?
        } else if callee.starts_with('%') {
            // In C, that is how a library's generators are called. In C++, it is mostly a getter.
            (!self.function.name.starts_with("@_Z")).then(|| CHANGES_ARGUMENTS.into())?
        } else {
            (!callee.starts_with("@llvm.")).then(|| self.file.symbol(callee))?
        };
        let is_literal = |it: &Object| matches!(it, Object::Global(it) if it.0.starts_with(".str"));
        let object = |it: &ir::Argument<'a>| {
            let object = it.value.filter(|_| it.is_pointer).map(|value| self.object(value));
            object.filter(|it| keeps(it) && !is_literal(it))
        };
        Some(Effect::Call { callee, arguments: arguments.iter().map(object).collect() })
    }

    /// What the instructions that compute `value` before the instruction `end` read and call.
    fn argument_effects(&self, value: &'a str, end: usize) -> Effects {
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
                is_variable.then(|| Effect::Access(self.object(address)))
            }
            other => {
                self.call(other, |it| !matches!(it, Object::Local(name) if is_temporary(name)))
            }
        };
        indices.into_iter().filter_map(effect).collect()
    }

    /// The call at `index`, if two of its arguments have effects and one of those is a call.
    fn site(&self, index: usize) -> Option<Site> {
        let Instruction::Call { callee, arguments } = &self.function.instructions[index] else {
            return None;
        };
        if arguments.len() < 2 || is_sequenced(callee) || callee.starts_with("@llvm.") {
            return None;
        }
        let effects =
            arguments.iter().filter_map(|it| Some(self.argument_effects(it.value?, index)));
        let arguments: Vec<Effects> = effects.filter(|it| !it.is_empty()).collect();
        let has_call = arguments.iter().flatten().any(|it| matches!(it, Effect::Call { .. }));
        (arguments.len() > 1 && has_call).then(|| Site {
            file: self.file.name.clone(),
            caller: self.function.name[1..].into(),
            callee: callee.strip_prefix('@').unwrap_or("(pointer)").into(),
            arguments,
        })
    }

    fn facts(&self) -> Vec<Fact> {
        let is_shared = |it: &Object| !matches!(it, Object::Local(_));
        let effect = |instruction: &Instruction<'a>| match instruction {
            Instruction::Store { address, .. } => {
                Some(self.object(address)).filter(is_shared).map(Effect::Access)
            }
            other => self.call(other, is_shared),
        };
        // A local static is initialised once, whichever call comes first.
        let mut is_initialising = false;
        let is_repeated = |instruction: &&Instruction<'a>| {
            let is_call =
                |name| matches!(instruction, Instruction::Call { callee, .. } if *callee == name);
            is_initialising |= is_call("@__cxa_guard_acquire");
            is_initialising &= !is_call("@__cxa_guard_release");
            !is_initialising
        };
        let repeated = self.function.instructions.iter().filter(is_repeated);
        let effects: Effects = repeated.filter_map(effect).collect();
        let name = self.file.symbol(self.function.name);
        let function = (!effects.is_empty()).then_some(Fact::Function { name, effects });
        let sites = (0..self.function.instructions.len()).filter_map(|index| self.site(index));
        function.into_iter().chain(sites.map(Fact::Site)).collect()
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
    fn initialising_a_local_static_is_no_effect() {
        let ir = "define void @constant() {
  %0 = call i32 @__cxa_guard_acquire(ptr @guard)
  store double 6.28, ptr @value
  call void @__cxa_guard_release(ptr @guard)
  store i32 1, ptr @count
}
";
        assert!(facts(ir).contains("@count") && !facts(ir).contains("@value"), "{}", facts(ir));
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
