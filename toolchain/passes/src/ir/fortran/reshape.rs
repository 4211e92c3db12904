//! Leaves `RESHAPE` with `PAD` to our runtime, which copies blocks. Flang's own loop divides for
//! each element.
//!
//! Flang calls the runtime if there is an `ORDER`, so this pass adds an absent one to the HLFIR.

use std::fmt::Write as _;

use super::bounds::has_extended_reals;

const ORDER_TYPE: &str = "!fir.box<!fir.array<?xi32>>";

/// Whether a source with this LLVM IR may have such a call.
#[must_use]
pub fn may_pad(ir: &str) -> bool {
    ir.contains(" = urem i64 ")
}

/// Returns `None` if `hlfir` has no such call, or if flang might not read it exactly.
#[must_use]
pub fn use_runtime(hlfir: &str) -> Option<String> {
    let (mut output, mut is_edited) = (String::new(), false);
    for (number, line) in hlfir.lines().enumerate() {
        let edited = with_order(line, number);
        is_edited |= edited.is_some();
        _ = writeln!(output, "{}", edited.as_deref().unwrap_or(line));
    }
    (is_edited && !has_extended_reals(hlfir)).then_some(output)
}

fn with_order(line: &str, number: usize) -> Option<String> {
    let (call, types) = line.split_once(" : (")?;
    let [_, "=", "hlfir.reshape", _, _, "pad", _] = call.split_whitespace().collect::<Vec<_>>()[..]
    else {
        return None;
    };
    let (types, result) = types.split_once(") -> ")?;
    Some(format!(
        "%order{number} = fir.absent {ORDER_TYPE}\n\
         {call} order %order{number} : ({types}, {ORDER_TYPE}) -> {result}"
    ))
}
