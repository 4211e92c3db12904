//! Replaces atomic instructions with plain loads and stores.
//!
//! The opcodes of atomic accesses form a regular grid: nine operations, each in seven widths.

use wasm_encoder::{Function, Instruction, MemArg, ValType};
use wasmparser::{BinaryReader, BinaryReaderError};

/// The first byte of every atomic instruction.
pub(super) const PREFIX: u8 = 0xfe;

/// The locals that [`lower`] needs: the address, then the operand, expected value and old value,
/// first as `i32` and then as `i64`.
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

/// For each width: whether the value is an `i64`, the bits accessed, and the plain load and store.
const WIDTHS: [(bool, u32, Access, Access); 7] = [
    (false, 32, Instruction::I32Load, Instruction::I32Store),
    (true, 64, Instruction::I64Load, Instruction::I64Store),
    (false, 8, Instruction::I32Load8U, Instruction::I32Store8),
    (false, 16, Instruction::I32Load16U, Instruction::I32Store16),
    (true, 8, Instruction::I64Load8U, Instruction::I64Store8),
    (true, 16, Instruction::I64Load16U, Instruction::I64Store16),
    (true, 32, Instruction::I64Load32U, Instruction::I64Store32),
];

/// Appends the non-atomic equivalent of an instruction. `encoded` starts after its [`PREFIX`], and
/// `scratch` is the index of the first [`SCRATCH`] local.
pub(super) fn lower(
    encoded: &[u8],
    scratch: u32,
    function: &mut Function,
) -> Result<(), BinaryReaderError> {
    let mut reader = BinaryReader::new(encoded, 0);
    let opcode = reader.read_var_u32()?;
    let index = opcode.wrapping_sub(FIRST_ACCESS) as usize;
    let operations = OPERATIONS;
    let Some(operation) = operations.get(index / WIDTHS.len()) else {
        let mut code = function.instructions();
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
    let (is_i64, bits, load, store) = WIDTHS[index % WIDTHS.len()];
    let (load, store) = (load(memory), store(memory));
    let [operand, expected, old] =
        [1, 2, 3].map(|slot| scratch.saturating_add(slot + 3 * u32::from(is_i64)));
    let (get, set) = (Instruction::LocalGet, Instruction::LocalSet);
    let update = |pop_operands: &[Instruction<'static>], new_value: &[Instruction<'static>]| {
        let read = [Instruction::LocalTee(scratch), get(scratch), load.clone(), set(old)];
        [pop_operands, &read, new_value, &[store.clone(), get(old)]].concat()
    };
    let instructions = match operation {
        Operation::Load => vec![load.clone()],
        Operation::Store => vec![store.clone()],
        Operation::Modify(modify) => {
            update(&[set(operand)], &[get(old), get(operand), modify[usize::from(is_i64)].clone()])
        }
        Operation::Exchange => update(&[set(operand)], &[get(operand)]),
        Operation::CompareExchange => {
            let values = [get(operand), get(old), get(old), get(expected)];
            let new_value =
                [&values[..], &compare_low_bits(bits, is_i64), &[Instruction::Select]].concat();
            update(&[set(operand), set(expected)], &new_value)
        }
    };
    for instruction in &instructions {
        function.instruction(instruction);
    }
    Ok(())
}

/// Compares a zero-extended value with the lowest `bits` of the value above it on the stack.
fn compare_low_bits(bits: u32, is_i64: bool) -> [Instruction<'static>; 3] {
    if is_i64 {
        let mask = (u64::MAX >> (64 - bits)).cast_signed();
        [Instruction::I64Const(mask), Instruction::I64And, Instruction::I64Eq]
    } else {
        let mask = (u32::MAX >> (32 - bits)).cast_signed();
        [Instruction::I32Const(mask), Instruction::I32And, Instruction::I32Eq]
    }
}
