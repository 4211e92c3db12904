//! Keeps floating-point and vector arithmetic close to the loads of its operands.
//!
//! Cranelift leaves loads in their order, but computes a value only where a store or branch needs
//! it. In a long expression, all loads therefore come first, and their values are spilled.

use std::collections::BTreeMap;

use manyhands_wasm::operator::fixed_arity;
use wasm_encoder::ValType::{self, F32, F64, V128};
use wasmparser::Operator;

use super::barrier::Barrier;
use super::editor::{BRANCHES_MAX, Editor};

/// So many loaded values fit into the 16 vector registers of x86-64, beside a few others.
const PENDING_LOADS_MAX: usize = 12;

const LOADS_PER_BARRIER: usize = 2;

/// Adds barriers after the terms of long expressions.
pub(super) fn add_barriers(code: &[Operator<'_>], editor: &mut Editor<'_>) {
    let (mut scratch, mut barriers, mut indices) = (BTreeMap::new(), 0, 0..0);
    for expression in code.split_inclusive(ends_expression) {
        indices = indices.end..indices.end + expression.len();
        let mut loads_left = expression.iter().filter(|it| is_load(it)).count();
        if loads_left <= PENDING_LOADS_MAX {
            editor.copy(indices.clone());
            continue;
        }
        let (mut barrier, mut loads) = (Barrier::default(), 0);
        for (index, operator) in indices.clone().zip(expression) {
            editor.copy(index..index + 1);
            let is_due = loads >= LOADS_PER_BARRIER && loads_left > 0 && barriers < BRANCHES_MAX;
            if let Operator::LocalSet { local_index } | Operator::LocalTee { local_index } =
                operator
                && let Some(ty @ (F32 | F64 | V128)) = editor.local_type(*local_index)
            {
                barrier.0.insert(*local_index, ty);
            } else if is_load(operator) {
                (loads, loads_left) = (loads + 1, loads_left - 1);
            } else if let Some(ty) = sum_type(operator).filter(|_| is_due) {
                let sum = *scratch.entry(ty).or_insert_with(|| editor.add_local(ty));
                barrier.0.insert(sum, ty);
                std::mem::take(&mut barrier).write(editor.code().local_set(sum));
                editor.code().local_get(sum);
                (loads, barriers) = (0, barriers + 1);
            }
        }
    }
}

fn ends_expression(operator: &Operator<'_>) -> bool {
    use Operator::{F32Store, F64Store, V128Store};
    matches!(operator, F32Store { .. } | F64Store { .. } | V128Store { .. })
        || fixed_arity(operator).is_none()
}

/// Splats are scalar loads by now.
const fn is_load(operator: &Operator<'_>) -> bool {
    use Operator::{F32Load, F64Load, V128Load, V128Load64Zero};
    matches!(operator, F32Load { .. } | F64Load { .. } | V128Load { .. } | V128Load64Zero { .. })
}

/// The result type of an addition or subtraction, which usually ends a term.
const fn sum_type(operator: &Operator<'_>) -> Option<ValType> {
    use Operator as O;
    match operator {
        O::F32Add | O::F32Sub => Some(F32),
        O::F64Add | O::F64Sub => Some(F64),
        O::F32x4Add | O::F32x4Sub | O::F64x2Add | O::F64x2Sub => Some(V128),
        O::I8x16Add | O::I16x8Add | O::I32x4Add | O::I64x2Add => Some(V128),
        _ => None,
    }
}
