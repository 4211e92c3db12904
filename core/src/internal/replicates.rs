//! Finds units that repeat another unit's computation with other random numbers.

use std::borrow::Cow;

use crate::job::manifest::axis::{positions, texts};
use crate::job::manifest::dependency::Predecessor;
use crate::job::manifest::{Axis, Manifest};

/// The beginnings of the names that scientists give to a replicate's number, in lower case.
const REPLICATE_PREFIXES: [&str; 8] =
    ["replica", "repeat", "repetition", "trial", "seed", "realisation", "realization", "chain"];

/// Names that are too short to count as a prefix.
const REPLICATE_NAMES: [&str; 4] = ["rep", "reps", "run", "runs"];

/// The number of an axis's first positions that are searched.
const SEARCHED_MAX: u64 = 1_000;

/// A unit that differs from another only in its replicate number.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Replicate {
    /// Its index.
    pub index: u32,
    /// The parameter that numbers the replicates.
    pub parameter: String,
    /// Whether its arguments, environment and input files are the same too.
    pub is_same_command: bool,
}

impl Manifest {
    /// A replicate of unit `index` that reads the same predecessors, if it has one.
    #[must_use]
    pub fn replicate_of(&self, index: u32) -> Option<Replicate> {
        let grid = positions(&self.draft().axes, index);
        let fingerprint = self.fingerprint(index);
        let mut stride = u64::from(self.units_total());
        grid.iter().find_map(|(axis, own)| {
            stride /= axis.values.count();
            let first = u64::from(index) - own * stride;
            (0..axis.values.count().min(SEARCHED_MAX)).filter(|it| it != own).find_map(|position| {
                let other = u32::try_from(first + position * stride).ok()?;
                let names = differing(axis, *own, position);
                let is_same_command = self.fingerprint(other) == fingerprint;
                let is_replicate =
                    is_same_command || !names.is_empty() && names.iter().all(|it| is_number(it));
                (is_replicate && self.read(other).eq(self.read(index))).then(|| {
                    let parameter = names.first().copied().unwrap_or(&axis.name).to_owned();
                    Replicate { index: other, parameter, is_same_command }
                })
            })
        })
    }

    /// The outputs of other units that a unit reads.
    fn read(&self, index: u32) -> impl Iterator<Item = (usize, u32, Cow<'_, str>)> {
        let dependencies = self.dependencies();
        let read = |it: Predecessor| (it.dependency, it.unit, dependencies.wanted(it).output);
        dependencies.predecessors(index).map(read)
    }
}

/// The parameters whose values differ between two positions of an axis.
fn differing(axis: &Axis, a: u64, b: u64) -> Vec<&str> {
    let (a, b) = (texts(&[(axis, a)]), texts(&[(axis, b)]));
    axis.titles().filter(|title| a.get(title) != b.get(title)).collect()
}

fn is_number(parameter: &str) -> bool {
    parameter.to_lowercase().split(|it: char| !it.is_alphabetic()).any(|word| {
        REPLICATE_NAMES.contains(&word) || REPLICATE_PREFIXES.iter().any(|it| word.starts_with(it))
    })
}
