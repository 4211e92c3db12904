//! Chooses few polls, such that the work between two of them is still bounded.
//!
//! Every loop has a poll unless it is a [scan](scans). A function polls at its
//! entry only to break a recursion, or if it may do much work outside its polled loops. Otherwise
//! its callers are charged for that work.

use std::collections::BTreeSet;

use manyhands_wasm::info::ModuleInfo;
use manyhands_wasm::weight::work_of;
use wasmparser::{BinaryReaderError, Operator};

use super::{BOUNDED_WORK_MAX, CallGraph};
use crate::link::suspend::scans;

/// The maximum number of scans in a call of a function that does not poll at its entry.
const SCANS_MAX: u64 = 16;

/// The assumed work of a call of a short function.
const SHORT_WORK: u64 = 100;

/// The part of a function that is outside its polled loops.
#[derive(Debug, Clone, Default)]
struct Unpolled {
    callees: Vec<usize>,
    scans: u64,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Visit {
    Pending,
    Active,
    Done,
}

impl CallGraph {
    /// The graph for checkpoints with sparse polls. The functions in `short` never suspend.
    pub(crate) fn sparse(
        info: &ModuleInfo<'_>,
        short: &BTreeSet<u32>,
    ) -> Result<Self, BinaryReaderError> {
        let mut graph = Self::read(info)?;
        let mut unpolled = vec![Unpolled::default(); graph.nodes.len()];
        for (function, body) in info.defined_functions() {
            let code = body.get_operators_reader()?.into_iter().collect::<Result<Vec<_>, _>>()?;
            let node = &mut graph.nodes[function as usize];
            node.scans = scans::find(&code);
            if short.contains(&function) {
                (node.work, node.has_polled_loop) = (SHORT_WORK, false);
            } else {
                unpolled[function as usize] = graph.read_unpolled(function as usize, &code);
            }
        }
        for function in info.element_functions()? {
            let ty = graph.type_node(info.functions[function as usize]);
            unpolled[ty].callees.push(function as usize);
        }
        graph.choose_entry_polls(&mut unpolled);
        let nodes = graph.nodes.iter().enumerate();
        let polling = nodes.filter(|(_, node)| node.polls_at_entry || node.has_polled_loop);
        graph.mark_callers(polling.map(|(index, _)| index).collect(), short);
        Ok(graph)
    }

    fn read_unpolled(&mut self, function: usize, code: &[Operator<'_>]) -> Unpolled {
        use Operator::{Block, End, If, Loop, TryTable};
        let (mut unpolled, mut work, mut has_polled_loop) = (Unpolled::default(), 0, false);
        // The nesting depth, counted from the outermost polled loop.
        let mut depth = 0_u32;
        for (index, operator) in code.iter().enumerate() {
            match (operator, depth) {
                (Block { .. } | Loop { .. } | If { .. } | TryTable { .. }, 1..) => depth += 1,
                (End, 1..) => depth -= 1,
                (_, 1..) => {}
                (Loop { .. }, 0) if self.nodes[function].scans.contains_key(&index) => {
                    unpolled.scans += 1;
                }
                (Loop { .. }, 0) => (depth, has_polled_loop) = (1, true),
                (_, 0) => {
                    work += work_of(operator);
                    unpolled.callees.extend(self.callee(operator));
                }
            }
        }
        let node = &mut self.nodes[function];
        (node.work, node.has_polled_loop) = (work, has_polled_loop);
        unpolled
    }

    /// Searches the unpolled calls depth first, and puts a poll at one end of each back edge.
    fn choose_entry_polls(&mut self, unpolled: &mut [Unpolled]) {
        let mut visits = vec![Visit::Pending; unpolled.len()];
        for root in 0..unpolled.len() {
            // Each active node, and the position of its next callee.
            let mut stack = Vec::from_iter((visits[root] == Visit::Pending).then_some((root, 0)));
            while let Some((node, position)) = stack.pop() {
                let Some(&callee) = unpolled[node].callees.get(position) else {
                    visits[node] = Visit::Done;
                    self.add_callees(node, unpolled);
                    continue;
                };
                visits[node] = Visit::Active;
                stack.push((node, position + 1));
                match visits[callee] {
                    Visit::Pending => stack.push((callee, 0)),
                    Visit::Active if self.is_type(callee) => self.nodes[node].polls_at_entry = true,
                    Visit::Active => self.nodes[callee].polls_at_entry = true,
                    Visit::Done => {}
                }
            }
        }
    }

    /// Adds the work and scans of a node's callees to its own, and polls if they are too many.
    fn add_callees(&mut self, index: usize, unpolled: &mut [Unpolled]) {
        let combine = if self.is_type(index) { u64::max } else { u64::saturating_add };
        let (mut work, mut scans) = (self.nodes[index].work, unpolled[index].scans);
        for &callee in unpolled[index].callees.iter().filter(|it| !self.nodes[**it].polls_at_entry)
        {
            work = combine(work, self.nodes[callee].work);
            scans = combine(scans, unpolled[callee].scans);
        }
        (self.nodes[index].work, unpolled[index].scans) = (work, scans);
        self.nodes[index].polls_at_entry |= work > BOUNDED_WORK_MAX || scans > SCANS_MAX;
    }
}
