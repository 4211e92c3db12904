//! Finds the functions and calls that may suspend.

use std::collections::BTreeMap;

use wasmparser::{BinaryReaderError, ElementItems, Operator};

use crate::meter::work_of;
use crate::shape::{Shape, count};

/// The most work of a function without a safepoint.
const BOUNDED_WORK_MAX: u64 = 20_000;

/// The assumed work of a host call.
const IMPORT_WORK: u64 = 2_000;

/// A call graph. Its nodes are the functions, followed by the types: a type calls all functions
/// that an indirect call of that type can reach.
#[derive(Debug)]
pub(crate) struct Calls {
    functions: u32,
    /// The first type that equals each type.
    canonical: Vec<u32>,
    nodes: Vec<GraphNode>,
}

#[derive(Debug, Clone, Default)]
struct GraphNode {
    /// One entry per call instruction.
    callers: Vec<usize>,
    /// The number of calls in it whose callee is not known to be bounded.
    open_calls: usize,
    has_loop: bool,
    work: u64,
    suspends: bool,
}

impl Calls {
    /// For polls: a function may suspend unless its work has a small static bound.
    pub(crate) fn unbounded(shape: &Shape<'_>) -> Result<Self, BinaryReaderError> {
        let mut calls = Self::read(shape)?;
        let nodes = &mut calls.nodes;
        nodes.iter_mut().for_each(|node| node.suspends = true);
        let mut ready: Vec<usize> =
            (0..nodes.len()).filter(|it| nodes[*it].open_calls == 0).collect();
        while let Some(index) = ready.pop() {
            let GraphNode { has_loop, work, .. } = nodes[index];
            if has_loop || work > BOUNDED_WORK_MAX {
                continue;
            }
            nodes[index].suspends = false;
            for caller in std::mem::take(&mut nodes[index].callers) {
                let (is_type, node) = (caller >= calls.functions as usize, &mut nodes[caller]);
                node.work = if is_type { node.work.max(work) } else { node.work + work };
                node.open_calls -= 1;
                ready.extend((node.open_calls == 0).then_some(caller));
            }
        }
        Ok(calls)
    }

    /// For threads: a function may suspend if it can call `target` other than through `boundary`.
    pub(crate) fn reaching(
        shape: &Shape<'_>,
        target: u32,
        boundary: u32,
    ) -> Result<Self, BinaryReaderError> {
        let mut calls = Self::read(shape)?;
        let mut pending = vec![target as usize];
        while let Some(index) = pending.pop() {
            let node = &mut calls.nodes[index];
            if !node.suspends && index != boundary as usize {
                node.suspends = true;
                pending.extend(&node.callers);
            }
        }
        Ok(calls)
    }

    fn read(shape: &Shape<'_>) -> Result<Self, BinaryReaderError> {
        let mut first = BTreeMap::new();
        let canonical =
            (0..).zip(&shape.types).map(|(index, ty)| *first.entry(ty).or_insert(index));
        let mut calls = Self {
            functions: count(shape.functions.len()),
            canonical: canonical.collect(),
            nodes: vec![GraphNode::default(); shape.functions.len() + shape.types.len()],
        };
        for import in &mut calls.nodes[..shape.functions_imported() as usize] {
            import.work = IMPORT_WORK;
        }
        for (function, body) in shape.own_functions() {
            for operator in body.get_operators_reader()? {
                let (operator, node) = (operator?, &mut calls.nodes[function as usize]);
                node.work += work_of(&operator);
                node.has_loop |= matches!(operator, Operator::Loop { .. });
                if let Some(callee) = calls.callee(&operator) {
                    calls.connect(function as usize, callee);
                }
            }
        }
        for function in table_entries(shape)? {
            let ty = calls.type_node(shape.functions[function as usize]);
            calls.connect(ty, function as usize);
        }
        Ok(calls)
    }

    fn connect(&mut self, caller: usize, callee: usize) {
        self.nodes[callee].callers.push(caller);
        self.nodes[caller].open_calls += 1;
    }

    fn type_node(&self, ty: u32) -> usize {
        (self.functions + self.canonical[ty as usize]) as usize
    }

    fn callee(&self, operator: &Operator<'_>) -> Option<usize> {
        match *operator {
            Operator::Call { function_index } => Some(function_index as usize),
            Operator::CallIndirect { type_index, .. } => Some(self.type_node(type_index)),
            _ => None,
        }
    }

    /// Whether any function calls `function` directly.
    pub(crate) fn is_called(&self, function: u32) -> bool {
        self.nodes[function as usize].callers.iter().any(|it| *it < self.functions as usize)
    }

    pub(super) fn function_suspends(&self, function: u32) -> bool {
        self.nodes[function as usize].suspends
    }

    /// Whether `operator` is a call that may suspend.
    pub(super) fn suspends(&self, operator: &Operator<'_>) -> bool {
        self.callee(operator).is_some_and(|callee| self.nodes[callee].suspends)
    }

    /// The work of `operator`, including that of a callee without safepoints.
    pub(super) fn work(&self, operator: &Operator<'_>) -> u64 {
        let callee = self.callee(operator).map(|callee| &self.nodes[callee]);
        work_of(operator) + callee.filter(|it| !it.suspends).map_or(0, |it| it.work)
    }
}

/// The functions in all element segments.
fn table_entries(shape: &Shape<'_>) -> Result<Vec<u32>, BinaryReaderError> {
    let mut entries = Vec::new();
    for element in shape.elements() {
        match element?.items {
            ElementItems::Functions(functions) => {
                entries.extend(functions.into_iter().collect::<Result<Vec<_>, _>>()?);
            }
            ElementItems::Expressions(_, expressions) => {
                for expression in expressions {
                    let first = expression?.get_operators_reader().read()?;
                    if let Operator::RefFunc { function_index } = first {
                        entries.push(function_index);
                    }
                }
            }
        }
    }
    Ok(entries)
}
