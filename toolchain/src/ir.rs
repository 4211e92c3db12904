//! The passes that edit the LLVM IR of 64-bit code, before clang optimises it.

use manyhands_passes::{
    adapters, allocations, argument_order, casts, common_blocks, fortran, int128, varargs,
};

use super::common_symbols;

type Pass = fn(&str) -> String;

const C_PASSES: [Pass; 3] = [varargs::widen, adapters::redirect, common_blocks::declare_in_c];
const FORTRAN_PASSES: [Pass; 2] = [adapters::redirect_fortran, common_blocks::declare_in_fortran];
const SHARED_PASSES: [Pass; 4] =
    [casts::as_on_x86, int128::expand, allocations::keep, common_symbols::as_weak];

fn apply(passes: &[Pass], ir: String) -> String {
    passes.iter().chain(&SHARED_PASSES).fold(ir, |ir, pass| pass(&ir))
}

/// Applies all passes to flang's IR.
#[must_use]
pub fn edit_fortran(ir: &str, options: &fortran::Options) -> String {
    apply(&FORTRAN_PASSES, fortran::lower(ir, options))
}

/// Applies all passes to clang's IR. With `is_analysed`, it appends the facts for
/// [`argument_order`].
#[must_use]
pub fn edit(ir: &[u8], is_analysed: bool) -> String {
    // IR escapes all bytes outside of ASCII, except in comments.
    let text = String::from_utf8_lossy(ir);
    let facts = if is_analysed { argument_order::annotate(&text) } else { String::new() };
    apply(&C_PASSES, text.into_owned()) + &facts
}
