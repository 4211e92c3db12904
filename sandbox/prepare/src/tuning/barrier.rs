//! Optimisation barriers.
//!
//! A barrier is an assignment to some locals that never runs. Cranelift removes it, but keeps the
//! block parameters. So it computes their values before the barrier, and forgets how.

use std::collections::BTreeMap;

use wasm_encoder::{BlockType, InstructionSink, ValType};

/// The locals, with their types.
#[derive(Debug, Default)]
pub(super) struct Barrier(pub(super) BTreeMap<u32, ValType>);

impl Barrier {
    /// Writes code that has no effect.
    pub(super) fn write(&self, code: &mut InstructionSink<'_>) {
        code.i32_const(0).if_(BlockType::Empty);
        for (&local, ty) in &self.0 {
            match ty {
                ValType::I32 => code.i32_const(0),
                ValType::I64 => code.i64_const(0),
                ValType::F32 => code.f32_const(0.0.into()),
                ValType::F64 => code.f64_const(0.0.into()),
                ValType::V128 => code.v128_const(0),
                ValType::Ref(_) => continue,
            }
            .local_set(local);
        }
        code.end();
    }
}
