//! Integer values as linear functions of a loop's locals, modulo 2^32 as addresses are.

use std::collections::BTreeMap;

use wasmparser::Operator;

#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Linear {
    /// The factor of each local's value at the start of the iteration. A factor of zero stays,
    /// because the local may still affect the upper half of an `i64`.
    factors: BTreeMap<u32, i32>,
    /// `None` if the term is unknown, but the same in all iterations.
    constant: Option<i32>,
}

impl Linear {
    pub(super) const INVARIANT: Self = Self { factors: BTreeMap::new(), constant: None };

    pub(super) fn local(local: u32) -> Self {
        Self { factors: [(local, 1)].into(), constant: Some(0) }
    }

    /// The result of an operator without side effects, if it is linear.
    pub(super) fn apply(operator: &Operator<'_>, operands: &[Self]) -> Option<Self> {
        use Operator as O;
        let constant = |value| Self { factors: BTreeMap::new(), constant: Some(value) };
        let last = operands.last().filter(|it| it.is_invariant()).and_then(|it| it.constant);
        Some(match (operator, operands, last) {
            (O::I32Const { value }, ..) => constant(*value),
            #[expect(clippy::cast_possible_truncation, reason = "values are modulo 2^32")]
            (O::I64Const { value }, ..) => constant(*value as i32),
            (O::I32WrapI64 | O::I64ExtendI32S | O::I64ExtendI32U | O::I64Extend32S, [a], _)
            | (O::I32And | O::I64And, [a, _], Some(-1)) => a.clone(),
            (O::I32Add | O::I64Add, [a, b], _) => a.clone().add(b, 1),
            (O::I32Sub | O::I64Sub, [a, b], _) => a.clone().add(b, -1),
            (O::I32Mul | O::I64Mul, [a, _], Some(factor)) => constant(0).add(a, factor),
            (O::I32Shl | O::I64Shl, [a, _], Some(bits @ 0..32)) => constant(0).add(a, 1 << bits),
            (_, [_, ..], _) if operands.iter().all(Self::is_invariant) => Self::INVARIANT,
            _ => return None,
        })
    }

    /// Returns `self + other * scale`.
    fn add(mut self, other: &Self, scale: i32) -> Self {
        let sum = |(a, b): (i32, i32)| a.wrapping_add(b.wrapping_mul(scale));
        for (local, added) in &other.factors {
            let factor = self.factors.entry(*local).or_default();
            *factor = sum((*factor, *added));
        }
        Self { constant: self.constant.zip(other.constant).map(sum), ..self }
    }

    pub(super) fn is_invariant(&self) -> bool {
        self.factors.is_empty()
    }

    pub(super) fn locals(&self) -> impl Iterator<Item = u32> {
        self.factors.keys().copied()
    }

    /// The constant `c`, if this value is `local + c`.
    pub(super) fn offset_from(&self, local: u32) -> Option<i32> {
        self.constant.filter(|_| self.factors.iter().eq([(&local, &1)]))
    }

    /// The change of this value per iteration, given that of each local.
    pub(super) fn stride(&self, step: impl Fn(u32) -> Option<i32>) -> Option<i32> {
        self.factors.iter().try_fold(0_i32, |sum, (local, factor)| {
            Some(sum.wrapping_add(step(*local)?.wrapping_mul(*factor)))
        })
    }
}
