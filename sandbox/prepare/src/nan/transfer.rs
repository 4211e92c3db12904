//! The transfer functions of the NaN analysis: a value's taint from its inputs' taints, and the
//! inputs that need a *fix-up* (code that canonicalises their NaNs).
//!
//! All functions are monotone: when an input's taint rises, the result and the demands can only
//! rise. This makes the solver terminate, with a result that is independent of the order.

use super::graph::{BitOp, Need, SignMap, Source};
use super::taint::{Lane, Signs, Taint, lanes};

/// A value's taint, and for each input whether it is *demanded*: it needs a fix-up if it is dirty.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct Transfer {
    pub(super) taint: Taint,
    pub(super) demands: [bool; 3],
}

/// A result with `taint` that demands no input.
fn forward(taint: Taint) -> Transfer {
    Transfer { taint, demands: [false; 3] }
}

/// A clean result that demands all inputs.
const OBSERVES_BITS: Transfer = Transfer { taint: Taint::Clean, demands: [true; 3] };

/// The result for a choice between two inputs whose joined taint is `taint`.
fn merged(taint: Taint) -> Transfer {
    if taint == Taint::Clean { OBSERVES_BITS } else { forward(taint) }
}

/// What `source` needs of each input, if its users have `need`.
pub(super) fn needs(source: &Source, need: Need) -> [Need; 3] {
    let Need::Numbers(lane) = need else { return [need; 3] };
    match source {
        Source::Copy(_) | Source::Phi { .. } | Source::Either { compared: None, .. } => [need; 3],
        Source::Either { compared: Some(compared), .. } if *compared == lane => [need; 3],
        Source::Signs { f32, f64, .. } if for_lane(*f32, *f64, lane).is_some() => [need; 3],
        Source::Splat { lane: shape, .. } if *shape == lane => [Need::Nothing; 3],
        Source::Replace { lane: shape, .. } if *shape == lane => {
            [need, Need::Nothing, Need::Nothing]
        }
        Source::Shuffle { picks, .. } if lane_sources(picks, lane).is_some() => [need; 3],
        _ => [Need::Bits; 3],
    }
}

/// Computes the result of `source` from its users' `need` and the taints of its inputs.
pub(super) fn apply(source: &Source, need: Need, inputs: [Taint; 3]) -> Transfer {
    if let Need::Numbers(lane) = need
        && needs(source, need)[0] != Need::Bits
    {
        let demands = inputs.map(|taint| taint.is_dirty_in_other_shape(lane));
        return Transfer { taint: Taint::Dirty(lane, 0), demands };
    }
    let [x, y, z] = inputs;
    match *source {
        Source::Fixed(taint) => forward(taint),
        Source::Constant(value) => forward(Taint::from_v128(value)),
        Source::Copy(_) | Source::Phi { .. } => forward(x),
        Source::Either { compared, .. } => either(x, y, compared),
        Source::Signs { f32, f64, .. } => signs(x, f32, f64),
        Source::Blend { .. } => blend(x, y, z),
        Source::Bits { op, .. } => bits(x, y, op),
        Source::Not(_) => match x {
            Taint::Unknown | Taint::Mask(_) => forward(x),
            _ => OBSERVES_BITS,
        },
        Source::Extract { lane, index, .. } => extract(x, lane, index),
        Source::Splat { lane, .. } => match x {
            Taint::Dirty(_, signs) => forward(Taint::Dirty(lane, signs * lane.all_signs())),
            Taint::Number(_) => forward(Taint::Number(lane)),
            _ => forward(x),
        },
        Source::Replace { lane, index, .. } => replace(x, y, lane, index),
        Source::Shuffle { picks, .. } => shuffle(x, y, &picks),
    }
}

fn for_lane(f32: Option<SignMap>, f64: Option<SignMap>, lane: Lane) -> Option<SignMap> {
    match lane.scalar() {
        Lane::F32 => f32,
        _ => f64,
    }
}

fn either(a: Taint, b: Taint, compared: Option<Lane>) -> Transfer {
    let is_misread = |t: Taint| compared.is_some_and(|lane| t.is_dirty_in_other_shape(lane));
    if is_misread(a) || is_misread(b) { OBSERVES_BITS } else { merged(a.join(b)) }
}

fn signs(x: Taint, f32: Option<SignMap>, f64: Option<SignMap>) -> Transfer {
    match x {
        Taint::Unknown => forward(x),
        Taint::Dirty(lane, signs) => match for_lane(f32, f64, lane) {
            Some(map) => forward(Taint::Dirty(lane, signs & map.keep ^ map.flip)),
            None => OBSERVES_BITS,
        },
        Taint::Number(lane) if for_lane(f32, f64, lane).is_some() => forward(x),
        Taint::Number(Lane::F32x4) if f64.is_some() => forward(Taint::Number(Lane::F64x2)),
        _ => forward(Taint::Clean),
    }
}

/// Whether a mask of shape `mask` selects only entire lanes of shape `lane`.
fn is_aligned(mask: Lane, lane: Lane) -> bool {
    mask == Lane::F64x2 || lane == Lane::F32x4
}

fn blend(a: Taint, b: Taint, mask: Taint) -> Transfer {
    match (mask, a.join(b)) {
        (Taint::Unknown, _) => forward(Taint::Unknown),
        (Taint::Mask(_), Taint::Unknown) => forward(Taint::Unknown),
        (Taint::Mask(mask), taint @ (Taint::Dirty(lane, _) | Taint::Number(lane)))
            if is_aligned(mask, lane) =>
        {
            forward(taint)
        }
        _ => OBSERVES_BITS,
    }
}

fn bits(x: Taint, y: Taint, op: BitOp) -> Transfer {
    match (x, y) {
        (Taint::Unknown, _) | (_, Taint::Unknown) => forward(Taint::Unknown),
        (Taint::Mask(_), Taint::Mask(_)) => forward(x.join(y)),
        (masked @ (Taint::Dirty(lane, _) | Taint::Number(lane)), Taint::Mask(mask))
            if op != BitOp::OrXor && is_aligned(mask, lane) =>
        {
            forward(masked)
        }
        (Taint::Mask(mask), masked @ (Taint::Dirty(lane, _) | Taint::Number(lane)))
            if op == BitOp::And && is_aligned(mask, lane) =>
        {
            forward(masked)
        }
        _ => OBSERVES_BITS,
    }
}

fn extract(x: Taint, lane: Lane, index: u8) -> Transfer {
    match x {
        Taint::Unknown => forward(x),
        Taint::Dirty(dirty, signs) if dirty == lane => {
            forward(Taint::Dirty(lane.scalar(), signs >> index & 1))
        }
        Taint::Number(number) if number.covers(lane) => forward(Taint::Number(lane.scalar())),
        _ => OBSERVES_BITS,
    }
}

fn replace(x: Taint, scalar: Taint, lane: Lane, index: u8) -> Transfer {
    // Whether an operand is dirty, and its signs. `None` unless it is dirty or free of NaNs.
    let signs_of = |taint, lane| match taint {
        Taint::Dirty(dirty, signs) if dirty == lane => Some((true, signs)),
        Taint::Number(number) if number.covers(lane) => Some((false, 0)),
        _ => None,
    };
    if x == Taint::Unknown || scalar == Taint::Unknown {
        return forward(Taint::Unknown);
    }
    match (signs_of(x, lane), signs_of(scalar, lane.scalar())) {
        (Some((false, _)), Some((false, _))) => forward(Taint::Number(lane)),
        (Some((_, signs)), Some((_, sign))) => {
            forward(Taint::Dirty(lane, signs & !(1 << index) | sign << index))
        }
        _ => OBSERVES_BITS,
    }
}

/// For each result lane, the index of its source among the lanes of both vectors. `None` if the
/// shuffle does not move entire lanes.
fn lane_sources(picks: &[u8; 16], lane: Lane) -> Option<impl Iterator<Item = u8> + Clone + '_> {
    let is_intact = |bytes: &[u8]| {
        usize::from(bytes[0]).is_multiple_of(lane.bytes())
            && bytes.windows(2).all(|pair| pair[0].checked_add(1) == Some(pair[1]))
    };
    let lanes = picks.chunks_exact(lane.bytes());
    let source = move |bytes: &[u8]| bytes[0] >> lane.bytes().ilog2();
    lanes.clone().all(is_intact).then(|| lanes.map(source))
}

fn shuffle(a: Taint, b: Taint, picks: &[u8; 16]) -> Transfer {
    // Ignore an operand that contributes no bytes.
    let (a, b) = match (picks.iter().any(|i| *i < 16), picks.iter().any(|i| *i >= 16)) {
        (true, true) => (a, b),
        (true, false) => (a, a),
        _ => (b, b),
    };
    if a == Taint::Unknown || b == Taint::Unknown {
        return forward(Taint::Unknown);
    }
    let moves_f32 = lane_sources(picks, Lane::F32x4).is_some();
    let moves_f64 = lane_sources(picks, Lane::F64x2).is_some();
    match join_with_signs(a, b) {
        (Taint::Number(Lane::F32x4), _) if moves_f32 => forward(Taint::Number(Lane::F32x4)),
        (Taint::Number(_), _) if moves_f64 => forward(Taint::Number(Lane::F64x2)),
        (Taint::Mask(Lane::F64x2), _) if moves_f64 => forward(Taint::Mask(Lane::F64x2)),
        (Taint::Mask(_), _) if moves_f32 => forward(Taint::Mask(Lane::F32x4)),
        (Taint::Dirty(lane, _), signs) => match lane_sources(picks, lane) {
            Some(sources) => forward(Taint::Dirty(lane, permute_signs(sources, signs))),
            None => OBSERVES_BITS,
        },
        _ => OBSERVES_BITS,
    }
}

/// The join of two vectors ignoring signs, and the signs of `a`'s lanes followed by `b`'s.
fn join_with_signs(a: Taint, b: Taint) -> (Taint, Signs) {
    let parts = |taint| match taint {
        Taint::Dirty(lane, signs) => (Taint::Dirty(lane, 0), signs, lane.count()),
        other => (other, 0, 0),
    };
    let ((a, a_signs, a_count), (b, b_signs, b_count)) = (parts(a), parts(b));
    (a.join(b), a_signs | b_signs << a_count.max(b_count))
}

fn permute_signs(sources: impl Iterator<Item = u8>, signs: Signs) -> Signs {
    sources.enumerate().fold(0, |sum, (i, source)| sum | (signs >> source & 1) << i)
}

/// The effect of `op` with the constant `value`, if it only changes signs or zeroes lanes.
pub(super) fn sign_map(value: wasmparser::V128, op: ConstOp, lane: Lane) -> Option<SignMap> {
    let mut map = SignMap { keep: 0, flip: 0 };
    for (i, bits) in lanes(value, lane).enumerate() {
        let (keep, flip) = lane_map(bits, op, lane)?;
        map.keep |= u8::from(keep) << i;
        map.flip |= u8::from(flip) << i;
    }
    Some(map)
}

/// A bitwise operation with one constant operand.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum ConstOp {
    And,
    /// The constant is inverted first.
    AndNot,
    Or,
    Xor,
}

/// The `keep` and `flip` bits of a [`SignMap`] for one lane of the constant.
fn lane_map(bits: u64, op: ConstOp, lane: Lane) -> Option<(bool, bool)> {
    let same = (true, false);
    let positive_or_zero = (false, false);
    match op {
        ConstOp::AndNot => lane_map(bits ^ lane.ones(), ConstOp::And, lane),
        ConstOp::And if bits == lane.ones() => Some(same),
        ConstOp::And if bits == 0 || bits == lane.ones() ^ lane.sign() => Some(positive_or_zero),
        ConstOp::Or | ConstOp::Xor if bits == 0 => Some(same),
        ConstOp::Or if bits == lane.sign() => Some((false, true)),
        ConstOp::Xor if bits == lane.sign() => Some((true, true)),
        _ => None,
    }
}
