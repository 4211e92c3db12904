//! The call graph of a module: each function's direct calls with the control flow around them, and
//! the functions in its table.

use wasmparser::{BinaryReaderError, Element, ElementItems, FunctionBody, Operator};

/// An instruction that matters for the paths through a function.
#[derive(Debug, Clone, Copy)]
pub(crate) enum Step {
    Block,
    Loop,
    End,
    /// May branch to the label at this depth.
    Branch(u32),
    /// Does not go on to the next instruction.
    Stop,
    Call(u32),
    TailCall(u32),
}

/// Appends the steps of a function. After an error, `steps` holds those before it.
pub(crate) fn read_steps(
    body: &FunctionBody<'_>,
    steps: &mut Vec<Step>,
) -> Result<(), BinaryReaderError> {
    for operator in body.get_operators_reader()? {
        match operator? {
            Operator::Block { .. } | Operator::TryTable { .. } => steps.push(Step::Block),
            Operator::If { .. } => steps.extend([Step::Block, Step::Branch(0)]),
            Operator::Loop { .. } => steps.push(Step::Loop),
            Operator::End => steps.push(Step::End),
            Operator::BrIf { relative_depth } => steps.push(Step::Branch(relative_depth)),
            Operator::Br { relative_depth } => {
                steps.extend([Step::Branch(relative_depth), Step::Stop]);
            }
            Operator::BrTable { targets } => {
                steps.extend(targets.targets().flatten().map(Step::Branch));
                steps.extend([Step::Branch(targets.default()), Step::Stop]);
            }
            Operator::Return | Operator::Unreachable => steps.push(Step::Stop),
            Operator::Call { function_index } => steps.push(Step::Call(function_index)),
            Operator::ReturnCall { function_index } => steps.push(Step::TailCall(function_index)),
            _ => {}
        }
    }
    Ok(())
}

/// The steps of a function, as far as it can be decoded.
pub(crate) fn readable_steps(body: &FunctionBody<'_>) -> Vec<Step> {
    let mut steps = Vec::new();
    drop(read_steps(body, &mut steps));
    steps
}

/// The functions that an element segment lists by index.
pub(crate) fn functions_in(
    element: Element<'_>,
) -> impl Iterator<Item = Result<u32, BinaryReaderError>> {
    match element.items {
        ElementItems::Functions(functions) => Some(functions),
        ElementItems::Expressions(..) => None,
    }
    .into_iter()
    .flatten()
}
