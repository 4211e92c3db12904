//! Rewrites functions so that their call stack can be saved to linear memory and rebuilt from it.
//!
//! [`resumable`](crate::resumable) builds checkpoints on this, and `serial` builds threads. Each
//! supplies a [`Runtime`]. `suspend/SUSPEND.md` describes the design.
//!
//! A function passes through `lower` (symbolic labels, an empty operand stack at each site),
//! `liveness`, `frame` (what is saved where) and `emit`. `calls` finds the functions that need it.

mod calls;
mod emit;
mod frame;
mod ir;
mod liveness;
mod lower;

use std::collections::BTreeMap;

use wasm_encoder::{
    BlockType, CodeSection, ConstExpr, Encode as _, Function, FunctionSection, GlobalType,
    InstructionSink, Section, SectionId, ValType,
};
use wasmparser::{Operator, Parser, Payload, ValidPayload, Validator};

pub(crate) use self::calls::Calls;
use crate::features::FEATURES;
use crate::refusal::Refusal;
use crate::shape::{Shape, count, malformed};
use crate::splice::{RawEntries, splice};

/// Values of the global [`Globals::state`].
pub(crate) const RUNNING: i32 = 0;
pub(crate) const UNWINDING: i32 = 1;
pub(crate) const REWINDING: i32 = 2;

/// The globals that rewritten functions share with their runtime.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Globals {
    /// An `i32`: [`RUNNING`], [`UNWINDING`] or [`REWINDING`].
    pub(crate) state: u32,
    /// An `i32`: the end of the saved frames. The innermost frame has the lowest address.
    pub(crate) cursor: u32,
    /// `None` if only calls suspend.
    pub(crate) polls: Option<Polls>,
}

/// The `i64` globals of the safepoints in loops and at function entries.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Polls {
    /// The work left until the next suspension. It stays negative while frames are saved.
    pub(crate) fuel: u32,
    /// The value that `fuel` gets when the stack has been rebuilt.
    pub(crate) refill: u32,
}

/// What the user of this pass provides.
pub(crate) trait Runtime {
    fn globals(&self) -> Globals;

    /// The function `(bytes: i32) -> ()` that advances the cursor past a saved frame, and makes
    /// room for the next one.
    fn push_frame(&self) -> u32;

    /// Writes a replacement for `operator` and returns true, if it needs one. `scratch` is an `i32`
    /// local.
    fn replace(
        &self,
        operator: &Operator<'_>,
        scratch: u32,
        code: &mut InstructionSink<'_>,
    ) -> bool;
}

/// The module's types, and those that are added to them.
pub(crate) struct Types {
    first: u32,
    added: BTreeMap<(Vec<ValType>, Vec<ValType>), u32>,
    bytes: Vec<u8>,
}

impl Types {
    fn index(&mut self, params: &[ValType], results: &[ValType]) -> u32 {
        const FUNCTION_TYPE: u8 = 0x60;
        let next = self.first + count(self.added.len());
        *self.added.entry((params.to_vec(), results.to_vec())).or_insert_with(|| {
            self.bytes.push(FUNCTION_TYPE);
            params.encode(&mut self.bytes);
            results.encode(&mut self.bytes);
            next
        })
    }

    fn block(&mut self, params: &[ValType], results: &[ValType]) -> BlockType {
        match (params, results) {
            ([], []) => BlockType::Empty,
            ([], [result]) => BlockType::Result(*result),
            _ => BlockType::FunctionType(self.index(params, results)),
        }
    }
}

/// A module whose functions have been rewritten, and that still lacks its runtime.
pub(crate) struct Rewritten<'a> {
    wasm: &'a [u8],
    shape: &'a Shape<'a>,
    types: Types,
    /// The type and encoded body of each own function.
    functions: Vec<(u32, Vec<u8>)>,
    globals: RawEntries,
    /// The size of the largest frame.
    pub(crate) frame_bytes_max: u32,
}

/// Rewrites all functions of `wasm`, which must use only [`FEATURES`].
pub(crate) fn rewrite<'a>(
    wasm: &'a [u8],
    shape: &'a Shape<'a>,
    calls: &Calls,
    runtime: &dyn Runtime,
) -> Result<Rewritten<'a>, Refusal> {
    let mut module = Rewritten {
        wasm,
        shape,
        types: Types { first: count(shape.types.len()), added: BTreeMap::new(), bytes: Vec::new() },
        functions: Vec::new(),
        globals: RawEntries::of(wasm, SectionId::Global, shape.global_section.as_ref()),
        frame_bytes_max: 0,
    };
    let context = lower::Context { wasm, shape, calls, runtime };
    let mut validator = Validator::new_with_features(FEATURES);
    for payload in Parser::new(0).parse_all(wasm) {
        let payload = payload.and_then(|it| validator.payload(&it)).map_err(|e| malformed(&e))?;
        let ValidPayload::Func(function, body) = payload else { continue };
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
        let mut bytes = Vec::new();
        GlobalType { val_type, mutable: true, shared: false }.encode(&mut bytes);
        value.encode(&mut bytes);
        self.globals.push(&bytes);
    }

    /// Appends a function.
    pub(crate) fn add_function(&mut self, params: &[ValType], results: &[ValType], body: Function) {
        self.functions.push((self.types.index(params, results), body.into_raw_body()));
    }

    /// Replaces the body of an own function.
    pub(crate) fn set_body(&mut self, index: u32, body: Function) {
        let own = index.checked_sub(self.shape.functions_imported());
        if let Some((_, old)) = own.and_then(|own| self.functions.get_mut(own as usize)) {
            *old = body.into_raw_body();
        }
    }

    /// Encodes the module, with `others` in place of its sections of the same kind, and without
    /// the sections for which `drops` is true.
    pub(crate) fn finish(
        self,
        others: &[&dyn Section],
        drops: impl Fn(&Payload<'_>) -> bool,
    ) -> Result<Vec<u8>, Refusal> {
        let types = RawEntries::of(self.wasm, SectionId::Type, self.shape.type_section.as_ref())
            .with(self.types.added.len(), &self.types.bytes);
        let (mut functions, mut code) = (FunctionSection::new(), CodeSection::new());
        for (ty, body) in self.functions {
            functions.function(ty);
            code.raw(&body);
        }
        let own: [&dyn Section; 4] = [&types, &functions, &self.globals, &code];
        splice(self.wasm, &[&own, others].concat(), |payload| match payload {
            // DWARF refers to offsets in the code, which have moved.
            Payload::CustomSection(section) if section.name().starts_with(".debug_") => true,
            other => drops(other),
        })
    }
}
