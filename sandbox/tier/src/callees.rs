//! Adds the small callees of hot functions to the functions to translate.
//!
//! A call into wasmtime costs as much as a hundred instructions. So a small function that was too
//! fast to appear in a profile could slow its optimised caller down.

use std::collections::{BTreeSet, VecDeque};

use wasmparser::Operator;

use crate::error::Result;
use crate::module::Module;

const SMALL_BYTES_MAX: usize = 400;

/// The callees may add half of the hot functions' size, and this much.
const ADDED_BYTES_MIN: usize = 16 << 10;

/// Which callees of the hot functions are translated too.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Callees {
    /// The nearest small ones.
    Small,
    /// None, so that tests make many calls into wasmtime.
    None,
}

/// Returns the entry point, the defined functions among `hot`, and their `callees`.
pub(crate) fn select(
    module: &Module<'_>,
    hot: &BTreeSet<u32>,
    callees: Callees,
) -> Result<BTreeSet<u32>> {
    let size = |function: &u32| module.body(*function).map(|body| body.range().len());
    let mut selected: BTreeSet<u32> = hot.iter().copied().chain([module.entry]).collect();
    selected.retain(|function| size(function).is_some());
    let mut bytes_left = ADDED_BYTES_MIN + selected.iter().filter_map(size).sum::<usize>() / 2;
    let mut queue: VecDeque<u32> =
        selected.iter().copied().filter(|_| callees == Callees::Small).collect();
    while let Some(body) = queue.pop_front().and_then(|function| module.body(function)) {
        for operator in body.get_operators_reader()? {
            if let Operator::Call { function_index } = operator?
                && let Some(bytes) = size(&function_index)
                && bytes <= SMALL_BYTES_MAX.min(bytes_left)
                && selected.insert(function_index)
            {
                bytes_left -= bytes;
                queue.push_back(function_index);
            }
        }
    }
    Ok(selected)
}
