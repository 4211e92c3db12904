//! Removes the OpenMP barriers that flang emits and clang does not.
//!
//! Our runtime supports one barrier in a region. Flang has two in a plain loop with a reduction.

use std::collections::BTreeMap;

use super::module::{Function, call, definition, label};

const BARRIER: &str = "@__kmpc_barrier";

pub(super) fn remove_redundant(function: &mut Function) {
    let lines = function.body.iter().enumerate();
    let barriers = lines.clone().filter(|(_, it)| call(it).is_some_and(|it| it.name == BARRIER));
    let labels = lines.filter_map(|(index, line)| Some((label(line)?, index))).collect();
    let redundant = barriers.map(|it| it.0).filter(|it| is_redundant(function, &labels, *it));
    let redundant: Vec<usize> = redundant.collect();
    function.replace(|index, _| redundant.contains(&index).then(Vec::new));
}

/// Whether a reduction, another barrier or the region's end follows the line `at` directly.
fn is_redundant(function: &Function, labels: &BTreeMap<&str, usize>, mut at: usize) -> bool {
    for _ in &function.body {
        at += 1;
        let Some(line) = function.body.get(at) else { break };
        let operation = definition(line).1;
        let target = operation.strip_prefix("br label %").and_then(|it| it.split(',').next());
        match call(line).map(|it| it.name) {
            Some(BARRIER | "@__kmpc_reduce" | "@__kmpc_reduce_nowait") => return true,
            Some("@__kmpc_global_thread_num") => {}
            None if operation.starts_with("ret ") => return function.name().contains("..omp_par"),
            // The list of the reduction's private variables.
            None if line.contains("%red.array") => {}
            _ => match target.and_then(|it| labels.get(it)) {
                Some(block) => at = *block,
                None => break,
            },
        }
    }
    false
}
