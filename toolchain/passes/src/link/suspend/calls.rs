//! Finds the functions and calls that may suspend.

mod sparse;

use std::collections::{BTreeMap, BTreeSet};

use manyhands_wasm::info::{ModuleInfo, to_u32};
use manyhands_wasm::weight::work_of;
use wasmparser::{BinaryReaderError, Operator};

use super::scans::Scan;

/// The maximum work of a function that gets no poll (fuel check) at its entry.
const BOUNDED_WORK_MAX: u64 = 20_000;

/// The assumed work of a host call.
const IMPORT_WORK: u64 = 2_000;

/// A call graph. Its nodes are the functions, followed by the types. A type node calls every
/// function that an indirect call of that type can reach.
#[derive(Debug)]
pub(crate) struct CallGraph {
    functions: u32,
    /// For each type, the index of the first equal type.
    canonical: Vec<u32>,
    nodes: Vec<GraphNode>,
}

#[derive(Debug, Clone, Default)]
struct GraphNode {
    /// One entry per call instruction.
    callers: Vec<usize>,
    /// The number of outgoing calls whose callee is not yet known to be bounded.
    unresolved_calls: usize,
    has_polled_loop: bool,
    /// The loops that need no poll, by the index of their instruction.
    scans: BTreeMap<usize, Scan>,
    polls_at_entry: bool,
    /// The work that callers are charged, unless the function polls at its entry.
    work: u64,
    suspends: bool,
}

impl CallGraph {
    /// The graph for checkpoints with dense polls: in every loop, and at the entry of every
    /// function whose work has no small static bound.
    pub(crate) fn dense(info: &ModuleInfo<'_>) -> Result<Self, BinaryReaderError> {
        let mut graph = Self::read(info)?;
        let nodes = &mut graph.nodes;
        nodes.iter_mut().for_each(|node| node.suspends = true);
        let mut worklist: Vec<usize> =
            (0..nodes.len()).filter(|i| nodes[*i].unresolved_calls == 0).collect();
        while let Some(index) = worklist.pop() {
            let GraphNode { has_polled_loop, work, .. } = nodes[index];
            if has_polled_loop || work > BOUNDED_WORK_MAX {
                continue;
            }
            nodes[index].suspends = false;
            for caller in std::mem::take(&mut nodes[index].callers) {
                let (is_type, node) = (caller >= graph.functions as usize, &mut nodes[caller]);
                node.work = if is_type { node.work.max(work) } else { node.work + work };
                node.unresolved_calls -= 1;
                worklist.extend((node.unresolved_calls == 0).then_some(caller));
            }
        }
        nodes.iter_mut().for_each(|node| node.polls_at_entry = node.suspends);
        Ok(graph)
    }

    /// The graph for threads: a function may suspend if it can reach `target` without going through
    /// `boundary`.
    pub(crate) fn reaching(
        info: &ModuleInfo<'_>,
        target: u32,
        boundary: u32,
    ) -> Result<Self, BinaryReaderError> {
        let mut graph = Self::read(info)?;
        graph.mark_callers(vec![target as usize], &[boundary].into());
        Ok(graph)
    }

    /// Lets the `pending` nodes and their callers suspend, up to the functions in `boundaries`.
    fn mark_callers(&mut self, mut pending: Vec<usize>, boundaries: &BTreeSet<u32>) {
        while let Some(index) = pending.pop() {
            let node = &mut self.nodes[index];
            if !node.suspends && !boundaries.contains(&to_u32(index)) {
                node.suspends = true;
                pending.extend(&node.callers);
            }
        }
    }

    fn read(info: &ModuleInfo<'_>) -> Result<Self, BinaryReaderError> {
        let mut first_index = BTreeMap::new();
        let canonical =
            (0..).zip(&info.types).map(|(index, ty)| *first_index.entry(ty).or_insert(index));
        let mut graph = Self {
            functions: to_u32(info.functions.len()),
            canonical: canonical.collect(),
            nodes: vec![GraphNode::default(); info.functions.len() + info.types.len()],
        };
        for import in &mut graph.nodes[..info.imported_function_count() as usize] {
            import.work = IMPORT_WORK;
        }
        for (function, body) in info.defined_functions() {
            for operator in body.get_operators_reader()? {
                let (operator, node) = (operator?, &mut graph.nodes[function as usize]);
                node.work += work_of(&operator);
                node.has_polled_loop |= matches!(operator, Operator::Loop { .. });
                if let Some(callee) = graph.callee(&operator) {
                    graph.connect(function as usize, callee);
                }
            }
        }
        for function in info.element_functions()? {
            let ty = graph.type_node(info.functions[function as usize]);
            graph.connect(ty, function as usize);
        }
        Ok(graph)
    }

    fn connect(&mut self, caller: usize, callee: usize) {
        self.nodes[callee].callers.push(caller);
        self.nodes[caller].unresolved_calls += 1;
    }

    fn type_node(&self, ty: u32) -> usize {
        (self.functions + self.canonical[ty as usize]) as usize
    }

    fn is_type(&self, node: usize) -> bool {
        node >= self.functions as usize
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
        self.nodes[function as usize].callers.iter().any(|node| !self.is_type(*node))
    }

    pub(super) fn function_suspends(&self, function: u32) -> bool {
        self.nodes[function as usize].suspends
    }

    pub(super) fn polls_at_entry(&self, function: u32) -> bool {
        self.nodes[function as usize].polls_at_entry
    }

    pub(super) fn scans(&self, function: u32) -> &BTreeMap<usize, Scan> {
        &self.nodes[function as usize].scans
    }

    /// Whether `operator` is a call that may suspend.
    pub(super) fn suspends(&self, operator: &Operator<'_>) -> bool {
        self.callee(operator).is_some_and(|callee| self.nodes[callee].suspends)
    }

    /// The work of `operator`, including the work of a callee without a poll at its entry.
    pub(super) fn work(&self, operator: &Operator<'_>) -> u64 {
        let callee = self.callee(operator).map(|callee| &self.nodes[callee]);
        work_of(operator) + callee.filter(|node| !node.polls_at_entry).map_or(0, |node| node.work)
    }
}
