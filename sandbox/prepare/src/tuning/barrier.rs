//! Optimisation barriers.
//!
//! A barrier is an assignment to some locals that never runs. Cranelift removes it, but keeps the
//! block parameters. So it computes their values before the barrier, and forgets how.

use std::collections::BTreeMap;

use manyhands_wasm::operator::push_zero;
use wasm_encoder::{BlockType, InstructionSink, ValType};

/// The locals, with their types.
#[derive(Debug, Default)]
pub(super) struct Barrier(pub(super) BTreeMap<u32, ValType>);

impl Barrier {
    /// Writes code that has no effect.
    pub(super) fn write(&self, code: &mut InstructionSink<'_>) {
        code.i32_const(0).if_(BlockType::Empty);
        for (&local, ty) in &self.0 {
            push_zero(code, *ty);
            code.local_set(local);
        }
        code.end();
    }
}
