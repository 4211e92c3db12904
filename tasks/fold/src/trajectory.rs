//! Metropolis dynamics: each move tries to flip one random residue.

use crate::model::{BINS, Model};
use crate::state::State;

/// Runs the generation after `state`. How a trajectory is divided into generations does not
/// change it.
#[must_use]
pub fn advance(model: &Model, state: &State, moves: u64) -> State {
    let weights = model.weights(state.temperature);
    let weight = |start, end| weights[model.index(start, end)];
    let mut rng = fastrand::Rng::with_seed(state.random);
    let mut native = state.native & u128::MAX >> (u128::BITS as usize - model.residues());
    let mut contacts = model.contacts_of(native);
    let mut visits = vec![0_u64; model.contacts_total() as usize + 1];
    // The generator draws a `usize` differently on 32-bit and 64-bit targets.
    let residues = u32::try_from(model.residues()).unwrap_or(u32::MAX);
    for _ in 0..moves {
        let at = rng.u32(..residues) as usize;
        let (start, end) = segment_around(native, at);
        let (joined, split) = (weight(start, end), weight(start, at) * weight(at + 1, end));
        let is_native = native >> at & 1 == 1;
        let (old, new) = if is_native { (joined, split) } else { (split, joined) };
        if rng.f64() * old < new {
            let bridged = model.contacts(start, end)
                - model.contacts(start, at)
                - model.contacts(at + 1, end);
            contacts = if is_native { contacts - bridged } else { contacts + bridged };
            native ^= 1 << at;
        }
        visits[contacts as usize] += 1;
    }
    let mut histogram = [0; BINS];
    (0..).zip(visits).for_each(|(contacts, count)| histogram[model.bin(contacts)] += count);
    let generation = state.generation.saturating_add(1);
    State { generation, native, random: rng.get_seed(), histogram, ..*state }
}

/// Like [`advance`], and calls `observe` with the native residues before every `interval` moves.
#[must_use]
pub fn advance_observed(
    model: &Model,
    state: &State,
    (moves, interval): (u64, u64),
    mut observe: impl FnMut(u128),
) -> State {
    let (mut current, mut histogram, mut left) = (state.clone(), [0; BINS], moves);
    while left > 0 {
        observe(current.native);
        current = advance(model, &current, left.min(interval));
        histogram.iter_mut().zip(current.histogram).for_each(|(sum, count)| *sum += count);
        left = left.saturating_sub(interval);
    }
    State { generation: state.generation.saturating_add(1), histogram, ..current }
}

/// The bounds of the native segment that residue `at` is in when it is native.
fn segment_around(native: u128, at: usize) -> (usize, usize) {
    let native = native | 1 << at;
    let down = (native << (u128::BITS as usize - 1 - at)).leading_ones() as usize;
    let up = (native >> at).trailing_ones() as usize;
    (at + 1 - down, at + up)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::contacts::ContactMap;

    #[test]
    fn observing_does_not_change_the_generation() {
        let model = Model::new(&ContactMap::parse(include_str!("../villin.txt")).unwrap());
        let (state, mut calls) = (State::unfolded(0.9, 1), 0);
        let observed = advance_observed(&model, &state, (10_000, 3_000), |_| calls += 1);
        assert_eq!((observed, calls), (advance(&model, &state, 10_000), 4));
    }

    #[test]
    fn segment_ends_at_disordered_residues_and_chain_ends() {
        assert_eq!(segment_around(0, 0), (0, 1));
        assert_eq!(segment_around(0b1_0110_1101, 4), (2, 7));
        assert_eq!(segment_around(0b1_0110_1101, 3), (2, 4));
        assert_eq!(segment_around(u128::MAX, 0), (0, 128));
        assert_eq!(segment_around(u128::MAX, 127), (0, 128));
    }
}
