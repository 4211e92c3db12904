//! Emits and recognises *fix-ups*: the instruction sequences that canonicalise a value's NaNs.
//!
//! ```text
//! local.tee s            ;; the value
//! f64.const nan          ;; its replacement if it is a NaN
//! local.get s
//! local.get s
//! f64.ge                 ;; false if it is a NaN
//! select
//! local.tee s            ;; keeps `s` canonical, in case other code reads it
//! ```
//!
//! Vectors use `f64x2.eq` and `v128.bitselect` instead. Scalars use `f64.ge` rather than `f64.eq`,
//! because it needs one branch on x86-64 where equality needs two.

use wasm_encoder::{BlockType, Encode, Ieee32, Ieee64, Instruction, InstructionSink};
use wasmparser::{BinaryReaderError, OperatorsReader, ValType};

use super::taint::{Lane, Signs};

/// The lane shape of the value to canonicalise, and the sign of each lane's canonical NaN.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct Fixup {
    pub(super) lane: Lane,
    pub(super) signs: Signs,
}

impl Fixup {
    /// The type of the value.
    pub(super) fn value_type(self) -> ValType {
        match self.lane {
            Lane::F32 => ValType::F32,
            Lane::F64 => ValType::F64,
            Lane::F32x4 | Lane::F64x2 => ValType::V128,
        }
    }

    /// Writes the instructions, with `scratch` as the local.
    pub(super) fn write(self, scratch: u32, sink: &mut Vec<u8>) {
        Instruction::LocalTee(scratch).encode(sink);
        self.write_tail(scratch, sink);
    }

    fn write_tail(self, scratch: u32, sink: &mut Vec<u8>) {
        self.constant().encode(sink);
        Instruction::LocalGet(scratch).encode(sink);
        Instruction::LocalGet(scratch).encode(sink);
        let (is_number, select) = match self.lane {
            Lane::F32 => (Instruction::F32Ge, Instruction::Select),
            Lane::F64 => (Instruction::F64Ge, Instruction::Select),
            Lane::F32x4 => (Instruction::F32x4Eq, Instruction::V128Bitselect),
            Lane::F64x2 => (Instruction::F64x2Eq, Instruction::V128Bitselect),
        };
        is_number.encode(sink);
        select.encode(sink);
        Instruction::LocalTee(scratch).encode(sink);
    }

    /// The constant that replaces NaN lanes.
    fn constant(self) -> Instruction<'static> {
        let nan = |i: u8| {
            let sign = if self.signs >> i & 1 == 1 { self.lane.sign() } else { 0 };
            self.lane.nan() | sign
        };
        match self.lane {
            Lane::F32 => Instruction::F32Const(Ieee32::new(low_half(nan(0)))),
            Lane::F64 => Instruction::F64Const(Ieee64::new(nan(0))),
            Lane::F32x4 | Lane::F64x2 => {
                let lanes = (0..self.lane.count()).rev();
                let add = |sum: u128, i| sum << self.lane.bits() | u128::from(nan(i));
                Instruction::V128Const(lanes.fold(0, add).cast_signed())
            }
        }
    }
}

fn low_half(bits: u64) -> u32 {
    let [a, b, c, d, ..] = bits.to_le_bytes();
    u32::from_le_bytes([a, b, c, d])
}

/// The number of instructions after the first `local.tee`.
const TAIL_INSTRUCTIONS: usize = 6;

/// Called after a `local.tee` of `scratch`, which has type `ty`. If the rest of a fix-up follows,
/// consumes and returns it. `wasm` must end where the current function ends.
pub(super) fn skip(
    wasm: &[u8],
    operators: &mut OperatorsReader<'_>,
    scratch: u32,
    ty: Option<ValType>,
) -> Result<Option<Fixup>, BinaryReaderError> {
    let rest = wasm.get(operators.original_position()..).unwrap_or_default();
    let Some(fixup) = ty.and_then(|ty| recognise(rest, scratch, ty)) else { return Ok(None) };
    for _ in 0..TAIL_INSTRUCTIONS {
        operators.read()?;
    }
    Ok(Some(fixup))
}

/// If `rest`, which follows a `local.tee` of `scratch`, completes a scalar fix-up, writes an
/// equivalent one that branches. Returns the number of instructions that it replaces.
pub(crate) fn to_branch(rest: &[u8], scratch: u32, out: &mut Vec<u8>) -> Option<usize> {
    let scalars = [(ValType::F64, Instruction::F64Ge), (ValType::F32, Instruction::F32Ge)];
    let (fixup, is_number) =
        scalars.into_iter().find_map(|(ty, test)| Some((recognise(rest, scratch, ty)?, test)))?;
    InstructionSink::new(out).local_tee(scratch).local_get(scratch);
    is_number.encode(out);
    InstructionSink::new(out).if_(BlockType::Empty).else_();
    fixup.constant().encode(out);
    InstructionSink::new(out).local_set(scratch).end().local_get(scratch);
    Some(1 + TAIL_INSTRUCTIONS)
}

fn recognise(bytes: &[u8], scratch: u32, ty: ValType) -> Option<Fixup> {
    let starts_with_constant = matches!(bytes, [0x43 | 0x44, ..] | [0xfd, 0x0c, ..]);
    let candidates: &[Lane] = match ty {
        ValType::F32 if starts_with_constant => &[Lane::F32],
        ValType::F64 if starts_with_constant => &[Lane::F64],
        ValType::V128 if starts_with_constant => &[Lane::F32x4, Lane::F64x2],
        _ => &[],
    };
    let mut expected = Vec::new();
    for &lane in candidates {
        for signs in 0..=lane.all_signs() {
            let fixup = Fixup { lane, signs };
            expected.clear();
            fixup.write_tail(scratch, &mut expected);
            if bytes.starts_with(&expected) {
                return Some(fixup);
            }
        }
    }
    None
}
