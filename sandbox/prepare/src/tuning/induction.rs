//! Optimisation barriers for induction variables.
//!
//! Cranelift rewrites the uses of `i + 1` in terms of `i`, in a loop's condition and after its
//! exit. Both values are then live at the back edge, which costs a move for each variable and a
//! second jump in each iteration. A barrier hides how the new value was computed.

use std::collections::BTreeMap;

use manyhands_wasm::operator::fixed_arity;
use wasm_encoder::ValType::{self, I32, I64};
use wasmparser::Operator;

use super::barrier::Barrier;

/// Finds the increments in each basic block that ends with a conditional back edge. Returns their
/// barriers, by the index of the assignment that each must follow.
pub(super) fn barriers(code: &[Operator<'_>]) -> BTreeMap<usize, Barrier> {
    use Operator as O;
    let (mut barriers, mut increments) = (BTreeMap::new(), Vec::new());
    // For each open construct, whether it is a loop.
    let mut is_loop = Vec::new();
    for (index, operator) in code.iter().enumerate() {
        match *operator {
            O::LocalSet { local_index } | O::LocalTee { local_index } => {
                let ty = increment_type(&code[..index], local_index);
                increments.extend(ty.map(|ty| (index, local_index, ty)));
            }
            O::BrIf { relative_depth }
                if is_loop.iter().nth_back(relative_depth as usize) == Some(&true) =>
            {
                // One barrier serves several locals, but the value of a `local.tee` needs it now.
                for group in
                    increments.split_inclusive(|it| matches!(code[it.0], O::LocalTee { .. }))
                {
                    let locals = group.iter().map(|&(_, local, ty)| (local, ty));
                    barriers.extend(group.last().map(|last| (last.0, Barrier(locals.collect()))));
                }
            }
            O::Loop { .. } => is_loop.push(true),
            O::Block { .. } | O::If { .. } | O::TryTable { .. } => is_loop.push(false),
            O::End => _ = is_loop.pop(),
            _ => {}
        }
        if !increments.is_empty() && fixed_arity(operator).is_none() {
            increments.clear();
        }
    }
    barriers
}

/// If `code` ends by adding a constant to `local`, returns its type.
fn increment_type(code: &[Operator<'_>], local: u32) -> Option<ValType> {
    use Operator::{I32Add, I32Const, I64Add, I64Const, LocalGet, Nop};
    let mut last = code.iter().rev().filter(|it| !matches!(it, Nop));
    match [last.next()?, last.next()?, last.next()?] {
        [I32Add, I32Const { .. }, LocalGet { local_index }] if *local_index == local => Some(I32),
        [I64Add, I64Const { .. }, LocalGet { local_index }] if *local_index == local => Some(I64),
        _ => None,
    }
}
