//! Gets the stack of a trap from wasmtime, and describes it.

use manyhands_prepare::backtrace::{self, Frame};
use manyhands_prepare::tune;
use wasmtime::{FrameInfo, WasmBacktrace};

pub(super) fn frames(error: &wasmtime::Error) -> Vec<Frame> {
    error.downcast_ref().map(frames_of).unwrap_or_default()
}

pub(super) fn frames_of(backtrace: &WasmBacktrace) -> Vec<Frame> {
    let frame = |it: &FrameInfo| Frame {
        function: it.func_index(),
        offset: it.module_offset().and_then(|it| it.try_into().ok()).unwrap_or_default(),
    };
    backtrace.frames().iter().map(frame).collect()
}

/// Names the functions of `frames`, innermost first, with their source lines if the job's module
/// `original` has them. Only then is `prepared` called, for the prepared module.
#[doc(hidden)]
pub fn describe_stack(
    frames: &[Frame],
    original: &[u8],
    prepared: impl FnOnce() -> Option<Vec<u8>>,
) -> Vec<String> {
    if frames.is_empty() {
        return Vec::new();
    }
    backtrace::describe(frames, original, || tune(&prepared()?).ok())
}
