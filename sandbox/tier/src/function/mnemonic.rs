//! Takes the names of numeric and memory instructions apart.
//!
//! The specification names them regularly. `i32x4.extmul_low_i16x8_s` has a type, the operation
//! `extmul_low`, a source type and a sign, so one translation serves all such instructions.

use wasmparser::Operator;

use crate::error::{INSTRUCTION, Result};
use crate::ir::{Builder, Type, Value};

#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Mnemonic {
    /// The type before the dot.
    pub(super) ty: Type,
    /// All words that are neither a type nor a sign, without their digits.
    pub(super) operation: String,
    /// The type of the operands or of the memory's contents, if the name has one.
    pub(super) source: Option<Type>,
    pub(super) is_signed: bool,
    /// The constant offset of a load or a store.
    pub(super) offset: Option<u32>,
    /// The immediate lanes: one, or the sixteen of a shuffle.
    pub(super) lanes: Vec<u32>,
}

impl Mnemonic {
    /// `None` unless the instruction's name starts with a numeric type.
    pub(super) fn of(operator: &Operator<'_>) -> Option<Self> {
        let (name, lanes) = name_and_lanes(operator);
        let mut words = name.split('_').skip(1);
        let ty = parse_type(words.next()?)?;
        let (mut operation, mut source, mut is_signed) = (Vec::new(), None, false);
        for word in words {
            match (word, word.find(|it: char| it.is_ascii_digit())) {
                ("s" | "u", _) => is_signed = word == "s",
                _ if let Some(ty) = parse_type(word) => source = Some(ty),
                // `load16x4` and `extend8` end with the size of their source.
                (_, Some(at)) if let Some(ty) = parse_type(&format!("i{}", &word[at..])) => {
                    operation.push(&word[..at]);
                    source = Some(ty);
                }
                _ => operation.push(word),
            }
        }
        let offset = match manyhands_wasm::operator::memarg(&mut operator.clone()) {
            Some(memarg) => Some(memarg.offset.try_into().ok()?),
            None => None,
        };
        Some(Self { ty, operation: operation.join("_"), source, is_signed, offset, lanes })
    }

    pub(super) fn lane(&self) -> Result<u32> {
        self.lanes.first().copied().ok_or(INSTRUCTION)
    }

    /// The first of two alternatives if the instruction is signed, and otherwise the second.
    pub(super) fn by_sign<T>(&self, signed: T, unsigned: T) -> T {
        if self.is_signed { signed } else { unsigned }
    }

    /// LLVM's instruction that widens an integer.
    pub(super) fn extension(&self) -> &'static str {
        self.by_sign("sext", "zext")
    }

    /// Converts integers to floats, or floats to integers with saturation.
    pub(super) fn convert(&self, code: &mut Builder, value: &Value, to: Type) -> Value {
        match to.is_float() {
            true => code.cast(self.by_sign("sitofp", "uitofp"), value, to),
            false => code.intrinsic(self.by_sign("fptosi.sat", "fptoui.sat"), to, &[value]),
        }
    }
}

/// Parses `i32`, `f64x2` or `v128`.
fn parse_type(word: &str) -> Option<Type> {
    let (kind, shape) = word.split_at_checked(1)?;
    let (bits, lanes) = shape.split_once('x').unwrap_or((shape, "1"));
    let (bits, lanes) = (bits.parse().ok()?, lanes.parse().ok()?);
    match kind {
        "i" => Some(Type::int(bits).with_lanes(lanes)),
        "f" => Some(Type::float(bits).with_lanes(lanes)),
        "v" => Some(Type::V128),
        _ => None,
    }
}

/// The name of the decoder's method, such as `visit_i32_add`, and the instruction's lanes.
fn name_and_lanes(operator: &Operator<'_>) -> (&'static str, Vec<u32>) {
    macro_rules! lanes {
        (lane $value:ident) => {
            vec![u32::from(*$value)]
        };
        (lanes $value:ident) => {
            $value.map(u32::from).to_vec()
        };
        ($other:ident $value:ident) => {{
            _ = $value;
            Vec::<u32>::new()
        }};
    }
    macro_rules! visit {
        ($(@$set:ident $op:ident $({ $($field:ident: $ty:ty),* })? => $name:ident $arity:tt)*) => {
            match operator {
                $(Operator::$op $({ $($field),* })? => {
                    let lanes: &[Vec<u32>] = &[$($(lanes!($field $field)),*)?];
                    (stringify!($name), lanes.concat())
                })*
                _ => ("", Vec::new()),
            }
        };
    }
    wasmparser::for_each_operator!(visit)
}

#[cfg(test)]
mod tests {
    use wasmparser::MemArg;

    use super::*;

    fn parts(operator: &Operator<'_>) -> String {
        let Mnemonic { ty, operation, source, is_signed, offset, lanes } =
            Mnemonic::of(operator).unwrap();
        let source = source.map(|it| it.to_string()).unwrap_or_default();
        format!("{ty}|{operation}|{source}|{is_signed}|{offset:?}|{lanes:?}")
    }

    #[test]
    fn names_are_split_into_types_operation_and_sign() {
        use Operator as O;
        let memarg = MemArg { align: 0, max_align: 0, offset: 7, memory: 0 };
        for (operator, expected) in [
            (O::I64ShrU, "i64|shr||false|None|[]"),
            (O::I32Extend8S, "i32|extend|i8|true|None|[]"),
            (O::I16x8Q15MulrSatS, "<8 x i16>|q15mulr_sat||true|None|[]"),
            (O::I32x4TruncSatF64x2SZero, "<4 x i32>|trunc_sat_zero|<2 x double>|true|None|[]"),
            (O::V128Load16x4U { memarg }, "<2 x i64>|load|<4 x i16>|false|Some(7)|[]"),
            (O::V128Store8Lane { memarg, lane: 9 }, "<2 x i64>|store_lane|i8|false|Some(7)|[9]"),
        ] {
            assert_eq!(parts(&operator), expected);
        }
        assert_eq!(Mnemonic::of(&O::If { blockty: wasmparser::BlockType::Empty }), None);
    }
}
