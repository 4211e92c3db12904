//! Implements stack switching for the cooperative threads (*fibers*) of `toolchain/libc`. Its
//! `src/threads/fiber.h` defines placeholders for two functions, whose bodies this pass generates.

use manyhands_wasm::features::{self, Exceptions};
use manyhands_wasm::info::{ModuleInfo, STACK_POINTER, to_u32};
use manyhands_wasm::refusal::Refusal;
use manyhands_wasm::{legacy, splice};
use wasm_encoder::ValType::I32;
use wasm_encoder::{BlockType, ConstExpr, Function, InstructionSink};
use wasmparser::{BinaryReaderError, Operator};

use super::symbols::{exported_data, resolve};
use crate::link::suspend::{self, CallGraph, Globals, REWINDING, RUNNING, Runtime, UNWINDING};
use crate::wasm::call_graph::function_table;
use crate::wasm::reencode::unaligned;

/// The library's exported array of four function pointers: suspend, resume, a fiber's main
/// function, and the stack overflow handler.
const FUNCTIONS: &str = "manyhands_fiber_functions";

/// The offsets of the fields of `struct fiber`.
const POINTER_FIELD: u64 = 0;
const LIMIT_FIELD: u64 = 4;
const CURSOR_FIELD: u64 = 8;

/// The space that a leaf function may use below the stack pointer.
const RED_ZONE_BYTES: u32 = 128;

/// Returns the module with working fibers, or `None` if it does not use the fiber library.
pub(super) fn link(wasm: &[u8]) -> Result<Option<Vec<u8>>, Refusal> {
    let info = ModuleInfo::read(wasm)?;
    let [Some(suspend), Some(resume), Some(main), Some(overflow)] = library_functions(&info)?
    else {
        return Ok(None);
    };
    let exports = splice::exports(&info, |name| name != FUNCTIONS);
    let calls = CallGraph::reaching(&info, suspend, resume)?;
    if !calls.is_called(resume) {
        return splice::replace(wasm, &[&exports]).map(Some);
    }
    if features::validate(wasm)? == Exceptions::Used
        && let Some(converted) = legacy::convert(wasm, &info)?
    {
        return link(&converted);
    }
    let runtime = FiberRuntime::new(&info, overflow);
    let mut module = suspend::rewrite(wasm, &info, &calls, &runtime)?;
    (0..3).for_each(|_| module.add_global(I32, &ConstExpr::i32_const(0)));
    module.add_function(&[I32], &[], runtime.push_frame_body(module.frame_bytes_max));
    module.add_function(&[], &[], runtime.overflow_body());
    module.set_body(suspend, runtime.suspend_body());
    module.set_body(resume, runtime.resume_body(main));
    module.finish(&[&exports], |_| false).map(Some)
}

/// Resolves the pointers in [`FUNCTIONS`] to function indices.
fn library_functions(info: &ModuleInfo<'_>) -> Result<[Option<u32>; 4], BinaryReaderError> {
    Ok(resolve(&function_table(info)?, exported_data(info, FUNCTIONS)?))
}

/// A fiber's frames are saved into the unused part of its stack, from the limit upwards.
struct FiberRuntime {
    state: u32,
    cursor: u32,
    /// The global with the lowest address of the running fiber's stack; 0 for the main thread.
    limit: u32,
    push_frame: u32,
    overflow: u32,
    /// The library's function that reports an overflow.
    report: u32,
}

impl Runtime for FiberRuntime {
    fn globals(&self) -> Globals {
        Globals { state: self.state, cursor: self.cursor, polls: None }
    }

    fn push_frame(&self) -> u32 {
        self.push_frame
    }

    /// Checks each new stack pointer against the limit, because fiber stacks are on the heap.
    fn replace(
        &self,
        operator: &Operator<'_>,
        scratch: u32,
        code: &mut InstructionSink<'_>,
    ) -> bool {
        if *operator != (Operator::GlobalSet { global_index: STACK_POINTER }) {
            return false;
        }
        code.local_tee(scratch).global_get(self.limit).i32_lt_u();
        code.if_(BlockType::Empty).call(self.overflow).unreachable().end();
        code.local_get(scratch).global_set(STACK_POINTER);
        true
    }
}

impl FiberRuntime {
    fn new(info: &ModuleInfo<'_>, report: u32) -> Self {
        let (global, function) = (to_u32(info.globals.len()), to_u32(info.functions.len()));
        Self {
            state: global,
            cursor: global + 1,
            limit: global + 2,
            push_frame: function,
            overflow: function + 1,
            report,
        }
    }

    fn push_frame_body(&self, frame_bytes: u32) -> Function {
        let bytes = 0;
        let mut body = Function::new([]);
        let mut code = body.instructions();
        code.global_get(self.cursor).local_get(bytes).i32_add().global_set(self.cursor);
        code.global_get(self.cursor).i32_const((frame_bytes + RED_ZONE_BYTES).cast_signed());
        code.i32_add().global_get(STACK_POINTER).i32_le_u().br_if(0).call(self.overflow).end();
        body
    }

    /// Disables the limit, so that the library's handler can run in the margin below it.
    fn overflow_body(&self) -> Function {
        let mut body = Function::new([]);
        let mut code = body.instructions();
        code.i32_const(RUNNING).global_set(self.state).i32_const(0).global_set(self.limit);
        code.call(self.report).unreachable().end();
        body
    }

    /// Starts unwinding, or ends rewinding.
    fn suspend_body(&self) -> Function {
        let mut body = Function::new([]);
        let mut code = body.instructions();
        code.global_get(self.state).if_(BlockType::Empty).i32_const(RUNNING).global_set(self.state);
        code.else_().global_get(self.limit).global_set(self.cursor);
        code.i32_const(0).call(self.push_frame).i32_const(UNWINDING).global_set(self.state);
        code.end().end();
        body
    }

    /// Runs a fiber on its own stack until it ends or suspends.
    fn resume_body(&self, main: u32) -> Function {
        let (fiber, outer_pointer, outer_limit) = (0, 1, 2);
        let mut body = Function::new([(2, I32)]);
        let mut code = body.instructions();
        code.global_get(STACK_POINTER).local_set(outer_pointer);
        code.global_get(self.limit).local_set(outer_limit);
        for (field, global) in
            [(POINTER_FIELD, STACK_POINTER), (LIMIT_FIELD, self.limit), (CURSOR_FIELD, self.cursor)]
        {
            code.local_get(fiber).i32_load(unaligned(field)).global_set(global);
        }
        code.i32_const(REWINDING).i32_const(RUNNING).global_get(self.cursor).select();
        code.global_set(self.state).call(main);
        for (field, global) in [(POINTER_FIELD, STACK_POINTER), (CURSOR_FIELD, self.cursor)] {
            code.local_get(fiber).global_get(global).i32_store(unaligned(field));
        }
        code.i32_const(RUNNING).global_set(self.state);
        code.local_get(outer_pointer).global_set(STACK_POINTER);
        code.local_get(outer_limit).global_set(self.limit).end();
        body
    }
}
