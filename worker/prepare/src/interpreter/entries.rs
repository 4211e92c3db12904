//! The entry points that an interpreter's module gets, and the functions behind them.

use wasm_encoder::{BlockType, Function, InstructionSink, ValType};

use crate::interpreter::Source;
use crate::reencode::unaligned;
use crate::shape::STACK_POINTER;

/// A stack pointer is a multiple of this.
const STACK_ALIGN: usize = 16;

/// The module's own functions that the entries call.
#[derive(Debug, Clone, Copy)]
pub(super) enum Calls {
    /// See [`Interpreter::Library`](super::Interpreter::Library).
    Library { initialize: u32, allocate: u32, turn: u32 },
    /// See [`Interpreter::Program`](super::Interpreter::Program).
    Program { start: u32, main: u32, run: u32 },
}

/// What is put into the module.
pub(super) struct Entries<'a> {
    pub(super) calls: Calls,
    /// The sandbox's function that ends a program.
    pub(super) exit: u32,
    pub(super) source: Source<'a>,
}

impl Entries<'_> {
    /// `() -> ()`: starts the interpreter.
    pub(super) fn initialize(&self) -> Function {
        let pointer = 0;
        let mut body = Function::new([(1, ValType::I32)]);
        let mut code = body.instructions();
        match self.calls {
            Calls::Library { initialize, .. } => code.call(initialize),
            // It ends in the middle, where its variables are still on the stack.
            Calls::Program { start, .. } => {
                code.global_get(STACK_POINTER).local_set(pointer).call(start);
                code.local_get(pointer).global_set(STACK_POINTER)
            }
        };
        code.end();
        body
    }

    /// `() -> ()`: runs the source that knows nothing of a unit.
    pub(super) fn warm(&self) -> Function {
        let mut body = self.running(self.source.warm);
        body.instructions().end();
        body
    }

    /// `() -> i32`: runs the source that computes a unit, and says that there is no more.
    pub(super) fn step(&self) -> Function {
        let mut body = self.running(self.source.step);
        body.instructions().i32_const(1).end();
        body
    }

    /// A function that runs some source, but for its end.
    fn running(&self, source: &str) -> Function {
        let at = 0;
        let mut body = Function::new([(1, ValType::I32)]);
        let mut code = body.instructions();
        match self.calls {
            Calls::Library { allocate, turn, .. } => {
                code.i32_const(length(source.len() + 1)).call(allocate).local_tee(at).i32_eqz();
                code.if_(BlockType::Empty).unreachable().end();
                write(&mut code, at, source);
                code.local_get(at).i32_const(length(source.len())).call(turn);
            }
            Calls::Program { run, .. } => {
                // One more, for the zero byte at the end.
                let room = length((source.len() + 1).next_multiple_of(STACK_ALIGN));
                code.global_get(STACK_POINTER)
                    .i32_const(room)
                    .i32_sub()
                    .local_tee(at)
                    .global_set(STACK_POINTER);
                write(&mut code, at, source);
                code.local_get(at).i32_const(0).call(run);
                code.local_get(at).i32_const(room).i32_add().global_set(STACK_POINTER);
            }
        }
        // The interpreter has written to standard error what was wrong.
        code.if_(BlockType::Empty).i32_const(1).call(self.exit).unreachable().end();
        body
    }
}

/// Writes a text and a zero byte to the address in a local variable.
fn write(code: &mut InstructionSink<'_>, at: u32, text: &str) {
    for (offset, byte) in (0..).zip(text.bytes().chain([0])) {
        code.local_get(at).i32_const(i32::from(byte)).i32_store8(unaligned(offset));
    }
}

fn length(bytes: usize) -> i32 {
    i32::try_from(bytes).unwrap_or(i32::MAX)
}
