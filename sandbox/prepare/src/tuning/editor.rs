//! Edits the bodies of a module's functions.

use std::ops::Range;

use manyhands_wasm::features::{FUNCTION_BYTES_MAX, LOCALS_MAX};
use manyhands_wasm::info::{LocalDecls, ModuleInfo, to_u32};
use wasm_encoder::{InstructionSink, ValType};
use wasmparser::{FunctionBody, Operator, Result};

use crate::local_types::LocalTypes;

/// The maximum number of branches that a pass adds to a function, because compile time grows
/// superlinearly with the number of blocks. With a shared limit, one pass could starve the next.
pub(super) const BRANCHES_MAX: usize = 1_000;

/// Writes the new body of a function, from new code and copies of the old instructions.
pub(super) struct Editor<'a> {
    /// The module, up to the end of the function.
    wasm: &'a [u8],
    /// The start of each old instruction, and the end of the last.
    offsets: Vec<usize>,
    locals: LocalTypes,
    added_locals: Vec<(u32, ValType)>,
    pub(super) out: Vec<u8>,
}

/// Returns the body that `pass` writes, or `None` if that exceeds the engine's limits.
pub(super) fn edit(
    wasm: &[u8],
    info: &ModuleInfo<'_>,
    (function, body): (u32, &FunctionBody<'_>),
    pass: impl FnOnce(&[Operator<'_>], &mut Editor<'_>),
) -> Result<Option<Vec<u8>>> {
    let params = info.function_type(function).map_or(&[][..], |ty| ty.params());
    // Collecting an iterator of results was prominent in a profile.
    let (mut reader, capacity) = (body.get_operators_reader()?, body.as_bytes().len() / 2);
    let (mut code, mut offsets) = (Vec::with_capacity(capacity), Vec::with_capacity(capacity));
    while !reader.eof() {
        offsets.push(reader.original_position());
        code.push(reader.read()?);
    }
    let (wasm, locals) = (&wasm[..body.range().end], LocalTypes::read(params, body)?);
    offsets.push(wasm.len());
    let mut editor = Editor { wasm, offsets, locals, added_locals: Vec::new(), out: Vec::new() };
    pass(&code, &mut editor);

    let (old, added) = (LocalDecls::read(body, params.len())?, to_u32(editor.added_locals.len()));
    let mut bytes = Vec::new();
    old.write(&editor.added_locals, &mut bytes);
    bytes.append(&mut editor.out);
    let fits = bytes.len() <= FUNCTION_BYTES_MAX && old.count.saturating_add(added) <= LOCALS_MAX;
    Ok(fits.then_some(bytes))
}

impl<'a> Editor<'a> {
    pub(super) fn code(&mut self) -> InstructionSink<'_> {
        InstructionSink::new(&mut self.out)
    }

    pub(super) fn copy(&mut self, instructions: Range<usize>) {
        let bytes = self.offsets[instructions.start]..self.offsets[instructions.end];
        self.out.extend_from_slice(&self.wasm[bytes]);
    }

    /// The old code, from the instruction with this index on.
    pub(super) fn bytes_from(&self, instruction: usize) -> &'a [u8] {
        &self.wasm[self.offsets[instruction]..]
    }

    /// The type of an old local.
    pub(super) fn local_type(&self, local: u32) -> Option<ValType> {
        self.locals.get(local)?.try_into().ok()
    }

    pub(super) fn add_local(&mut self, ty: ValType) -> u32 {
        let local = self.locals.count().saturating_add(to_u32(self.added_locals.len()));
        self.added_locals.push((1, ty));
        local
    }
}
