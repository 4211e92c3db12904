//! The scheduling policies that are compared by job completion time.

use crate::scenario::{Scenario, Time, WorkBuffer};

/// A policy for assigning work to hosts.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Rule {
    /// The policy of the Manyhands engine and workers.
    Ours,
    /// BOINC's defaults: each client fills a work buffer, and no unit is recalled or reassigned
    /// before its deadline. The model is optimistic: results are reported immediately, hosts learn
    /// of new work immediately, and they know the mean run time of units.
    Boinc,
    /// A host requests one unit when a slot is idle, and buffers none.
    OneByOne,
}

/// All policies, in display order.
pub(super) const RULES: [Rule; 3] = [Rule::Ours, Rule::Boinc, Rule::OneByOne];

/// BOINC's "Store at least 0.1 days of work, and up to an additional 0.5 days", with at most ten
/// units per processor in one scheduler reply (`max_wus_to_send`).
const BOINC: WorkBuffer =
    WorkBuffer { least: Time::ms(8_640_000), more: Time::ms(43_200_000), at_once: 10 };

const NO_BUFFER: WorkBuffer = WorkBuffer { least: Time::ms(0), more: Time::ms(0), at_once: 1 };

impl Rule {
    /// The policy's name in the table.
    #[must_use]
    pub fn name(self) -> &'static str {
        match self {
            Self::Ours => "Manyhands",
            Self::Boinc => "BOINC",
            Self::OneByOne => "one by one",
        }
    }

    /// The suffix of the policy's metric names.
    pub(super) fn suffix(self) -> &'static str {
        match self {
            Self::Ours => "",
            Self::Boinc => "_boinc",
            Self::OneByOne => "_one_by_one",
        }
    }

    /// Configures a scenario to use this policy.
    pub(super) fn apply(self, scenario: &mut Scenario) {
        let buffer = match self {
            Self::Ours => return,
            Self::Boinc => BOINC,
            Self::OneByOne => NO_BUFFER,
        };
        scenario.settings.as_asked = true;
        for population in &mut scenario.hosts {
            population.set_work_buffer(Some(buffer));
            population.set_sends_forecasts(false);
        }
        if self == Self::Boinc {
            // A BOINC client does not contact the server between receiving a unit and reporting it.
            scenario.jobs.iter_mut().for_each(|job| job.lease = job.deadline);
        }
    }
}
