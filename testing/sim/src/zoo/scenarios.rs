//! Builds the engine scenarios that test the security goals.

use std::num::NonZeroU32;

use super::ZooError;
use crate::scenario::{Attack, ConfidencePlan, HostFaults, Scenario, ScenarioError, Share, Time};

/// A scenario with one job, an honest population and a hostile one. Its numbers are overwritten.
const TEMPLATE: &str = include_str!("../../scenarios/attack/careful.toml");

/// These runs lose no messages, so long leases with rare heartbeats suffice.
const LEASE: Time = Time::ms(6 * 3_600_000);

/// Some goals have two years of work for each host.
const ENDS_BY: Time = Time::ms(3 * 365 * 24 * 3_600_000);

/// The behaviour of hostile or faulty hosts.
#[derive(Clone, Copy, Debug)]
pub(super) struct BadHosts {
    /// Deliberate misbehaviour.
    pub(super) attack: Attack,
    /// The share of results that are accidentally wrong.
    pub(super) wrong: f64,
    /// The number of public address blocks that the hosts share, or `None` if they share none.
    pub(super) blocks: Option<NonZeroU32>,
}

/// The size of a grid and of its job.
#[derive(Clone, Copy, Debug)]
pub(super) struct Grid {
    /// The confidence that the job requests.
    pub(super) confidence: ConfidencePlan,
    /// The total number of hosts, including the bad ones.
    pub(super) hosts: u32,
    pub(super) bad_hosts: u32,
    pub(super) units: u32,
}

impl Grid {
    /// Builds the grid's scenario, with the given behaviour for its bad hosts.
    pub(super) fn scenario(&self, behaviour: &BadHosts) -> Result<Scenario, ScenarioError> {
        let mut scenario = Scenario { ends_by: ENDS_BY, ..Scenario::parse(TEMPLATE)? };
        for job in &mut scenario.jobs {
            job.units = self.units;
            job.lease = LEASE;
            job.confidence = Some(self.confidence);
        }
        if let [honest, hostile] = scenario.hosts.as_mut_slice() {
            honest.count = self.hosts - self.bad_hosts;
            hostile.count = self.bad_hosts;
            hostile.attack = behaviour.attack;
            hostile.blocks = behaviour.blocks;
            hostile.faults = HostFaults { wrong: share(behaviour.wrong), ..HostFaults::default() };
        }
        Ok(scenario)
    }
}

/// Returns a function that adds the scenario's name to an error.
pub(super) fn scenario_error(scenario: &'static str) -> impl Fn(ScenarioError) -> ZooError {
    move |error| ZooError::Scenario { scenario, error: Box::new(error) }
}

/// Converts a constant, which must be between 0 and 1.
pub(super) fn share(value: f64) -> Share {
    Share::try_from(value).unwrap_or_default()
}
