//! The work that each instruction adds to the work count.

use wasmparser::Operator;

/// The work of entering a function.
pub const FUNCTION_ENTRY_WORK: u64 = 1;

/// Instructions that compile to no machine code.
const FREE: u64 = 0;
/// Instructions that take about one cycle, or overlap with their neighbours.
const SIMPLE: u64 = 1;
/// Division and square root, which have a long latency.
const SLOW: u64 = 4;
/// Indirect calls, which check a type, and bulk memory and table instructions.
const HEAVY: u64 = 8;
/// Throwing unwinds the stack to a handler. Unwinding one frame takes as long as about 1,000 simple
/// instructions (benchmark `kernels`, part `exceptions`).
const THROW: u64 = 1_000;

/// The work of executing `operator` once.
///
/// The weights are deliberately coarse: the count must be equal on all hosts and fair between
/// programs, and no finer table would fit two different CPUs. Constants and accesses to locals are
/// free because they compile to nothing, so a loop's work does not depend on how the compiler
/// shuffles locals.
#[must_use]
pub fn work_of(operator: &Operator<'_>) -> u64 {
    use Operator as O;
    match operator {
        O::Nop
        | O::Block { .. }
        | O::Loop { .. }
        | O::TryTable { .. }
        | O::Else
        | O::End
        | O::Drop
        | O::Unreachable
        | O::LocalGet { .. }
        | O::LocalSet { .. }
        | O::LocalTee { .. }
        | O::I32Const { .. }
        | O::I64Const { .. }
        | O::F32Const { .. }
        | O::F64Const { .. }
        | O::V128Const { .. }
        | O::RefNull { .. }
        | O::RefFunc { .. } => FREE,
        O::I32DivS
        | O::I32DivU
        | O::I32RemS
        | O::I32RemU
        | O::I64DivS
        | O::I64DivU
        | O::I64RemS
        | O::I64RemU
        | O::F32Div
        | O::F64Div
        | O::F32Sqrt
        | O::F64Sqrt
        | O::F32x4Div
        | O::F64x2Div
        | O::F32x4Sqrt
        | O::F64x2Sqrt => SLOW,
        O::CallIndirect { .. }
        | O::MemoryGrow { .. }
        | O::MemoryFill { .. }
        | O::MemoryCopy { .. }
        | O::MemoryInit { .. }
        | O::TableFill { .. }
        | O::TableCopy { .. }
        | O::TableInit { .. }
        | O::TableGrow { .. } => HEAVY,
        O::Throw { .. } | O::ThrowRef => THROW,
        _ => SIMPLE,
    }
}
