//! Builds the entry points that are added to an interpreter's module.

use manyhands_wasm::info::STACK_POINTER;
use wasm_encoder::{BlockType, Function, InstructionSink, ValType};

use crate::wasm::reencode::unaligned;

/// The alignment of the stack pointer, in bytes.
const STACK_ALIGN: usize = 16;

/// The interpreter's functions that the entry points call.
#[derive(Debug, Clone, Copy)]
pub(super) enum Callees {
    /// See [`Interpreter::Library`](super::Interpreter::Library).
    Library { initialize: u32, allocate: u32, run: u32 },
    /// See [`Interpreter::Program`](super::Interpreter::Program).
    Program { start: u32, main: u32, run: u32 },
}

/// Builds the bodies of `_initialize`, `manyhands_warm` and `manyhands_step`.
pub(super) struct EntryPoints {
    pub(super) callees: Callees,
    /// The function index of `proc_exit`.
    pub(super) exit: u32,
}

impl EntryPoints {
    /// `() -> ()`: starts the interpreter.
    pub(super) fn initialize(&self) -> Function {
        let saved_pointer = 0;
        let mut body = Function::new([(1, ValType::I32)]);
        let mut code = body.instructions();
        match self.callees {
            Callees::Library { initialize, .. } => code.call(initialize),
            // `_start` returns early without popping its stack frame, so restore the pointer.
            Callees::Program { start, .. } => {
                code.global_get(STACK_POINTER).local_set(saved_pointer).call(start);
                code.local_get(saved_pointer).global_set(STACK_POINTER)
            }
        };
        code.end();
        body
    }

    /// `() -> ()`: runs the source code that all units share.
    pub(super) fn warm(&self, source: &str) -> Function {
        let mut body = self.run_source(source);
        body.instructions().end();
        body
    }

    /// `() -> i32`: runs the source code of one unit, and returns 1 for "done".
    pub(super) fn step(&self, source: &str) -> Function {
        let mut body = self.run_source(source);
        body.instructions().i32_const(1).end();
        body
    }

    /// Builds a function that runs `source`. The caller must append the final `end`.
    fn run_source(&self, source: &str) -> Function {
        let address = 0;
        let mut body = Function::new([(1, ValType::I32)]);
        let mut code = body.instructions();
        match self.callees {
            Callees::Library { allocate, run, .. } => {
                code.i32_const(to_i32(source.len() + 1)).call(allocate).local_tee(address);
                code.i32_eqz().if_(BlockType::Empty).unreachable().end();
                store_string(&mut code, address, source);
                code.local_get(address).i32_const(to_i32(source.len())).call(run);
            }
            Callees::Program { run, .. } => {
                // One extra byte for the NUL terminator.
                let frame_bytes = to_i32((source.len() + 1).next_multiple_of(STACK_ALIGN));
                code.global_get(STACK_POINTER).i32_const(frame_bytes).i32_sub();
                code.local_tee(address).global_set(STACK_POINTER);
                store_string(&mut code, address, source);
                code.local_get(address).i32_const(0).call(run);
                code.local_get(address).i32_const(frame_bytes).i32_add().global_set(STACK_POINTER);
            }
        }
        // Exit on failure. The interpreter has already printed the error to standard error.
        code.if_(BlockType::Empty).i32_const(1).call(self.exit).unreachable().end();
        body
    }
}

/// Emits code that stores `text` and a NUL byte at the address in the local `address`.
fn store_string(code: &mut InstructionSink<'_>, address: u32, text: &str) {
    for (offset, byte) in (0..).zip(text.bytes().chain([0])) {
        code.local_get(address).i32_const(i32::from(byte)).i32_store8(unaligned(offset));
    }
}

fn to_i32(bytes: usize) -> i32 {
    i32::try_from(bytes).unwrap_or(i32::MAX)
}
