//! Reads the parts of a call graph: a function's direct calls with the control flow around them,
//! and the functions in an element segment.

use std::collections::BTreeMap;

use manyhands_wasm::info::ModuleInfo;
use wasmparser::{BinaryReaderError, Element, ElementItems, ElementKind, FunctionBody, Operator};

/// An instruction that affects the paths through a function.
#[derive(Debug, Clone, Copy)]
pub(crate) enum FlowOp {
    Block,
    Loop,
    End,
    /// May branch to the label at this depth.
    Branch(u32),
    /// Does not fall through to the next instruction.
    Stop,
    Call(u32),
    TailCall(u32),
}

/// Appends a function's control flow and calls to `ops`, up to the first decoding error.
pub(crate) fn read_flow(
    body: &FunctionBody<'_>,
    ops: &mut Vec<FlowOp>,
) -> Result<(), BinaryReaderError> {
    for operator in body.get_operators_reader()? {
        match operator? {
            Operator::Block { .. } | Operator::TryTable { .. } => ops.push(FlowOp::Block),
            Operator::If { .. } => ops.extend([FlowOp::Block, FlowOp::Branch(0)]),
            Operator::Loop { .. } => ops.push(FlowOp::Loop),
            Operator::End => ops.push(FlowOp::End),
            Operator::BrIf { relative_depth } => ops.push(FlowOp::Branch(relative_depth)),
            Operator::Br { relative_depth } => {
                ops.extend([FlowOp::Branch(relative_depth), FlowOp::Stop]);
            }
            Operator::BrTable { targets } => {
                ops.extend(targets.targets().flatten().map(FlowOp::Branch));
                ops.extend([FlowOp::Branch(targets.default()), FlowOp::Stop]);
            }
            Operator::Return | Operator::Unreachable => ops.push(FlowOp::Stop),
            Operator::Call { function_index } => ops.push(FlowOp::Call(function_index)),
            Operator::ReturnCall { function_index } => ops.push(FlowOp::TailCall(function_index)),
            _ => {}
        }
    }
    Ok(())
}

/// Returns a function's control flow and calls, ignoring everything after a decoding error.
pub(crate) fn read_flow_partial(body: &FunctionBody<'_>) -> Vec<FlowOp> {
    let mut ops = Vec::new();
    drop(read_flow(body, &mut ops));
    ops
}

/// Maps each C function pointer (a table index) to the index of its function.
pub(crate) fn function_table(
    info: &ModuleInfo<'_>,
) -> Result<BTreeMap<i32, u32>, BinaryReaderError> {
    let mut table = BTreeMap::new();
    for element in info.elements() {
        let element = element?;
        let ElementKind::Active { offset_expr, .. } = &element.kind else { continue };
        let first = match offset_expr.get_operators_reader().read()? {
            Operator::I32Const { value } => value,
            Operator::I64Const { value } => i32::try_from(value).unwrap_or(i32::MAX),
            _ => continue,
        };
        for (pointer, function) in (first..i32::MAX).zip(segment_functions(element)) {
            table.insert(pointer, function?);
        }
    }
    Ok(table)
}

/// The functions that an element segment lists by index.
pub(crate) fn segment_functions(
    element: Element<'_>,
) -> impl Iterator<Item = Result<u32, BinaryReaderError>> {
    match element.items {
        ElementItems::Functions(functions) => Some(functions),
        ElementItems::Expressions(..) => None,
    }
    .into_iter()
    .flatten()
}
