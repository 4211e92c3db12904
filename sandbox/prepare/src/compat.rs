//! Only maps the public names of earlier releases to the current ones. New code does not use it.

pub use manyhands_passes::long_double::{LongDoubleCall, long_double_call};
pub use manyhands_passes::unsupported::{UnsupportedCall as Want, unsupported_calls as wants};
pub use manyhands_passes::{clock, interpreter, resumable, serial, stack};
pub use manyhands_wasm::weight::FUNCTION_ENTRY_WORK as CALLED;

pub use crate::tuning::fixups_to_branches as with_branches;

/// The former name of [`Location`](crate::Location).
pub type Place = manyhands_wasm::refusal::Location;
