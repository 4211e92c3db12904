//! What somebody sees of a run who watches it.

use manyhands_core::base::id::JobId;
use manyhands_core::base::time::Span;
use manyhands_core::job::Job;
use manyhands_core::store::{Store as _, StoreError};

use super::World;
use crate::attendance::Attendance;
use crate::chance::scaled;
use crate::host::Host;
use crate::workload::Workload;

/// What slots have computed, in time of a host of speed 1.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Computed {
    /// All.
    pub all: Span,
    /// Of that, what was lost because machines were switched off.
    pub cut_off: Span,
}

impl World<'_> {
    /// From now on it is kept when each host can compute.
    pub fn keep_attendance(&mut self) {
        self.attendance.keep();
    }

    /// When each host could compute, since that is kept.
    #[must_use]
    pub fn attendance(&self) -> &Attendance {
        &self.attendance
    }

    /// How fast each slot of the host at a place is, and how many it has.
    #[must_use]
    pub fn speed(&self, place: u32) -> (f64, u16) {
        let population = self.population(place);
        (population.speed, population.slots)
    }

    /// How many hosts that never answer wrongly have an invalid verdict or were ever suspended.
    ///
    /// # Errors
    /// If the store fails.
    pub fn honest_hosts_penalised(&self) -> Result<usize, StoreError> {
        let hosts = self.coordinator.store.hosts(None, usize::MAX)?;
        let penalised = hosts.iter().filter(|it| it.counters.invalid > 0 || it.standing.life > 0);
        let places = penalised.filter_map(|host| self.coordinator.place(host.id));
        let populations = places.map(|place| self.population(place));
        Ok(populations.filter(|it| !it.is_hostile() && it.faults.wrong.get() <= 0.0).count())
    }

    /// What is true of the units.
    #[must_use]
    pub fn workload(&self) -> &Workload {
        &self.workload
    }

    /// A job as the engine keeps it.
    ///
    /// # Errors
    /// If the store fails.
    pub fn job(&self, id: JobId) -> Result<Option<Job>, StoreError> {
        self.coordinator.store.job(id)
    }

    /// What slots have computed so far, as far as each host has accounted for it.
    #[must_use]
    pub fn computed(&self) -> Computed {
        let mut sum = Computed::default();
        for (population, tally) in self.scenario.hosts.iter().zip(&self.tallies) {
            let all = Span(tally.spent_ms).plus(Span(tally.dropped_ms));
            sum.all = sum.all.plus(scaled(all, population.speed));
            let cut_off = scaled(Span(tally.cut_off_ms), population.speed);
            sum.cut_off = sum.cut_off.plus(cut_off);
        }
        let begun =
            |host: &Host| scaled(host.begun(), self.scenario.hosts[host.population()].speed);
        self.hosts.iter().fold(sum, |sum, host| Computed { all: sum.all.plus(begun(host)), ..sum })
    }
}
