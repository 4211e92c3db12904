//! Computes an expression in 32 bits if only the low half of its result is used.
//!
//! That applies to nearly all addresses of a 64-bit program. The engine must zero-extend an
//! address, which is free only after a 32-bit instruction.

use manyhands_wasm::operator::fixed_arity;
use wasmparser::{MemArg, Operator};

struct Node<'a> {
    /// `None` if it was removed.
    operator: Option<Operator<'a>>,
    /// The nodes that produce its last two operands, if they are in the same basic block.
    operands: [Option<usize>; 2],
    /// Whether an `i32.wrap_i64` follows.
    is_wrapped: bool,
}

pub(super) fn narrow(code: Vec<Operator<'_>>) -> impl Iterator<Item = Operator<'_>> {
    let (mut nodes, mut stack) = (Vec::with_capacity(code.len()), Vec::new());
    for operator in code {
        let operands = [1, 0].map(|depth| stack.iter().nth_back(depth).copied());
        if let (Operator::I32WrapI64, Some(root)) = (&operator, operands[1]) {
            let mut pending = vec![root];
            while let Some(index) = pending.pop() {
                narrow_node(&mut nodes, index, &mut pending);
            }
            continue;
        }
        match fixed_arity(&operator) {
            Some((pops, pushes @ (0 | 1))) => {
                stack.truncate(stack.len().saturating_sub(pops));
                stack.extend((pushes == 1).then_some(nodes.len()));
            }
            _ => stack.clear(),
        }
        nodes.push(Node { operator: Some(operator), operands, is_wrapped: false });
    }
    let operators = nodes
        .into_iter()
        .flat_map(|node| [node.operator, node.is_wrapped.then_some(Operator::I32WrapI64)]);
    operators.flatten()
}

/// Makes a node produce an `i32`, and adds the operands that must do so too to `pending`.
fn narrow_node(nodes: &mut [Node<'_>], index: usize, pending: &mut Vec<usize>) {
    use Operator as O;
    if let Some((operator, operands)) = narrow_binary(nodes, &nodes[index]) {
        nodes[index].operator = Some(operator);
        return pending.extend(operands);
    }
    let node = &mut nodes[index];
    node.operator = match node.operator {
        #[expect(clippy::cast_possible_truncation, reason = "only the low half is used")]
        Some(O::I64Const { value }) => Some(O::I32Const { value: value as i32 }),
        Some(O::I64ExtendI32S | O::I64ExtendI32U) => None,
        Some(O::I64Load { memarg } | O::I64Load32S { memarg } | O::I64Load32U { memarg }) => {
            Some(O::I32Load { memarg: MemArg { align: memarg.align.min(2), ..memarg } })
        }
        _ => return node.is_wrapped = true,
    };
}

/// The 32-bit form of an operator whose result's low half depends only on its operands' low halves.
fn narrow_binary(nodes: &[Node<'_>], node: &Node<'_>) -> Option<(Operator<'static>, [usize; 2])> {
    use Operator as O;
    let [left, right] = [node.operands[0]?, node.operands[1]?];
    let operator = match (node.operator.as_ref()?, &nodes[right].operator) {
        (O::I64Add, _) => O::I32Add,
        (O::I64Sub, _) => O::I32Sub,
        (O::I64Mul, _) => O::I32Mul,
        (O::I64And, _) => O::I32And,
        (O::I64Or, _) => O::I32Or,
        (O::I64Shl, Some(O::I64Const { value: 0..32 })) => O::I32Shl,
        _ => return None,
    };
    Some((operator, [left, right]))
}
