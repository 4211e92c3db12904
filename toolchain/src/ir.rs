//! The passes that edit the LLVM IR of 64-bit code, before clang optimises it.

use manyhands_passes::{adapters, allocations, argument_order, casts, int128, varargs};

use super::common_symbols;

const PASSES: [fn(&str) -> String; 6] = [
    varargs::widen,
    adapters::redirect,
    casts::as_on_x86,
    int128::expand,
    allocations::keep,
    common_symbols::as_weak,
];

/// Applies all passes. With `is_analysed`, it appends the facts for [`argument_order`].
#[must_use]
pub fn edit(ir: &[u8], is_analysed: bool) -> String {
    // IR escapes all bytes outside of ASCII, except in comments.
    let text = String::from_utf8_lossy(ir);
    let facts = if is_analysed { argument_order::annotate(&text) } else { String::new() };
    PASSES.iter().fold(text.into_owned(), |text, pass| pass(&text)) + &facts
}
