//! Finds the OpenMP regions that must run on one thread, whatever the program asks for.
//!
//! The runtime in `tasks/posix` can take a team of several threads through only one barrier. It
//! has to know of further ones before it starts the team, so they are counted in the call graph.

use wasm_encoder::Function;
use wasmparser::{
    BinaryReaderError, ElementItems, ElementKind, ExternalKind, FunctionBody, Operator, Parser,
    Payload,
};

use super::constant;
use crate::shape::Shape;

pub(super) const BARRIER: &str = "__kmpc_barrier";
pub(super) const THREAD_NUMBER: &str = "omp_get_thread_num";
pub(super) const TEAM_SIZE: &str = "omp_get_num_threads";

/// The runtime's function that takes a region and says whether it gets one thread.
pub(super) const IS_SERIAL: &str = "manyhands_omp_is_serial";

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

struct Call {
    callee: usize,
    is_in_loop: bool,
}

/// The index of [`IS_SERIAL`] and its body for this program; `None` without the OpenMP runtime.
pub(super) fn is_serial(
    wasm: &[u8],
    shape: &Shape<'_>,
) -> Result<Option<(u32, Function)>, BinaryReaderError> {
    let function = |name| shape.export(name, ExternalKind::Func);
    let Some(index) = function(IS_SERIAL) else { return Ok(None) };
    let mut graph: Vec<Vec<Call>> = (0..shape.functions_imported()).map(|_| Vec::new()).collect();
    let mut table = Vec::new();
    for payload in Parser::new(0).parse_all(wasm) {
        match payload? {
            Payload::CodeSectionEntry(body) => graph.push(calls(&body)?),
            Payload::ElementSection(section) => table = pointers(section)?,
            _ => {}
        }
    }
    let summaries = summarise(&graph, |index| {
        let is = |name| function(name).is_some_and(|it| it as usize == index);
        let barriers = is(BARRIER).into();
        Summary { barriers, asks_number: is(THREAD_NUMBER), asks_size: is(TEAM_SIZE) }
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
    Ok(Some((index, body)))
}

/// Each function pointer of the program, with the index of its function.
fn pointers(
    section: wasmparser::ElementSectionReader<'_>,
) -> Result<Vec<(i32, u32)>, BinaryReaderError> {
    let mut pointers = Vec::new();
    for element in section {
        let element = element?;
        if let ElementKind::Active { offset_expr, .. } = &element.kind
            && let ElementItems::Functions(functions) = element.items
            && let Some(first) = constant(offset_expr)?
        {
            let functions = functions.into_iter().collect::<Result<Vec<_>, _>>()?;
            pointers.extend((first..=i32::MAX).zip(functions));
        }
    }
    Ok(pointers)
}

fn calls(body: &FunctionBody<'_>) -> Result<Vec<Call>, BinaryReaderError> {
    let (mut calls, mut blocks, mut loops) = (Vec::new(), Vec::new(), 0_usize);
    for operator in body.get_operators_reader()? {
        match operator? {
            Operator::Block { .. } | Operator::If { .. } | Operator::TryTable { .. } => {
                blocks.push(false);
            }
            Operator::Loop { .. } => {
                blocks.push(true);
                loops += 1;
            }
            Operator::End => loops -= usize::from(blocks.pop() == Some(true)),
            Operator::Call { function_index } => {
                calls.push(Call { callee: function_index as usize, is_in_loop: loops > 0 });
            }
            _ => {}
        }
    }
    Ok(calls)
}

/// Propagates what each function does itself to its callers, until nothing changes.
fn summarise(graph: &[Vec<Call>], own: impl Fn(usize) -> Summary) -> Vec<Summary> {
    let own: Vec<Summary> = (0..graph.len()).map(own).collect();
    let mut summaries = own.clone();
    let mut is_changed = true;
    while std::mem::take(&mut is_changed) {
        for (index, calls) in graph.iter().enumerate() {
            let summary = calls.iter().fold(own[index], |sum, call| {
                let callee = summaries.get(call.callee).copied().unwrap_or_default();
                let barriers = callee.barriers * if call.is_in_loop { SEVERAL } else { 1 };
                Summary {
                    barriers: (sum.barriers + barriers).min(SEVERAL),
                    asks_number: sum.asks_number || callee.asks_number,
                    asks_size: sum.asks_size || callee.asks_size,
                }
            });
            is_changed |= std::mem::replace(&mut summaries[index], summary) != summary;
        }
    }
    summaries
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn barriers_add_up_through_calls_loops_and_recursion() {
        let call = |callee, is_in_loop| Call { callee, is_in_loop };
        let graph = [
            vec![call(1, false), call(1, false)],
            vec![call(5, false), call(4, true)],
            vec![call(5, true)],
            vec![call(5, false), call(3, false)],
            vec![call(4, true)],
            vec![],
        ];
        let own = |index| Summary { barriers: u8::from(index == 5), ..Summary::default() };
        let barriers: Vec<u8> = summarise(&graph, own).iter().map(|it| it.barriers).collect();
        assert_eq!(barriers, [SEVERAL, 1, SEVERAL, SEVERAL, 0, 1]);
    }
}
