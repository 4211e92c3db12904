//! The interface between suspendable functions and the runtime that suspends and resumes them.

use wasm_encoder::InstructionSink;
use wasmparser::Operator;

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

/// The `i64` globals used by *polls*: the fuel checks at function entries and loop headers.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Polls {
    /// The work left until the next suspension. It stays negative while frames are saved.
    pub(crate) fuel: u32,
    /// The value that `fuel` gets when the stack has been rebuilt.
    pub(crate) refill: u32,
}

/// Decides where frames are stored. Implemented for checkpoints and for fibers.
pub(crate) trait Runtime {
    fn globals(&self) -> Globals;

    /// The index of the function `(bytes: i32) -> ()` that advances the cursor past a saved frame,
    /// and reserves space for the next frame.
    fn push_frame(&self) -> u32;

    /// Emits a replacement for `operator` if it needs one, and returns whether it did. `scratch` is
    /// an `i32` local.
    fn replace(
        &self,
        operator: &Operator<'_>,
        scratch: u32,
        code: &mut InstructionSink<'_>,
    ) -> bool;
}
