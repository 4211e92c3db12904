//! Finds the OpenMP parallel regions that must run on a single thread.
//!
//! The runtime in `toolchain/libc` supports only one barrier in a team of several threads. It must
//! know about additional barriers before it starts a team, so they are counted in the call graph.

use manyhands_wasm::info::ModuleInfo;
use wasm_encoder::Function;
use wasmparser::BinaryReaderError;

use super::symbols::resolve;
use crate::wasm::call_graph::{self, FlowOp};

/// The saturated barrier count: two or more.
const SEVERAL: u8 = 2;

/// The OpenMP calls of a function, including those of its transitive direct callees.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
struct Summary {
    barriers: u8,
    reads_thread_number: bool,
    reads_team_size: bool,
}

impl Summary {
    /// A region that reads the thread number but not the team size may divide its work by a
    /// constant. It keeps its team, and fails if it actually reaches a second barrier.
    const fn is_serial(self) -> bool {
        self.barriers == SEVERAL && (self.reads_team_size || !self.reads_thread_number)
    }
}

/// An enclosing block or loop, with the maximum barrier count on any path; `None` if unreachable.
enum Label {
    Block { at_end: Option<u8> },
    Loop { at_start: Option<u8> },
}

/// Returns the index and a generated body for `manyhands_omp_is_serial`, which takes a region's
/// function pointer and returns whether to run it on one thread. `None` without the OpenMP runtime.
///
/// `functions` starts with pointers to `__kmpc_barrier`, `omp_get_thread_num`,
/// `omp_get_num_threads` and `manyhands_omp_is_serial`.
pub(super) fn build_is_serial(
    info: &ModuleInfo<'_>,
    functions: &[u8],
) -> Result<Option<(u32, Function)>, BinaryReaderError> {
    if functions.is_empty() {
        return Ok(None);
    }
    let table = call_graph::function_table(info)?;
    let mut graph = vec![Vec::new(); info.functions.len()];
    let defined = graph.iter_mut().skip(info.imported_function_count() as usize);
    for (ops, body) in defined.zip(&info.code) {
        call_graph::read_flow(body, ops)?;
    }
    let [barrier, thread_number, team_size, replaced] = resolve(&table, functions);
    let summaries = summarise(&graph, |index| {
        let is_this = |function: Option<u32>| function.is_some_and(|f| f as usize == index);
        let barriers = is_this(barrier).into();
        let (reads_thread_number, reads_team_size) = (is_this(thread_number), is_this(team_size));
        Summary { barriers, reads_thread_number, reads_team_size }
    });
    let mut body = Function::new([]);
    let mut code = body.instructions();
    code.i32_const(0);
    for (pointer, function) in table {
        if summaries.get(function as usize).is_some_and(|summary| summary.is_serial()) {
            code.local_get(0).i32_const(pointer).i32_eq().i32_or();
        }
    }
    code.end();
    Ok(replaced.map(|index| (index, body)))
}

/// Propagates each function's `direct` summary to its callers, until a fixed point is reached.
fn summarise(graph: &[Vec<FlowOp>], direct: impl Fn(usize) -> Summary) -> Vec<Summary> {
    let mut summaries: Vec<Summary> = (0..graph.len()).map(direct).collect();
    let mut is_changed = true;
    while std::mem::take(&mut is_changed) {
        for (index, ops) in graph.iter().enumerate() {
            let summary = walk(ops, summaries[index], &summaries);
            is_changed |= std::mem::replace(&mut summaries[index], summary) != summary;
        }
    }
    summaries
}

/// Merges the summaries of a function's callees into its `summary`. The optimiser duplicates calls
/// into several branches, so barriers are counted per path.
fn walk(ops: &[FlowOp], mut summary: Summary, callees: &[Summary]) -> Summary {
    let (mut labels, mut barriers) = (Vec::new(), Some(0));
    for op in ops {
        match *op {
            FlowOp::Block => labels.push(Label::Block { at_end: None }),
            FlowOp::Loop => labels.push(Label::Loop { at_start: barriers }),
            FlowOp::End => {
                if let Some(Label::Block { at_end }) = labels.pop() {
                    barriers = barriers.max(at_end);
                }
            }
            FlowOp::Branch(depth) => match labels.iter_mut().nth_back(depth as usize) {
                Some(Label::Block { at_end }) => *at_end = barriers.max(*at_end),
                Some(Label::Loop { at_start }) if barriers > *at_start => {
                    summary.barriers = SEVERAL
                }
                Some(Label::Loop { .. }) | None => {}
            },
            FlowOp::Stop => barriers = None,
            FlowOp::TailCall(_) => {}
            FlowOp::Call(index) => {
                let callee = callees.get(index as usize).copied().unwrap_or_default();
                barriers = barriers.map(|count| (count + callee.barriers).min(SEVERAL));
                summary.barriers = summary.barriers.max(barriers.unwrap_or(0));
                summary.reads_thread_number |= callee.reads_thread_number;
                summary.reads_team_size |= callee.reads_team_size;
            }
        }
    }
    summary
}

#[cfg(test)]
mod tests {
    use super::FlowOp::{Block, Branch, Call, End, Loop, Stop};
    use super::*;

    #[test]
    fn barriers_are_counted_along_paths() {
        const BARRIER: FlowOp = Call(0);
        let cases = [
            (vec![], 1),
            (vec![Call(2), Call(2)], SEVERAL),
            (vec![Loop, Branch(0), End, BARRIER], 1),
            (vec![Loop, BARRIER, Branch(0), End], SEVERAL),
            (vec![BARRIER, Call(4)], SEVERAL),
            (vec![Block, Block, Branch(0), BARRIER, Branch(1), Stop, End, BARRIER, End], 1),
            (vec![Block, Branch(0), BARRIER, End, BARRIER], SEVERAL),
            (vec![Call(7)], 0),
        ];
        let (graph, expected): (Vec<_>, Vec<_>) = cases.into_iter().unzip();
        let direct = |index| Summary { barriers: u8::from(index == 0), ..Summary::default() };
        let barriers: Vec<u8> = summarise(&graph, direct).iter().map(|s| s.barriers).collect();
        assert_eq!(barriers, expected);
    }
}
