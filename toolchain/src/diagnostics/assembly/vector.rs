//! Statements with one arithmetic instruction on vectors, or with none. Libraries such as Eigen
//! use them instead of intrinsics, to keep a compiler from changing the operation.

use super::operand::{Operand, position};

/// The results for the operands `A` and `B` and the destination `D`. A comparison gives a `MASK`.
const OPERATIONS: [(&str, &str); 7] = [
    ("add", "A + B"),
    ("sub", "A - B"),
    ("mul", "A * B"),
    ("div", "A / B"),
    ("min", "((MASK)A & (A < B)) | ((MASK)B & ~(A < B))"),
    ("max", "((MASK)A & (A > B)) | ((MASK)B & ~(A > B))"),
    ("fmadd231", "__builtin_elementwise_fma(A, B, D)"),
];

/// The C for `instruction`. The first `outputs` of `operands` are outputs.
pub(super) fn translate(
    instruction: &str,
    operands: &[Operand<'_>],
    outputs: usize,
) -> Option<String> {
    let is_updated = |it: &Operand<'_>| it.constraint.starts_with('+');
    let instruction = instruction.trim_matches([' ', ';']);
    if instruction.is_empty() {
        let is_barrier = operands.iter().any(|it| it.constraint.contains(['x', 'v']));
        return (is_barrier && operands[..outputs].iter().all(is_updated))
            .then(|| "(void)0".into());
    }
    let (mnemonic, rest) = instruction.split_once(' ')?;
    let (name, suffix) = mnemonic.trim_start_matches('v').split_once('p')?;
    let (_, result) = OPERATIONS.iter().find(|it| it.0 == name)?;
    let (_, element) = [("s", "float"), ("d", "double")].into_iter().find(|it| it.0 == suffix)?;
    let indices = rest.split(',').map(|it| position(operands, it.trim().strip_prefix('%')?));
    let (b, a) = match indices.collect::<Option<Vec<_>>>()?[..] {
        [b, 0] => (b, 0),
        [b, a, 0] => (b, a),
        _ => return None,
    };
    let destination = operands.first().filter(|_| outputs == 1)?;
    if (a == 0 || b == 0 || result.contains('D')) && !is_updated(destination) {
        return None;
    }
    let [a, b, d] = [operands.get(a)?, operands.get(b)?, destination].map(|it| it.expression);
    let result = result.replace("MASK", "__typeof__(A < B)");
    let result = result.replace('A', "manyhands_a").replace('B', "manyhands_b").replace('D', d);
    // `_Generic` fails unless the operands have the instruction's type.
    Some(format!(
        "do {{ __typeof__{d} manyhands_a = {a}, manyhands_b = {b}; \
         (void)_Generic(manyhands_a[0], {element}: 0); \
         {d} = (__typeof__{d})({result}); }} while (0)"
    ))
}
