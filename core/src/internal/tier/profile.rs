//! The samples that a slot collects of a module, and which functions they show to be hot.

use std::collections::BTreeMap;

/// A function is hot if it is active for its size's share of this, so that one of 20 kB needs
/// 0.1 % of the time.
const HOT_BYTES_SCALE: u128 = 20_000_000;

/// Bounds the state that a slot can make the worker hold.
pub(super) const FUNCTIONS_MAX: usize = 20_000;

/// The samples of a module in wasmtime, over some time.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Profile {
    /// The functions that were on the stack, by their index.
    pub functions: BTreeMap<u32, FunctionProfile>,
    /// The CPU time in wasmtime's code.
    pub wasmtime_us: u64,
    /// The size of all of wasmtime's code for the module.
    pub code_bytes: u64,
    /// The times of both engines for equal work.
    pub timings: Timings,
}

/// The samples of one function.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct FunctionProfile {
    /// The CPU time during which it was on the stack.
    pub active_us: u64,
    /// The size of wasmtime's code for it.
    pub code_bytes: u64,
}

/// Sums of the CPU microseconds per billion units of work, over pairs of adjacent periods.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Timings {
    /// The periods in wasmtime.
    pub wasmtime: u64,
    /// The periods in optimised code.
    pub optimised: u64,
}

impl Timings {
    /// Adds further pairs.
    pub const fn add(&mut self, other: Self) {
        self.wasmtime = self.wasmtime.saturating_add(other.wasmtime);
        self.optimised = self.optimised.saturating_add(other.optimised);
    }

    /// The work that optimised code does while wasmtime does 100. `None` before the first pair.
    #[must_use]
    pub fn speed_percent(self) -> Option<u32> {
        let percent = (u128::from(self.wasmtime) * 100).checked_div(self.optimised.into())?;
        Some(percent.try_into().unwrap_or(u32::MAX))
    }
}

impl Profile {
    /// Adds later samples.
    pub fn add(&mut self, other: Self) {
        for (index, FunctionProfile { active_us, code_bytes }) in other.functions {
            if self.functions.len() < FUNCTIONS_MAX || self.functions.contains_key(&index) {
                let own = self.functions.entry(index).or_default();
                own.active_us = own.active_us.saturating_add(active_us);
                own.code_bytes = code_bytes;
            }
        }
        self.wasmtime_us = self.wasmtime_us.saturating_add(other.wasmtime_us);
        self.code_bytes = other.code_bytes;
        self.timings.add(other.timings);
    }

    /// The functions that are worth compiling, with the sizes of their code.
    pub fn hot(&self) -> impl Iterator<Item = (u32, u64)> {
        let is_hot = |it: &FunctionProfile| {
            u128::from(it.active_us) * HOT_BYTES_SCALE
                >= u128::from(self.wasmtime_us) * u128::from(it.code_bytes)
        };
        let hot = self.functions.iter().filter(move |(_, function)| is_hot(function));
        hot.map(|(index, function)| (*index, function.code_bytes))
    }
}
