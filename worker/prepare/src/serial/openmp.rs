//! Finds the OpenMP regions that must run on one thread, whatever the program asks for.
//!
//! The runtime in `tasks/posix` can take a team of several threads through only one barrier. It
//! has to know of further ones before it starts the team, so they are counted in the call graph.

use wasm_encoder::Function;
use wasmparser::BinaryReaderError;

use super::pointers;
use crate::call_graph::{self, Step};
use crate::shape::Shape;

/// Any number of barriers above one.
const SEVERAL: u8 = 2;

/// What a function does, with all that it calls directly.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
struct Summary {
    barriers: u8,
    asks_number: bool,
    asks_size: bool,
}

impl Summary {
    /// A region that asks for the thread's number but not for the team's size may have divided its
    /// work by a constant. It keeps its team, and fails if it does reach a second barrier.
    const fn is_serial(self) -> bool {
        self.barriers == SEVERAL && (self.asks_size || !self.asks_number)
    }
}

/// An enclosing block or loop, with the most barriers on any path; `None` if there is no path.
enum Label {
    Block { at_end: Option<u8> },
    Loop { at_start: Option<u8> },
}

/// The index of `manyhands_omp_is_serial`, which takes a region and says whether it gets one
/// thread, and its body for this program. `None` without the OpenMP runtime.
///
/// `functions` begins with pointers to `__kmpc_barrier`, `omp_get_thread_num`, `omp_get_num_threads`
/// and `manyhands_omp_is_serial`.
pub(super) fn is_serial(
    shape: &Shape<'_>,
    functions: &[u8],
) -> Result<Option<(u32, Function)>, BinaryReaderError> {
    let Some(named) = functions.as_chunks().0.first_chunk::<4>() else { return Ok(None) };
    let table = pointers(shape)?;
    let mut graph = vec![Vec::new(); shape.functions.len()];
    for (steps, body) in graph.iter_mut().skip(shape.functions_imported() as usize).zip(&shape.code)
    {
        call_graph::read_steps(body, steps)?;
    }
    let [barrier, thread_number, team_size, replaced] = named.map(|pointer| {
        table.iter().find(|(it, _)| *it == i32::from_le_bytes(pointer)).map(|(_, index)| *index)
    });
    let summaries = summarise(&graph, |index| {
        let is = |function: Option<u32>| function.is_some_and(|it| it as usize == index);
        let barriers = is(barrier).into();
        Summary { barriers, asks_number: is(thread_number), asks_size: is(team_size) }
    });
    let mut body = Function::new([]);
    let mut code = body.instructions();
    code.i32_const(0);
    for (pointer, function) in table {
        if summaries.get(function as usize).is_some_and(|it| it.is_serial()) {
            code.local_get(0).i32_const(pointer).i32_eq().i32_or();
        }
    }
    code.end();
    Ok(replaced.map(|index| (index, body)))
}

/// Propagates what each function does itself to its callers, until nothing changes.
fn summarise(graph: &[Vec<Step>], own: impl Fn(usize) -> Summary) -> Vec<Summary> {
    let mut summaries: Vec<Summary> = (0..graph.len()).map(own).collect();
    let mut is_changed = true;
    while std::mem::take(&mut is_changed) {
        for (index, steps) in graph.iter().enumerate() {
            let summary = walk(steps, summaries[index], &summaries);
            is_changed |= std::mem::replace(&mut summaries[index], summary) != summary;
        }
    }
    summaries
}

/// Adds what a function's callees are known to do to its `summary`. The optimiser copies calls into
/// several branches, so barriers are counted along paths.
fn walk(steps: &[Step], mut summary: Summary, callees: &[Summary]) -> Summary {
    let (mut labels, mut passed) = (Vec::new(), Some(0));
    for step in steps {
        match *step {
            Step::Block => labels.push(Label::Block { at_end: None }),
            Step::Loop => labels.push(Label::Loop { at_start: passed }),
            Step::End => {
                if let Some(Label::Block { at_end }) = labels.pop() {
                    passed = passed.max(at_end);
                }
            }
            Step::Branch(depth) => match labels.iter_mut().nth_back(depth as usize) {
                Some(Label::Block { at_end }) => *at_end = passed.max(*at_end),
                Some(Label::Loop { at_start }) if passed > *at_start => summary.barriers = SEVERAL,
                Some(Label::Loop { .. }) | None => {}
            },
            Step::Stop => passed = None,
            Step::TailCall(_) => {}
            Step::Call(index) => {
                let callee = callees.get(index as usize).copied().unwrap_or_default();
                passed = passed.map(|it| (it + callee.barriers).min(SEVERAL));
                summary.barriers = summary.barriers.max(passed.unwrap_or(0));
                summary.asks_number |= callee.asks_number;
                summary.asks_size |= callee.asks_size;
            }
        }
    }
    summary
}

#[cfg(test)]
mod tests {
    use super::Step::{Block, Branch, Call, End, Loop, Stop};
    use super::*;

    #[test]
    fn barriers_are_counted_along_paths() {
        const BARRIER: Step = Call(0);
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
        let own = |index| Summary { barriers: u8::from(index == 0), ..Summary::default() };
        let barriers: Vec<u8> = summarise(&graph, own).iter().map(|it| it.barriers).collect();
        assert_eq!(barriers, expected);
    }
}
