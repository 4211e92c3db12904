//! Gets the stack of a trap from wasmtime, and describes it.

use manyhands_prepare::backtrace::{self, Frame};
use manyhands_prepare::fixups_to_branches;
use wasmtime::{FrameInfo, WasmBacktrace};

/// Whether NaN fix-ups become branches before native code is generated.
pub(super) const BRANCHES_ON_NAN: bool = cfg!(target_arch = "x86_64");

pub(super) fn frames(error: &wasmtime::Error) -> Vec<Frame> {
    let frame = |it: &FrameInfo| Frame {
        function: it.func_index(),
        offset: it.module_offset().and_then(|it| it.try_into().ok()).unwrap_or_default(),
    };
    let frames = error.downcast_ref::<WasmBacktrace>().map(WasmBacktrace::frames);
    frames.unwrap_or_default().iter().map(frame).collect()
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
    backtrace::describe(frames, original, || {
        if BRANCHES_ON_NAN { fixups_to_branches(&prepared()?).ok() } else { prepared() }
    })
}
