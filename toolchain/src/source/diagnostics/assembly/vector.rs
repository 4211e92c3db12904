//! Statements with one arithmetic instruction on vectors, or with none. Libraries such as Eigen
//! use them instead of intrinsics, to keep a compiler from changing the operation.

use super::operand::{Operand, position};

/// The variables that hold the sources, so that each is evaluated once.
const FIRST: &str = "manyhands_a";
const SECOND: &str = "manyhands_b";

#[derive(Clone, Copy, PartialEq, Eq)]
enum Operation {
    /// An operator of C.
    Arithmetic(char),
    /// The first source if it compares so with the second, and else the second, as for a NaN.
    Select(char),
    /// The product of the sources, added to the destination.
    MultiplyAdd,
}

/// An instruction whose destination is the statement's first operand.
struct Instruction {
    operation: Operation,
    /// The C type of a vector's elements.
    element: &'static str,
    /// The positions of the sources among the statement's operands.
    first: usize,
    second: usize,
}

impl Operation {
    fn parse(name: &str) -> Option<Self> {
        Some(match name {
            "add" => Self::Arithmetic('+'),
            "sub" => Self::Arithmetic('-'),
            "mul" => Self::Arithmetic('*'),
            "div" => Self::Arithmetic('/'),
            "min" => Self::Select('<'),
            "max" => Self::Select('>'),
            "fmadd231" => Self::MultiplyAdd,
            _ => return None,
        })
    }

    fn expression(self, destination: &str) -> String {
        match self {
            Self::Arithmetic(operator) => format!("{FIRST} {operator} {SECOND}"),
            Self::Select(operator) => {
                let mask = format!("({FIRST} {operator} {SECOND})");
                format!(
                    "((__typeof__{mask}){FIRST} & {mask}) | ((__typeof__{mask}){SECOND} & ~{mask})"
                )
            }
            Self::MultiplyAdd => {
                format!("__builtin_elementwise_fma({FIRST}, {SECOND}, {destination})")
            }
        }
    }
}

impl Instruction {
    /// Parses AT&T's syntax, as in `minps %1, %0` or `vaddpd %[b], %[a], %[sum]`.
    fn parse(text: &str, operands: &[Operand<'_>]) -> Option<Self> {
        let (mnemonic, list) = text.split_once(' ')?;
        let mnemonic = mnemonic.strip_prefix('v').unwrap_or(mnemonic);
        let (name, element) = match (mnemonic.strip_suffix("ps"), mnemonic.strip_suffix("pd")) {
            (Some(name), _) => (name, "float"),
            (_, name) => (name?, "double"),
        };
        let positions = list.split(',').map(|it| position(operands, it.trim().strip_prefix('%')?));
        let (first, second) = match positions.collect::<Option<Vec<_>>>()?[..] {
            [second, 0] => (0, second),
            [second, first, 0] => (first, second),
            _ => return None,
        };
        Some(Self { operation: Operation::parse(name)?, element, first, second })
    }

    fn reads_destination(&self) -> bool {
        self.first == 0 || self.second == 0 || self.operation == Operation::MultiplyAdd
    }
}

/// The C for the instruction `text`. The first `outputs` of `operands` are outputs.
pub(super) fn translate(text: &str, operands: &[Operand<'_>], outputs: usize) -> Option<String> {
    let is_updated = |it: &Operand<'_>| it.constraint.starts_with('+');
    let text = text.trim_matches([' ', ';']);
    if text.is_empty() {
        let is_barrier = operands.iter().any(|it| it.constraint.contains(['x', 'v']));
        return (is_barrier && operands[..outputs].iter().all(is_updated))
            .then(|| "(void)0".into());
    }
    let instruction = Instruction::parse(text, operands)?;
    let destination = operands.first().filter(|_| outputs == 1)?;
    if instruction.reads_destination() && !is_updated(destination) {
        return None;
    }
    let first = operands.get(instruction.first)?.expression;
    let second = operands.get(instruction.second)?.expression;
    let (destination, element) = (destination.expression, instruction.element);
    let result = instruction.operation.expression(destination);
    // `_Generic` fails unless the operands have the instruction's type.
    Some(format!(
        "do {{ __typeof__{destination} {FIRST} = {first}, {SECOND} = {second}; \
         (void)_Generic({FIRST}[0], {element}: 0); \
         {destination} = (__typeof__{destination})({result}); }} while (0)"
    ))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn translated(text: &str, operands: &[&str]) -> Option<String> {
        translate(text, &Vec::from_iter(operands.iter().flat_map(|it| Operand::parse(it))), 1)
    }

    #[test]
    fn sources_are_in_the_order_of_intel() {
        let code = translated("vsubpd %[y], %1, %0", &[r#""=x"(D)"#, r#""x"(A)"#, r#"[y] "x"(B)"#]);
        let expected = "do { __typeof__(D) manyhands_a = (A), manyhands_b = (B); \
            (void)_Generic(manyhands_a[0], double: 0); \
            (D) = (__typeof__(D))(manyhands_a - manyhands_b); } while (0)";
        assert_eq!(code.unwrap(), expected);
    }

    #[test]
    fn scalar_instructions_and_reads_of_a_pure_output_are_not_translated() {
        let operands = [r#""=x"(d)"#, r#""x"(a)"#];
        for text in ["vaddss %1, %1, %0", "addps %1, %0", "vfmadd231ps %1, %1, %0"] {
            assert_eq!(translated(text, &operands), None, "{text}");
        }
    }
}
