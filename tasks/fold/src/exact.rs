//! The exact equilibrium of the model, by dynamic programming over the chain.
//!
//! Native segments do not interact, so the partition function of a prefix of the chain is a sum
//! over where its last segment starts. Carrying the number of contacts through this recursion
//! gives the density of states.

use crate::model::{BINS, Distribution, ENTROPY_COST, Model};

/// The entropic weight of all conformations with each number of atom pairs.
#[derive(Debug)]
pub struct DensityOfStates<'a> {
    model: &'a Model,
    weights: Vec<f64>,
}

impl<'a> DensityOfStates<'a> {
    /// Sums over all 2^N conformations in O(N² × atom pairs) steps.
    #[must_use]
    pub fn new(model: &'a Model) -> Self {
        let size = model.contacts_total() as usize + 1;
        // `prefixes[n]` covers the first n residues, of which the last is disordered. One extra
        // disordered residue ends the chain.
        let mut weights = vec![0.0; size];
        weights[0] = 1.0;
        let mut prefixes = Vec::new();
        for end in 0..=model.residues() {
            prefixes.push(std::mem::replace(&mut weights, vec![0.0; size]));
            for (start, prefix) in prefixes.iter().enumerate() {
                let segment = (-ENTROPY_COST * (end - start) as f64).exp();
                let shifted = &mut weights[model.contacts(start, end) as usize..];
                shifted.iter_mut().zip(prefix).for_each(|(sum, weight)| *sum += weight * segment);
            }
        }
        Self { model, weights }
    }

    /// The equilibrium distribution of Q.
    #[must_use]
    pub fn at(&self, temperature: f64) -> Distribution {
        let coupling = self.model.coupling(temperature);
        let mut bins = [0.0; BINS];
        for (contacts, weight) in (0..).zip(&self.weights) {
            bins[self.model.bin(contacts)] += weight * (coupling * f64::from(contacts)).exp();
        }
        Distribution::new(bins)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::contacts::{ContactMap, RESIDUES_MAX};
    use crate::model::TEMPERATURES;

    /// Applies the model's definition to every conformation, without its tables.
    fn enumerate(residues: u32, contacts: &[[u32; 3]], temperature: f64) -> Distribution {
        let total: u32 = contacts.iter().map(|[_, _, atoms]| atoms).sum();
        let coupling = ENTROPY_COST * f64::from(residues) / f64::from(total) / temperature;
        let mut bins = [0.0; BINS];
        for native in 0..1_u32 << residues {
            let is_formed = |it: &&[u32; 3]| (it[0]..=it[1]).all(|n| native >> (n - 1) & 1 == 1);
            let formed: u32 = contacts.iter().filter(is_formed).map(|[_, _, atoms]| atoms).sum();
            let entropy = ENTROPY_COST * f64::from(native.count_ones());
            let bin = (formed as usize * BINS / total as usize).min(BINS - 1);
            bins[bin] += (coupling * f64::from(formed) - entropy).exp();
        }
        Distribution::new(bins)
    }

    #[test]
    fn recursion_equals_enumeration() {
        let mut rng = fastrand::Rng::with_seed(1);
        for _ in 0..50 {
            let residues = rng.u32(2..=13);
            let mut contact = |_| {
                let low = rng.u32(1..residues);
                [low, rng.u32(low + 1..=residues), rng.u32(1..6)]
            };
            let contacts: Vec<[u32; 3]> = (0..residues).map(&mut contact).collect();
            let model = Model::new(&ContactMap::new(residues, &contacts).unwrap());
            let temperature = 0.5 + rng.f64();
            let actual = DensityOfStates::new(&model).at(temperature);
            for (actual, expected) in
                actual.0.iter().zip(enumerate(residues, &contacts, temperature).0)
            {
                assert!((actual - expected).abs() <= 1e-10 * expected, "{contacts:?}");
            }
        }
    }

    #[test]
    fn longest_chain_does_not_overflow() {
        let model = Model::new(&ContactMap::new(RESIDUES_MAX, &[[1, 4, 100]]).unwrap());
        for temperature in [*TEMPERATURES.start(), *TEMPERATURES.end()] {
            assert!(DensityOfStates::new(&model).at(temperature).folded() > 0.99);
            assert!(model.weights(temperature).iter().all(|weight| weight.is_normal()));
        }
    }
}
