//! Averages the generations of many trajectories, and tabulates them beside the exact values.

use thiserror::Error;

use crate::exact::DensityOfStates;
use crate::model::{BINS, Distribution, bin_centre};
use crate::state::State;

/// The trajectories of one temperature.
#[derive(Clone, Debug, PartialEq)]
pub struct Ensemble {
    /// Their temperature.
    pub temperature: f64,
    /// The folded fraction in each generation, from the first.
    pub relaxation: Vec<f64>,
    /// The distribution of Q after the first quarter of the generations, which is burn-in.
    pub sampled: Distribution,
    /// The standard error of the sampled folded fraction, from the spread between trajectories.
    pub error: f64,
}

/// States that do not form complete trajectories.
#[derive(Debug, Error, PartialEq)]
pub enum AnalysisError {
    /// A standard error needs two trajectories.
    #[error("temperature {0} has only one trajectory; an error estimate needs two")]
    Single(f64),
    /// A generation is missing or repeated.
    #[error(
        "trajectory {trajectory} at temperature {temperature} must have each of the generations \
         1 to {generations} once"
    )]
    Incomplete {
        /// Its temperature.
        temperature: f64,
        /// Its number.
        trajectory: u32,
        /// The last generation of any trajectory at that temperature.
        generations: u32,
    },
}

/// Groups states by temperature, in ascending order. The order of `states` does not matter.
///
/// # Errors
/// If the trajectories of a temperature are incomplete, or fewer than two.
pub fn ensembles(mut states: Vec<State>) -> Result<Vec<Ensemble>, AnalysisError> {
    // Positive floats sort as their bits do.
    states.sort_by_key(|it| (it.temperature.to_bits(), it.trajectory, it.generation));
    states
        .chunk_by(|a, b| a.temperature.to_bits() == b.temperature.to_bits())
        .map(ensemble)
        .collect()
}

fn ensemble(states: &[State]) -> Result<Ensemble, AnalysisError> {
    let temperature = states[0].temperature;
    let generations = states.iter().map(|state| state.generation).max().unwrap_or(0);
    let trajectories: Vec<&[State]> =
        states.chunk_by(|a, b| a.trajectory == b.trajectory).collect();
    for states in &trajectories {
        if !states.iter().map(|state| state.generation).eq(1..=generations) {
            let trajectory = states[0].trajectory;
            return Err(AnalysisError::Incomplete { temperature, trajectory, generations });
        }
    }
    if trajectories.len() < 2 {
        return Err(AnalysisError::Single(temperature));
    }
    let burn_in = generations as usize / 4;
    let sampled = pool(trajectories.iter().flat_map(|states| &states[burn_in..]));
    let deviation = |states: &&[State]| pool(&states[burn_in..]).folded() - sampled.folded();
    let squares: f64 = trajectories.iter().map(deviation).map(|it| it * it).sum();
    let count = trajectories.len() as f64;
    let folded_in = |at| pool(trajectories.iter().map(|states| &states[at])).folded();
    Ok(Ensemble {
        temperature,
        relaxation: (0..generations as usize).map(folded_in).collect(),
        sampled,
        error: (squares / (count - 1.0) / count).sqrt(),
    })
}

fn pool<'a>(states: impl IntoIterator<Item = &'a State>) -> Distribution {
    let mut sums = [0.0; BINS];
    for state in states {
        sums.iter_mut().zip(state.histogram).for_each(|(sum, count)| *sum += count as f64);
    }
    Distribution::new(sums)
}

/// The folded fraction at each temperature, as CSV.
#[must_use]
pub fn folded_table(ensembles: &[Ensemble], exact: &DensityOfStates<'_>) -> String {
    let mut table = "temperature,folded,standard_error,exact\n".to_owned();
    for Ensemble { temperature, sampled, error, .. } in ensembles {
        let (folded, exact) = (sampled.folded(), exact.at(*temperature).folded());
        table += &format!("{temperature},{folded:.4},{error:.4},{exact:.4}\n");
    }
    table
}

/// The free energy in kT of each temperature and bin, as CSV. An unvisited bin has an empty cell.
#[must_use]
pub fn free_energy_table(ensembles: &[Ensemble], exact: &DensityOfStates<'_>) -> String {
    let cell = |p: f64| if p > 0.0 { format!("{:.3}", p.ln().abs()) } else { String::new() };
    let mut table = "temperature,q,free_energy,exact\n".to_owned();
    for Ensemble { temperature, sampled, .. } in ensembles {
        for (bin, (p, exact)) in sampled.0.into_iter().zip(exact.at(*temperature).0).enumerate() {
            table += &format!("{temperature},{},{},{}\n", bin_centre(bin), cell(p), cell(exact));
        }
    }
    table
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Four generations, each folded for this many of ten moves.
    fn trajectory(number: u32, folded: [u64; 4]) -> Vec<State> {
        let state = |(generation, folded): (u32, u64)| {
            let mut histogram = [0; BINS];
            (histogram[0], histogram[BINS - 1]) = (10 - folded, folded);
            State { generation, histogram, ..State::unfolded(0.9, number) }
        };
        (1..).zip(folded).map(state).collect()
    }

    #[test]
    fn burn_in_is_left_out_of_mean_and_error() {
        let mut states = [trajectory(1, [0, 4, 4, 4]), trajectory(2, [2, 7, 8, 9])].concat();
        states.reverse();
        let [ensemble] = &ensembles(states).unwrap()[..] else { panic!() };
        let actual = [ensemble.sampled.folded(), ensemble.error];
        let actual = actual.iter().chain(&ensemble.relaxation).map(|it| format!("{it:.2}"));
        assert_eq!(actual.collect::<Vec<_>>(), ["0.60", "0.20", "0.10", "0.55", "0.60", "0.65"]);
    }

    #[test]
    fn missing_and_repeated_generations_are_refused() {
        let (one, two) = (trajectory(1, [0; 4]), trajectory(2, [0; 4]));
        for bad in [&two[1..], &two[..3], &[&two[..], &two[3..]].concat()] {
            let error =
                AnalysisError::Incomplete { temperature: 0.9, trajectory: 2, generations: 4 };
            assert_eq!(ensembles([&one, bad].concat()), Err(error));
        }
        assert_eq!(ensembles(one), Err(AnalysisError::Single(0.9)));
    }
}
