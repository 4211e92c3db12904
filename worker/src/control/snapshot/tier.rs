//! The state of the optimising tier.

use std::fmt;

use serde::{Deserialize, Serialize};

/// The optimising tier, on a machine whose owner has turned it on.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct TierSummary {
    /// Why it cannot compile anything.
    pub problem: Option<String>,
    /// The running programs.
    pub programs: Vec<TierProgram>,
}

/// A running program.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct TierProgram {
    /// The name of its job.
    pub job: String,
    /// Whether it uses the tier.
    pub state: TierState,
    /// The work that its optimised code does while wasmtime does 100, once that is measured.
    pub speed_percent: Option<u32>,
    /// Why its last compilation failed.
    pub error: Option<String>,
}

/// Whether a program uses the optimising tier.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum TierState {
    /// It has not run long enough to pay for compiling, or for a run that failed.
    Waiting,
    /// It is being compiled.
    Compiling,
    /// It does.
    Optimised,
    /// Its units are too short.
    ShortUnits,
    /// Its job has no checkpoints.
    NoCheckpoints,
    /// Its unit must run in wasmtime.
    NotAllowed,
}

impl fmt::Display for TierSummary {
    /// One line for the tier, and one for each program.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match &self.problem {
            Some(problem) => writeln!(f, "optimising tier: inactive, because {problem}")?,
            None => writeln!(f, "optimising tier: on")?,
        }
        let is_shown =
            |it: &&TierProgram| self.problem.is_none() || it.state == TierState::Optimised;
        self.programs.iter().filter(is_shown).try_for_each(|program| writeln!(f, "  {program}"))
    }
}

impl fmt::Display for TierProgram {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let state = match self.state {
            TierState::Waiting => "in wasmtime, until it has run longer",
            TierState::Compiling => "in wasmtime, while it is compiled",
            TierState::Optimised => "optimised",
            TierState::ShortUnits => "in wasmtime, because its units are short",
            TierState::NoCheckpoints => "in wasmtime, because its job has no checkpoints",
            TierState::NotAllowed => {
                "in wasmtime, because its unit is being checked, or its project disallows the tier"
            }
        };
        write!(f, "{}: {state}", self.job)?;
        if let Some(percent) = self.speed_percent.filter(|_| self.state == TierState::Optimised) {
            write!(f, ", {}.{:02} times as fast as wasmtime", percent / 100, percent % 100)?;
        }
        let first_line = self.error.as_ref().and_then(|error| error.lines().next());
        first_line.map_or(Ok(()), |error| write!(f, " (the last attempt failed: {error})"))
    }
}
