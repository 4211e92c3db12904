//! The lattice of the NaN analysis: which bits of a value may differ between machines.

use wasmparser::{Ieee32, Ieee64, V128};

/// The lane shape in which a value is read as floats. A scalar has one lane.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Lane {
    F32,
    F64,
    F32x4,
    F64x2,
}

/// Bit `i` is the sign of the canonical NaN that lane `i` represents. A scalar uses only bit 0.
pub(super) type Signs = u8;

/// An abstract value, ordered as `Unknown` < `Number`, `Mask`, `Dirty` < `Clean`. The analysis only
/// ever raises a taint. Raising `Dirty` to `Clean` requires code that canonicalises the value.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Taint {
    /// Not yet analysed.
    Unknown,
    /// The same bits on every machine, and no lane is a NaN. `Number(F32x4)` implies
    /// `Number(F64x2)`, because the upper half of a 64-bit NaN is a 32-bit NaN.
    Number(Lane),
    /// The same bits on every machine, and each lane is all ones or all zeros.
    Mask(Lane),
    /// The same bits on every machine, except in NaN lanes. Any NaN there represents the canonical
    /// NaN with the lane's sign in [`Signs`].
    Dirty(Lane, Signs),
    /// The same bits on every machine.
    Clean,
}

impl Taint {
    /// The least upper bound: the taint of a value that may be either of the two.
    pub(super) fn join(self, other: Self) -> Self {
        match (self, other) {
            (a, b) if a == b => a,
            (Self::Unknown, taint) | (taint, Self::Unknown) => taint,
            (Self::Number(_), Self::Number(_)) => Self::Number(Lane::F64x2),
            (Self::Mask(_), Self::Mask(_)) => Self::Mask(Lane::F32x4),
            (Self::Number(lane), Self::Dirty(dirty, signs))
            | (Self::Dirty(dirty, signs), Self::Number(lane))
                if lane.covers(dirty) =>
            {
                Self::Dirty(dirty, signs)
            }
            _ => Self::Clean,
        }
    }

    /// Whether a NaN in this value may have different bits on another machine.
    pub(super) fn is_dirty(self) -> bool {
        matches!(self, Self::Dirty(..))
    }

    /// Whether the value is dirty in a shape other than `lane`. Read as `lane`, parts of its NaNs
    /// may then look like machine-dependent numbers.
    pub(super) fn is_dirty_in_other_shape(self, lane: Lane) -> bool {
        matches!(self, Self::Dirty(dirty, _) if dirty != lane)
    }

    pub(super) fn from_f32(value: Ieee32) -> Self {
        if f32::from_bits(value.bits()).is_nan() { Self::Clean } else { Self::Number(Lane::F32) }
    }

    pub(super) fn from_f64(value: Ieee64) -> Self {
        if f64::from_bits(value.bits()).is_nan() { Self::Clean } else { Self::Number(Lane::F64) }
    }

    pub(super) fn from_v128(value: V128) -> Self {
        let is_mask = |lane| lanes(value, lane).all(|bits| bits == 0 || bits == lane.ones());
        let has_nan = |lane: Lane| lanes(value, lane).any(|bits| lane.is_nan(bits));
        if !has_nan(Lane::F32x4) {
            Self::Number(Lane::F32x4)
        } else if !has_nan(Lane::F64x2) {
            Self::Number(Lane::F64x2)
        } else if is_mask(Lane::F64x2) {
            Self::Mask(Lane::F64x2)
        } else if is_mask(Lane::F32x4) {
            Self::Mask(Lane::F32x4)
        } else {
            Self::Clean
        }
    }
}

impl Lane {
    /// The size of a lane in bytes.
    pub(super) fn bytes(self) -> usize {
        self.bits() as usize / 8
    }

    /// The size of a lane in bits.
    pub(super) fn bits(self) -> u32 {
        match self.scalar() {
            Self::F32 => 32,
            _ => 64,
        }
    }

    /// Number of lanes.
    pub(super) fn count(self) -> u8 {
        match self {
            Self::F32 | Self::F64 => 1,
            Self::F32x4 => 4,
            Self::F64x2 => 2,
        }
    }

    /// The shape of a single lane.
    pub(super) fn scalar(self) -> Self {
        match self {
            Self::F32 | Self::F32x4 => Self::F32,
            Self::F64 | Self::F64x2 => Self::F64,
        }
    }

    /// The [`Signs`] with every lane's bit set.
    pub(super) fn all_signs(self) -> Signs {
        (1 << self.count()) - 1
    }

    /// Whether a value without NaNs in shape `self` also has none in shape `other`.
    pub(super) fn covers(self, other: Self) -> bool {
        self == other || (self == Self::F32x4 && other == Self::F64x2)
    }

    /// The sign bit of a lane.
    pub(super) fn sign(self) -> u64 {
        1 << (self.bits() - 1)
    }

    /// A mask of all bits of a lane.
    pub(super) fn ones(self) -> u64 {
        u64::MAX >> (64 - self.bits())
    }

    /// The bits of the positive canonical NaN.
    pub(super) fn nan(self) -> u64 {
        match self.scalar() {
            Self::F32 => 0x7fc0_0000,
            _ => 0x7ff8_0000_0000_0000,
        }
    }

    fn is_nan(self, bits: u64) -> bool {
        let infinity = match self.scalar() {
            Self::F32 => 0x7f80_0000,
            _ => 0x7ff0_0000_0000_0000,
        };
        bits & !self.sign() > infinity
    }
}

/// The bits of each lane of a vector, zero-extended.
pub(super) fn lanes(value: V128, lane: Lane) -> impl Iterator<Item = u64> {
    let bits = value.i128().cast_unsigned();
    (0..lane.count()).map(move |i| {
        let shifted = bits >> (u32::from(i) * lane.bits());
        let [low @ .., _, _, _, _, _, _, _, _] = shifted.to_le_bytes();
        u64::from_le_bytes(low) & lane.ones()
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    const ALL: [Taint; 9] = [
        Taint::Unknown,
        Taint::Number(Lane::F32x4),
        Taint::Number(Lane::F64x2),
        Taint::Mask(Lane::F32x4),
        Taint::Mask(Lane::F64x2),
        Taint::Dirty(Lane::F32x4, 0),
        Taint::Dirty(Lane::F32x4, 5),
        Taint::Dirty(Lane::F64x2, 1),
        Taint::Clean,
    ];

    /// Joins must be independent of their order, so that the solver's result is too.
    #[test]
    fn join_is_idempotent_commutative_and_associative() {
        for a in ALL {
            assert_eq!(a.join(a), a);
            for b in ALL {
                assert_eq!(a.join(b), b.join(a));
                for c in ALL {
                    assert_eq!(a.join(b).join(c), a.join(b.join(c)), "{a:?} {b:?} {c:?}");
                }
            }
        }
    }
}
