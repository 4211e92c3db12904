//! A trajectory's state after a generation, and its file format.

use std::fmt;
use std::str::FromStr;

use thiserror::Error;

use crate::model::{BINS, TEMPERATURES};

/// A trajectory at the end of a generation.
#[derive(Clone, Debug, PartialEq)]
pub struct State {
    /// Within [`TEMPERATURES`].
    pub temperature: f64,
    /// Distinguishes the trajectories of one temperature.
    pub trajectory: u32,
    /// How many generations have run.
    pub generation: u32,
    /// Bit `i` says whether residue `i` is native.
    pub native: u128,
    /// The state of the random generator.
    pub random: u64,
    /// How many moves of the last generation ended in each bin of Q.
    pub histogram: [u64; BINS],
}

/// A missing or invalid line of a state file.
#[derive(Debug, Error, PartialEq, Eq)]
#[error("`{0}` is missing or invalid; give a state that `fold start` or `fold continue` wrote")]
pub struct StateError(pub &'static str);

impl State {
    /// A fully disordered chain, with a random seed derived from the arguments.
    #[must_use]
    pub fn unfolded(temperature: f64, trajectory: u32) -> Self {
        let mix = |value: u64| fastrand::Rng::with_seed(value).u64(..);
        let random = mix(mix(temperature.to_bits()) ^ mix(trajectory.into()));
        Self { temperature, trajectory, generation: 0, native: 0, random, histogram: [0; BINS] }
    }

    /// Reads what [`Display`](fmt::Display) writes after a generation.
    ///
    /// # Errors
    /// Names the first bad field. A truncated file always has one.
    pub fn parse(text: &str) -> Result<Self, StateError> {
        let counts: String = field(text, "histogram")?;
        let counts: Option<Vec<u64>> = counts.split(' ').map(|word| word.parse().ok()).collect();
        let counts = counts.filter(|counts| counts.iter().any(|count| *count > 0));
        let histogram = counts.and_then(|it| it.try_into().ok()).ok_or(StateError("histogram"))?;
        let temperature = field(text, "temperature")?;
        if !TEMPERATURES.contains(&temperature) {
            return Err(StateError("temperature"));
        }
        Ok(Self {
            temperature,
            trajectory: field(text, "trajectory")?,
            generation: field(text, "generation")?,
            native: field(text, "native")?,
            random: field(text, "random")?,
            histogram,
        })
    }
}

fn field<T: FromStr>(text: &str, name: &'static str) -> Result<T, StateError> {
    let mut complete = text.split_inclusive('\n').filter(|line| line.ends_with('\n'));
    let value = complete.find_map(|line| line.strip_prefix(name));
    value.and_then(|value| value.trim().parse().ok()).ok_or(StateError(name))
}

impl fmt::Display for State {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        writeln!(out, "temperature {}", self.temperature)?;
        writeln!(out, "trajectory {}", self.trajectory)?;
        writeln!(out, "generation {}", self.generation)?;
        writeln!(out, "native {}", self.native)?;
        writeln!(out, "random {}", self.random)?;
        writeln!(out, "histogram {}", self.histogram.map(|count| count.to_string()).join(" "))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn state() -> State {
        State {
            generation: 3,
            native: u128::MAX,
            histogram: [12; BINS],
            ..State::unfolded(0.93, 7)
        }
    }

    #[test]
    fn state_round_trips() {
        let text = state().to_string();
        assert_eq!(State::parse(&text), Ok(state()));
        assert_eq!(State::parse(&text.replace('\n', "\r\n")), Ok(state()));
    }

    #[test]
    fn truncated_state_is_refused() {
        let text = state().to_string();
        assert!((0..text.len()).all(|end| State::parse(&text[..end]).is_err()));
    }

    #[test]
    fn nan_temperature_and_empty_histogram_are_refused() {
        let parse = |state: State| State::parse(&state.to_string());
        assert_eq!(
            parse(State { temperature: f64::NAN, ..state() }),
            Err(StateError("temperature"))
        );
        assert_eq!(parse(State { histogram: [0; BINS], ..state() }), Err(StateError("histogram")));
    }
}
