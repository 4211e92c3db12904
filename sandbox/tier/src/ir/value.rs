//! LLVM's types and values.

use std::fmt::{self, Display, Formatter};

use wasmparser::{RefType, ValType};

use crate::error::{Result, Unsupported};

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Type {
    /// A scalar if it has one lane, and otherwise a vector.
    Number {
        is_float: bool,
        bits: u32,
        lanes: u32,
    },
    Pointer,
    /// An `exnref`: the words of the exception itself, since its identity is not observable.
    Exception,
}

impl Type {
    pub(crate) const BOOL: Self = Self::int(1);
    pub(crate) const I32: Self = Self::int(32);
    pub(crate) const I64: Self = Self::int(64);
    pub(crate) const F32: Self = Self::float(32);
    pub(crate) const F64: Self = Self::float(64);
    /// Each instruction casts its vectors from and to this type.
    pub(crate) const V128: Self = Self::I64.with_lanes(2);

    pub(crate) const fn int(bits: u32) -> Self {
        Self::Number { is_float: false, bits, lanes: 1 }
    }

    pub(crate) const fn float(bits: u32) -> Self {
        Self::Number { is_float: true, bits, lanes: 1 }
    }

    pub(crate) fn of(ty: ValType) -> Result<Self> {
        Ok(match ty {
            ValType::I32 => Self::I32,
            ValType::I64 => Self::I64,
            ValType::F32 => Self::F32,
            ValType::F64 => Self::F64,
            ValType::V128 => Self::V128,
            ValType::Ref(RefType::EXNREF) => Self::Exception,
            ValType::Ref(_) => return Err(Unsupported::Feature("references to functions")),
        })
    }

    pub(crate) fn all_of(types: &[ValType]) -> Result<Vec<Self>> {
        types.iter().copied().map(Self::of).collect()
    }

    pub(crate) const fn is_float(self) -> bool {
        matches!(self, Self::Number { is_float: true, .. })
    }

    /// The size of one lane.
    pub(crate) const fn bits(self) -> u32 {
        if let Self::Number { bits, .. } = self { bits } else { 0 }
    }

    pub(crate) const fn lanes(self) -> u32 {
        if let Self::Number { lanes, .. } = self { lanes } else { 1 }
    }

    pub(crate) const fn with_lanes(self, lanes: u32) -> Self {
        Self::Number { is_float: self.is_float(), bits: self.bits(), lanes }
    }

    /// The same number of lanes, as integers of this size.
    pub(crate) const fn as_int(self, bits: u32) -> Self {
        Self::int(bits).with_lanes(self.lanes())
    }

    pub(crate) const fn lane(self) -> Self {
        self.with_lanes(1)
    }

    /// An integer constant, in each lane.
    pub(crate) fn constant(self, number: impl Display) -> Value {
        match self.lanes() {
            1 => self.named(number),
            _ => self.named(format!("splat ({} {number})", self.lane())),
        }
    }

    /// A scalar float with exactly these bits.
    pub(crate) fn with_bits(self, bits: u64) -> Value {
        self.named(format!("bitcast (i{} {bits} to {self})", self.bits()))
    }

    pub(crate) fn zero(self) -> Value {
        self.named("zeroinitializer")
    }

    pub(crate) fn named(self, name: impl Display) -> Value {
        Value { ty: self, name: name.to_string() }
    }
}

impl Display for Type {
    fn fmt(&self, f: &mut Formatter<'_>) -> fmt::Result {
        match *self {
            Self::Number { lanes: lanes @ 2.., .. } => write!(f, "<{lanes} x {}>", self.lane()),
            Self::Number { is_float: false, bits, .. } => write!(f, "i{bits}"),
            Self::Number { bits: 32, .. } => f.write_str("float"),
            Self::Number { .. } => f.write_str("double"),
            Self::Pointer => f.write_str("ptr"),
            Self::Exception => f.write_str("%exception"),
        }
    }
}

/// A register or a constant. It is displayed with its type, as most operands are.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Value {
    pub(crate) ty: Type,
    pub(crate) name: String,
}

impl Display for Value {
    fn fmt(&self, f: &mut Formatter<'_>) -> fmt::Result {
        write!(f, "{} {}", self.ty, self.name)
    }
}

/// The items, separated by commas.
pub(crate) fn list(items: impl IntoIterator<Item = impl Display>) -> String {
    items.into_iter().map(|item| item.to_string()).collect::<Vec<_>>().join(", ")
}
