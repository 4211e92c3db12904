//! Plain instructions for atomic ones.
//!
//! The threads proposal numbers its accesses regularly: nine operations, each in seven widths.

use wasm_encoder::{Function, Instruction, MemArg, ValType};
use wasmparser::{BinaryReader, BinaryReaderError};

/// The first byte of every atomic instruction.
pub(super) const PREFIX: u8 = 0xfe;

/// Locals that a function needs for [`lower`]: the address, then operand, expected value and old
/// value in both types.
pub(super) const SCRATCH: [(u32, ValType); 2] = [(4, ValType::I32), (3, ValType::I64)];

const NOTIFY: u32 = 0x00;
const FENCE: u32 = 0x03;
const FIRST_ACCESS: u32 = 0x10;

enum Operation {
    Load,
    Store,
    /// Read, modify and write, with the instructions for `i32` and `i64`.
    Modify([Instruction<'static>; 2]),
    Exchange,
    CompareExchange,
}

const OPERATIONS: [Operation; 9] = [
    Operation::Load,
    Operation::Store,
    Operation::Modify([Instruction::I32Add, Instruction::I64Add]),
    Operation::Modify([Instruction::I32Sub, Instruction::I64Sub]),
    Operation::Modify([Instruction::I32And, Instruction::I64And]),
    Operation::Modify([Instruction::I32Or, Instruction::I64Or]),
    Operation::Modify([Instruction::I32Xor, Instruction::I64Xor]),
    Operation::Exchange,
    Operation::CompareExchange,
];

type Access = fn(MemArg) -> Instruction<'static>;

/// Whether the value is an `i64`, the bits in memory, and the plain load and store.
const WIDTHS: [(bool, u32, Access, Access); 7] = [
    (false, 32, Instruction::I32Load, Instruction::I32Store),
    (true, 64, Instruction::I64Load, Instruction::I64Store),
    (false, 8, Instruction::I32Load8U, Instruction::I32Store8),
    (false, 16, Instruction::I32Load16U, Instruction::I32Store16),
    (true, 8, Instruction::I64Load8U, Instruction::I64Store8),
    (true, 16, Instruction::I64Load16U, Instruction::I64Store16),
    (true, 32, Instruction::I64Load32U, Instruction::I64Store32),
];

/// Appends the equivalent of the instruction whose bytes after [`PREFIX`] begin `encoded`.
/// `scratch` is the index of the first local of [`SCRATCH`].
pub(super) fn lower(
    encoded: &[u8],
    scratch: u32,
    into: &mut Function,
) -> Result<(), BinaryReaderError> {
    let mut reader = BinaryReader::new(encoded, 0);
    let opcode = reader.read_var_u32()?;
    let index = opcode.wrapping_sub(FIRST_ACCESS) as usize;
    let operations = OPERATIONS;
    let Some(operation) = operations.get(index / WIDTHS.len()) else {
        let mut code = into.instructions();
        match opcode {
            FENCE => code.nop(),
            NOTIFY => code.drop().drop().i32_const(0),
            // Waiting on an unshared memory traps.
            _ => code.unreachable(),
        };
        return Ok(());
    };
    let (align, offset) = (reader.read_var_u32()?, reader.read_var_u64()?);
    let memory = MemArg { offset, align, memory_index: 0 };
    let (is_wide, bits, load, store) = WIDTHS[index % WIDTHS.len()];
    let (load, store) = (load(memory), store(memory));
    let [operand, expected, old] =
        [1, 2, 3].map(|at| scratch.saturating_add(at + 3 * u32::from(is_wide)));
    let (get, set) = (Instruction::LocalGet, Instruction::LocalSet);
    let update = |take: &[Instruction<'static>], new: &[Instruction<'static>]| {
        let read = [Instruction::LocalTee(scratch), get(scratch), load.clone(), set(old)];
        [take, &read, new, &[store.clone(), get(old)]].concat()
    };
    let instructions = match operation {
        Operation::Load => vec![load.clone()],
        Operation::Store => vec![store.clone()],
        Operation::Modify(modify) => {
            update(&[set(operand)], &[get(old), get(operand), modify[usize::from(is_wide)].clone()])
        }
        Operation::Exchange => update(&[set(operand)], &[get(operand)]),
        Operation::CompareExchange => {
            let values = [get(operand), get(old), get(old), get(expected)];
            let new = [&values[..], &equal_in(bits, is_wide), &[Instruction::Select]].concat();
            update(&[set(operand), set(expected)], &new)
        }
    };
    for instruction in &instructions {
        into.instruction(instruction);
    }
    Ok(())
}

/// Compares a zero-extended value with the lowest `bits` of the value above it on the stack.
fn equal_in(bits: u32, is_wide: bool) -> [Instruction<'static>; 3] {
    if is_wide {
        let mask = (u64::MAX >> (64 - bits)).cast_signed();
        [Instruction::I64Const(mask), Instruction::I64And, Instruction::I64Eq]
    } else {
        let mask = (u32::MAX >> (32 - bits)).cast_signed();
        [Instruction::I32Const(mask), Instruction::I32And, Instruction::I32Eq]
    }
}
