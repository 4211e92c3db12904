//! Decides when a worker compiles a module for the optimising tier, and when it uses the result.
//!
//! A module earns an *allowance* of a twelfth of the CPU time that its units use. Compiling, and
//! runs that wasmtime must repeat, are paid from it. So the tier never makes a job much slower, at
//! whatever moment the job ends. `sandbox/tier/TIER.md` describes the whole design.

mod profile;
mod run;

use std::collections::BTreeSet;

use self::profile::FUNCTIONS_MAX;
pub use self::profile::{FunctionProfile, Profile, Timings};
pub use self::run::{Disposition, Ending, TierRun};
use crate::base::time::Span;

const ALLOWANCE_DIVISOR: i64 = 12;

/// The tier saves about a quarter of a function's time. So the functions that it lacks must have
/// taken this many times the cost of compiling again.
const PAYBACK_FACTOR: u64 = 4;

/// The CPU time of compiling, per KiB of wasmtime's code: for the bridged module, and for the hot
/// functions. A current processor needs about half, because an attempt that takes longer is lost.
const MODULE_US_PER_KIB: u64 = 3_000;
const HOT_US_PER_KIB: u64 = 28_000;
const COST_MIN: Span = Span(500);

/// A sealed process serves one job, so each unit may have to start one. That takes a fiftieth of
/// this time, plus that of verifying the module's code.
const RUN_TIME_MIN: Span = Span(250);
const RUN_MS_PER_MIB: u64 = 10;

/// What to compile.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Order {
    /// The indices of the hot functions.
    pub functions: BTreeSet<u32>,
    /// The compiler must be killed after this CPU time.
    pub cpu_max: Span,
}

/// The tier's state for one module on one host.
#[derive(Clone, Debug, Default)]
pub struct TierPlanner {
    /// The samples since the last compilation.
    profile: Profile,
    /// The functions of the optimised code, if there is any.
    compiled: Option<BTreeSet<u32>>,
    /// Identifies that code.
    generation: u64,
    /// The size of the compiled functions that were sampled by this process.
    compiled_bytes: u64,
    /// In twelfths of a millisecond.
    allowance: i64,
    used: Span,
    ended_runs: u64,
    /// Each failure doubles the allowance that the next compilation needs.
    failures: u32,
}

impl TierPlanner {
    /// Starts with the functions of the code that an earlier process has left, if any.
    #[must_use]
    pub fn new(compiled: Option<BTreeSet<u32>>, generation: u64) -> Self {
        Self { compiled, generation, ..Self::default() }
    }

    /// Records CPU time that the module's units have used.
    fn on_used(&mut self, cpu: Span) {
        self.used = Span(self.used.0.saturating_add(cpu.0));
        self.allowance = self.allowance.saturating_add_unsigned(cpu.0);
    }

    /// Records samples.
    pub fn on_profile(&mut self, profile: Profile) {
        self.profile.add(profile);
    }

    /// Records CPU time that the tier has cost: for compiling, or for a run that is repeated.
    pub fn on_spent(&mut self, cpu: Span) {
        let twelfths = cpu.0.saturating_mul(ALLOWANCE_DIVISOR.unsigned_abs());
        self.allowance = self.allowance.saturating_sub_unsigned(twelfths);
    }

    /// Records that a sealed process has failed, and `lost` this much time. Runs then stay in
    /// wasmtime for a while, or they might fail in the same way without end.
    fn on_crashed(&mut self, lost: Span) {
        self.allowance = self.allowance.min(0);
        self.on_spent(lost.max(COST_MIN));
    }

    /// Records that there is new optimised code for these functions.
    pub fn on_compiled(&mut self, functions: BTreeSet<u32>, generation: u64) {
        self.generation = generation;
        let profile = std::mem::take(&mut self.profile);
        self.compiled_bytes = self.compiled_bytes.saturating_add(self.new_bytes(&profile));
        (self.compiled, self.profile.code_bytes) = (Some(functions), profile.code_bytes);
    }

    /// Records that a compilation has failed. Earlier code stays in use.
    pub const fn on_compilation_failed(&mut self) {
        self.failures = self.failures.saturating_add(1);
    }

    /// Records that the optimised code is gone, or cannot be loaded.
    fn on_code_lost(&mut self) {
        (self.compiled, self.compiled_bytes) = (None, 0);
        self.on_compilation_failed();
    }

    /// The generation of the code that new runs should use, if they should use any.
    fn usable_code(&self) -> Option<u64> {
        let is_usable = self.compiled.is_some() && self.allowance >= 0 && self.has_long_runs();
        is_usable.then_some(self.generation)
    }

    /// Whether the units are long enough for the tier, as far as is known.
    #[must_use]
    pub fn has_long_runs(&self) -> bool {
        let verifying_ms = (self.profile.code_bytes >> 20).saturating_mul(RUN_MS_PER_MIB);
        let mean_ms = self.used.0.checked_div(self.ended_runs);
        mean_ms.is_none_or(|ms| ms >= RUN_TIME_MIN.0.saturating_add(verifying_ms))
    }

    /// The measured speed of the current code: see [`Timings::speed_percent`].
    #[must_use]
    pub fn speed_percent(&self) -> Option<u32> {
        self.profile.timings.speed_percent()
    }

    /// The compilation that is due now, if any.
    #[must_use]
    pub fn due(&self) -> Option<Order> {
        let cpu_max = Span(u64::try_from(self.allowance / ALLOWANCE_DIVISOR).ok()?);
        let new_bytes = (cpu_max >= COST_MIN).then(|| self.new_bytes(&self.profile))?;
        let hot_kib = self.compiled_bytes.saturating_add(new_bytes) >> 10;
        let cost_us = (self.profile.code_bytes >> 10).saturating_mul(MODULE_US_PER_KIB);
        let cost_us = cost_us.saturating_add(hot_kib.saturating_mul(HOT_US_PER_KIB));
        let cost_ms =
            (COST_MIN.0 + cost_us / 1_000).saturating_mul(2_u64.saturating_pow(self.failures));
        let pays = self.profile.wasmtime_us / 1_000 >= cost_ms.saturating_mul(PAYBACK_FACTOR);
        (new_bytes > 0 && pays && cpu_max.0 >= cost_ms && self.has_long_runs()).then(|| {
            let hot = self.profile.hot().map(|(index, _)| index);
            let functions = self.compiled.iter().flatten().copied().chain(hot);
            Order { functions: functions.take(FUNCTIONS_MAX).collect(), cpu_max }
        })
    }

    /// The size of the hot functions that are not compiled yet.
    fn new_bytes(&self, profile: &Profile) -> u64 {
        let is_new = |index: &u32| self.compiled.as_ref().is_none_or(|it| !it.contains(index));
        let new = profile.hot().filter(|(index, _)| is_new(index));
        new.fold(0, |sum, (_, bytes)| sum.saturating_add(bytes))
    }
}

#[cfg(test)]
mod tests;
