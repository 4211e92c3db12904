//! Rewrites functions so that their call stack can be saved to linear memory and rebuilt from it.
//!
//! [`resumable`](super::resumable) builds checkpoints on this, and `serial` builds threads. Each
//! supplies a [`Runtime`]. `suspend/SUSPEND.md` describes the design.
//!
//! `calls` finds the functions that may suspend. Each goes through `lower` (symbolic labels, and an
//! empty operand stack wherever it can suspend), `liveness`, `frame` (layout) and `emit`.

mod calls;
mod emit;
mod frame;
mod ir;
mod liveness;
mod lower;
mod runtime;
mod scans;
mod types;
mod unpolled;

use manyhands_wasm::features::FEATURES;
use manyhands_wasm::info::{ModuleInfo, to_u32};
use manyhands_wasm::refusal::Refusal;
use manyhands_wasm::splice::{RawEntries, splice};
use wasm_encoder::{
    CodeSection, ConstExpr, Function, FunctionSection, Section, SectionId, ValType,
};
use wasmparser::{Parser, Payload, ValidPayload, Validator};

use crate::link::lines::is_dwarf;

pub(crate) use self::calls::CallGraph;
pub(crate) use self::runtime::{Globals, Polls, REWINDING, RUNNING, Runtime, UNWINDING};
use self::types::Types;

/// A module whose functions have been rewritten, and that still lacks its runtime.
pub(crate) struct Rewritten<'a> {
    wasm: &'a [u8],
    info: &'a ModuleInfo<'a>,
    types: Types,
    /// The type and encoded body of each defined function.
    functions: Vec<(u32, Vec<u8>)>,
    globals: RawEntries,
    /// The size of the largest frame.
    pub(crate) frame_bytes_max: u32,
}

/// Rewrites all functions of `wasm`, which must use only [`FEATURES`].
pub(crate) fn rewrite<'a>(
    wasm: &'a [u8],
    info: &'a ModuleInfo<'a>,
    calls: &CallGraph,
    runtime: &dyn Runtime,
) -> Result<Rewritten<'a>, Refusal> {
    let mut module = Rewritten {
        wasm,
        info,
        types: Types::new(to_u32(info.types.len())),
        functions: Vec::new(),
        globals: RawEntries::copy(wasm, SectionId::Global, info.global_section.as_ref()),
        frame_bytes_max: 0,
    };
    let context = lower::Context { wasm, info, calls, runtime };
    let mut validator = Validator::new_with_features(FEATURES);
    for payload in Parser::new(0).parse_all(wasm) {
        let ValidPayload::Func(function, body) = validator.payload(&payload?)? else { continue };
        let ty = function.ty;
        let lowered = lower::function(&context, function, &body, &mut module.types)?;
        let frame = frame::layout(&lowered, &liveness::analyse(&lowered));
        module.frame_bytes_max = module.frame_bytes_max.max(frame.bytes);
        module.functions.push((ty, emit::function(&lowered, &frame, runtime)));
    }
    Ok(module)
}

impl Rewritten<'_> {
    /// Appends a mutable global.
    pub(crate) fn add_global(&mut self, val_type: ValType, value: &ConstExpr) {
        self.globals.push_mutable_global(val_type, value);
    }

    /// Appends a function.
    pub(crate) fn add_function(&mut self, params: &[ValType], results: &[ValType], body: Function) {
        self.functions.push((self.types.index(params, results), body.into_raw_body()));
    }

    /// Replaces the body of a defined function.
    pub(crate) fn set_body(&mut self, index: u32, body: Function) {
        let position = index.checked_sub(self.info.imported_function_count());
        if let Some((_, old)) = position.and_then(|i| self.functions.get_mut(i as usize)) {
            *old = body.into_raw_body();
        }
    }

    /// Encodes the module, with `others` in place of its sections of the same kind, and without
    /// the sections for which `should_drop` is true.
    pub(crate) fn finish(
        self,
        others: &[&dyn Section],
        should_drop: impl Fn(&Payload<'_>) -> bool,
    ) -> Result<Vec<u8>, Refusal> {
        let types = RawEntries::copy(self.wasm, SectionId::Type, self.info.type_section.as_ref());
        let types = self.types.append_to(types);
        let (mut functions, mut code) = (FunctionSection::new(), CodeSection::new());
        for (ty, body) in self.functions {
            functions.function(ty);
            code.raw(&body);
        }
        let rewritten: [&dyn Section; 4] = [&types, &functions, &self.globals, &code];
        splice(self.wasm, &[&rewritten, others].concat(), |payload| match payload {
            Payload::CustomSection(section) if is_dwarf(section) => true,
            other => should_drop(other),
        })
    }
}
