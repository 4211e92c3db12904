//! Internal to Manyhands: only our own crates may use this module, and any release may change it.

pub use crate::ir::common_symbols::as_weak;
pub use crate::ir::fortran::reshape::{may_pad, use_runtime as reshape_in_runtime};
pub use crate::ir::pipeline::{Edited, Unrecognised, edit_c, edit_fortran};
