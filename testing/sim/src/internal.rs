//! Internal to Manyhands: only our own crates may use this module, and any release may change it.
//!
//! It gives the usual terms to released names that cannot be changed.

use crate::report::{PopulationReport, Units};
use crate::ring::UnitRecord;
use crate::scenario::{Attack, JobPlan, Population, WorkBuffer};
use crate::tally::PopulationTally;
use crate::workload::Variant;

pub(crate) use crate::coordinator::Outgoing::Look as SchedulePoll;
pub(crate) use crate::event::Event::Look as PollEvent;
pub(crate) use crate::model::Lying::Alone as IndependentLiars;
pub(crate) use crate::model::Lying::Betraying as SleeperLiars;
pub(crate) use crate::model::Lying::Owning as QuorumLiars;
pub(crate) use crate::model::Lying::Together as ColludingLiars;
pub(crate) use crate::model::trust::Attack::Alone as IndependentAttack;
pub(crate) use crate::model::trust::Attack::Fresh as WhitewashAttack;
pub(crate) use crate::model::trust::Attack::Spell as BurstAttack;
pub(crate) use crate::model::trust::Attack::Together as CollusionAttack;
pub(crate) use crate::scenario::Lies::Spell as BurstOfLies;

impl Population {
    pub(crate) fn work_buffer(&self) -> Option<WorkBuffer> {
        self.stores
    }

    pub(crate) fn set_work_buffer(&mut self, value: Option<WorkBuffer>) {
        self.stores = value;
    }

    pub(crate) fn sends_forecasts(&self) -> bool {
        self.tells_outlook
    }

    pub(crate) fn set_sends_forecasts(&mut self, value: bool) {
        self.tells_outlook = value;
    }
}

impl Attack {
    pub(crate) fn leases_hoarded(&self) -> Option<u16> {
        self.hoards
    }
}

impl JobPlan {
    pub(crate) fn fan_in(&self) -> u32 {
        self.gathers
    }

    pub(crate) fn waits_for_earlier_jobs(&self) -> bool {
        self.after_earlier
    }
}

impl UnitRecord {
    pub(crate) fn agreed_result(&self) -> Option<Variant> {
        self.said
    }

    pub(crate) fn set_agreed_result(&mut self, value: Option<Variant>) {
        self.said = value;
    }
}

impl Units {
    pub(crate) fn unresolved(&self) -> u64 {
        self.spoilt
    }

    pub(crate) fn unresolved_mut(&mut self) -> &mut u64 {
        &mut self.spoilt
    }
}

impl PopulationReport {
    pub(crate) fn self_assigned(&self) -> u64 {
        self.chosen
    }

    pub(crate) fn claims_refused(&self) -> u64 {
        self.taken
    }
}

impl PopulationTally {
    pub(crate) fn self_assigned(&self) -> u64 {
        self.chosen
    }

    pub(crate) fn self_assigned_mut(&mut self) -> &mut u64 {
        &mut self.chosen
    }

    pub(crate) fn claims_refused(&self) -> u64 {
        self.taken
    }

    pub(crate) fn claims_refused_mut(&mut self) -> &mut u64 {
        &mut self.taken
    }
}
