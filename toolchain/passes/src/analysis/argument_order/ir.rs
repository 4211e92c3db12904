//! Reads what the analysis needs from unoptimised LLVM IR with clang's value names.

use std::collections::BTreeMap;

use crate::llvm::{Signature, list, values};

/// A function definition.
#[derive(Default)]
pub(super) struct Function<'a> {
    /// The name, with its `@`.
    pub(super) name: &'a str,
    pub(super) parameters: Vec<Option<&'a str>>,
    pub(super) instructions: Vec<Instruction<'a>>,
    /// The index of the instruction that defines each value.
    pub(super) definitions: BTreeMap<&'a str, usize>,
}

#[derive(Debug, PartialEq, Eq)]
pub(super) enum Instruction<'a> {
    Alloca,
    Load {
        address: &'a str,
        is_pointer: bool,
    },
    Store {
        value: Option<&'a str>,
        address: &'a str,
    },
    Call {
        callee: &'a str,
        arguments: Vec<Argument<'a>>,
    },
    /// Any other instruction, with the values that it uses.
    Other(Vec<&'a str>),
}

#[derive(Debug, PartialEq, Eq)]
pub(super) struct Argument<'a> {
    /// `None` for a constant.
    pub(super) value: Option<&'a str>,
    pub(super) is_pointer: bool,
}

impl<'a> Instruction<'a> {
    pub(super) fn operands(&self) -> Vec<&'a str> {
        match self {
            Self::Alloca => Vec::new(),
            Self::Load { address, .. } => vec![address],
            Self::Store { value, address } => value.iter().chain([address]).copied().collect(),
            Self::Call { arguments, .. } => arguments.iter().filter_map(|it| it.value).collect(),
            Self::Other(values) => values.clone(),
        }
    }

    fn parse(text: &'a str) -> Option<Self> {
        let (opcode, rest) = text.split_once(' ')?;
        let last_value = |operand| values(operand).last();
        Some(match opcode {
            "alloca" => Self::Alloca,
            "load" => {
                let (operands, _) = list(rest);
                let is_pointer = operands.first()?.ends_with("ptr");
                Self::Load { address: last_value(operands.get(1)?)?, is_pointer }
            }
            "store" => {
                let (operands, _) = list(rest);
                Self::Store {
                    value: last_value(operands.first()?),
                    address: last_value(operands.get(1)?)?,
                }
            }
            "call" | "invoke" => {
                let Signature { name: callee, items, .. } = Signature::find(rest)?;
                let argument = |text: &'a str| Argument {
                    value: last_value(text),
                    is_pointer: text.starts_with("ptr "),
                };
                Self::Call { callee, arguments: items.into_iter().map(argument).collect() }
            }
            _ => Self::Other(values(rest).collect()),
        })
    }
}

/// The functions that `ir` defines, except those whose name `is_skipped`.
pub(super) fn functions<'a>(ir: &'a str, is_skipped: impl Fn(&str) -> bool) -> Vec<Function<'a>> {
    let (mut functions, mut current) = (Vec::new(), None::<Function<'a>>);
    for line in ir.lines() {
        if let Some(header) = line.strip_prefix("define ") {
            current = Signature::find(header).filter(|it| !is_skipped(it.name)).map(
                |Signature { name, items, .. }| {
                    let parameters = items.into_iter().map(|it| values(it).last()).collect();
                    Function { name, parameters, ..Function::default() }
                },
            );
        } else if line == "}" {
            functions.extend(current.take());
        } else if let Some((function, text)) = current.as_mut().zip(line.strip_prefix("  ")) {
            let (result, text) = match text.split_once(" = ").filter(|_| text.starts_with('%')) {
                Some((result, text)) => (Some(result), text),
                None => (None, text),
            };
            let Some(instruction) = Instruction::parse(text) else { continue };
            function.definitions.extend(result.zip(Some(function.instructions.len())));
            function.instructions.push(instruction);
        }
    }
    functions
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn call_has_its_callee_and_the_value_of_each_argument() {
        let line =
            "call %struct.a (ptr, ...) @f(ptr byval({ i8, i8 }) %p, i32 1, i64 %0) #2, !dbg !1";
        let argument = |value, is_pointer| Argument { value, is_pointer };
        let arguments =
            vec![argument(Some("%p"), true), argument(None, false), argument(Some("%0"), false)];
        assert_eq!(Instruction::parse(line), Some(Instruction::Call { callee: "@f", arguments }));
    }

    #[test]
    fn address_of_a_field_is_its_variable() {
        let line = "store i32 7, ptr getelementptr (%struct.s, ptr @g, i32 0, i32 1), align 4";
        assert_eq!(
            Instruction::parse(line),
            Some(Instruction::Store { value: None, address: "@g" })
        );
    }
}
