//! What happens in a run, as data: jobs, hosts, network, faults. Read from TOML; a key that is not
//! known is refused.

mod check;
mod hosts;
mod quantity;
mod stores;
mod sweep;

pub use check::ScenarioError;
pub use hosts::{Accomplices, Asked, Attack, Drops, Effort, HostFaults, Lies, Loyal, Population};
use manyhands_core::api::settings::{Handing, Settings};
use manyhands_core::base::limits::DEADLINE_MS_MAX;
use manyhands_core::base::time::Span;
use manyhands_core::job::policy::Policy;
use manyhands_core::job::requirement::Kind;
use manyhands_core::trust::Confidence;
pub use quantity::{Share, Time};
use serde::Deserialize;
pub use stores::Stores;
pub use sweep::Sweep;

use crate::chance::scaled;

/// Everything that a run needs beside its seed.
#[derive(Clone, Debug, PartialEq, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Scenario {
    /// What it shows, in a line.
    pub title: String,
    /// Commands between two checks of the whole store; 0 for one at the end only.
    #[serde(default)]
    pub check_every: u32,
    /// When a run that has not ended has hung.
    #[serde(default = "defaults::ends_by")]
    pub ends_by: Time,
    /// The coordinator's knobs.
    #[serde(default)]
    pub settings: SettingsPlan,
    /// What is to be computed.
    pub jobs: Vec<JobPlan>,
    /// Who computes it.
    pub hosts: Vec<Population>,
    /// What lies between them.
    #[serde(default)]
    pub network: NetworkPlan,
    /// What breaks.
    #[serde(default)]
    pub faults: FaultPlan,
}

/// The coordinator's knobs, where they differ from its own defaults.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct SettingsPlan {
    /// Invalid verdicts after which a host is suspended.
    pub invalid_max: Option<u32>,
    /// Whether hosts get all that they ask for, and keep it.
    #[serde(default)]
    pub as_asked: bool,
}

/// A job, and what is true of its units.
#[derive(Clone, Copy, Debug, PartialEq, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct JobPlan {
    /// When it is submitted.
    #[serde(default)]
    pub submit_at: Time,
    /// How many units it has.
    pub units: u32,
    /// CPU time of a unit on a host of speed 1; of the first one, if it is a sweep.
    pub cost: Time,
    /// How much costs differ: a unit takes `cost` times 1 - spread to 1 + spread.
    #[serde(default)]
    pub spread: Share,
    /// How costs grow along an axis; they do not if not given.
    pub sweep: Option<Sweep>,
    /// The CPU time limit of a replica; none if not given.
    pub cpu: Option<Time>,
    /// Whether the program can be resumed from a checkpoint by others.
    #[serde(default)]
    pub resumable: bool,
    /// Units on which the program itself fails.
    #[serde(default)]
    pub failing: Share,
    /// How sure its answers are to be, instead of a quorum.
    pub confidence: Option<ConfidencePlan>,
    /// Agreeing replicas that are needed.
    #[serde(default = "defaults::quorum")]
    pub quorum: u8,
    /// Replicas that may be started.
    #[serde(default = "defaults::replicas_max")]
    pub replicas_max: u8,
    /// How long a lease lasts without being renewed.
    #[serde(default = "defaults::lease")]
    pub lease: Time,
    /// How long a lease lasts at most.
    #[serde(default = "defaults::deadline")]
    pub deadline: Time,
    /// Jobs of higher priority are served first.
    #[serde(default)]
    pub priority: u8,
    /// Its units are so many generations of trajectories; 0 for independent units.
    #[serde(default)]
    pub generations: u32,
    /// Each unit reads so many units of the job before it in the file; 0 for none.
    #[serde(default)]
    pub gathers: u32,
    /// It is submitted only when all earlier jobs have ended.
    #[serde(default)]
    pub after_earlier: bool,
}

/// A confidence, in the words of [`Confidence`].
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct ConfidencePlan {
    /// Wrong answers in a thousand million.
    pub error_ppb: u32,
    /// The share of work in hostile hands, in millionths.
    pub hostile_ppm: u32,
    /// The share of work of hosts that tell the same lies, in millionths.
    pub colluding_ppm: u32,
}

impl ConfidencePlan {
    fn confidence(self) -> Confidence {
        let Self { error_ppb, hostile_ppm, colluding_ppm } = self;
        Confidence { error_ppb, hostile_ppm, colluding_ppm }
    }
}

/// What lies between hosts and coordinator.
#[derive(Clone, Copy, Debug, PartialEq, Deserialize)]
#[serde(deny_unknown_fields, default)]
pub struct NetworkPlan {
    /// The shortest way.
    pub latency: Time,
    /// What may come on top. A connection still delivers in order.
    pub jitter: Time,
    /// Messages that never arrive. Each breaks its connection.
    pub lost: Share,
    /// Messages that arrive twice.
    pub duplicated: Share,
    /// Messages that arrive up to `late_by` later.
    pub late: Share,
    /// How much later.
    pub late_by: Time,
}

/// What breaks. Jobs should outlast it: only then is it seen that everything still ends.
#[derive(Clone, Copy, Debug, Default, PartialEq, Deserialize)]
#[serde(deny_unknown_fields, default)]
pub struct FaultPlan {
    /// When all faults stop, of hosts, network and coordinator. Liars go on lying.
    pub end_at: Option<Time>,
    /// The mean time between two deaths of the coordinator.
    pub crash_every: Option<Time>,
    /// How long it stays dead.
    pub down_for: Time,
    /// Restarts at which the store is restored from a backup.
    pub restores: Share,
    /// Whether honest hosts may report a replica whose number was given out again, as after a
    /// restore or a duplicated lease. Otherwise the refusal of such a report fails the run.
    pub stale_reports: bool,
}

mod defaults {
    //! What a scenario need not say.

    use super::Time;

    pub(super) fn ends_by() -> Time {
        Time::ms(365 * 86_400_000)
    }

    pub(super) fn quorum() -> u8 {
        2
    }

    pub(super) fn replicas_max() -> u8 {
        16
    }

    pub(super) fn lease() -> Time {
        Time::ms(30 * 60_000)
    }

    pub(super) fn deadline() -> Time {
        Time::ms(7 * 86_400_000)
    }
}

impl Default for NetworkPlan {
    /// A good line, without faults.
    fn default() -> Self {
        Self {
            latency: Time::ms(20),
            jitter: Time::ms(60),
            lost: Share::default(),
            duplicated: Share::default(),
            late: Share::default(),
            late_by: Time::default(),
        }
    }
}

impl Scenario {
    /// Reads a scenario.
    ///
    /// # Errors
    /// What is wrong with it, and where.
    pub fn parse(text: &str) -> Result<Self, ScenarioError> {
        let scenario: Self = toml::from_str(text)?;
        check::check(&scenario)?;
        Ok(scenario)
    }

    /// How many hosts there are in all.
    #[must_use]
    pub fn hosts_total(&self) -> u32 {
        self.hosts.iter().map(|population| population.count).sum()
    }

    /// How often hosts of a population renew.
    #[must_use]
    pub fn heartbeat(&self, population: &Population) -> Span {
        let shortest = self.jobs.iter().map(|job| job.lease.span().0).min().unwrap_or_default();
        population.heartbeat.map_or(Span(shortest / 3), Time::span)
    }

    /// The coordinator's knobs.
    #[must_use]
    pub fn settings(&self) -> Settings {
        let default = Settings::default();
        Settings {
            open_enrolment: true,
            invalid_max: self.settings.invalid_max.unwrap_or(default.invalid_max),
            handing: if self.settings.as_asked { Handing::AsAsked } else { Handing::Metered },
            ..default
        }
    }
}

impl JobPlan {
    /// The policy that its manifest asks for.
    #[must_use]
    pub fn policy(&self) -> Policy {
        Policy {
            confidence: self.confidence.map(ConfidencePlan::confidence),
            quorum: self.quorum,
            replicas_max: self.replicas_max,
            deadline_ms: self.deadline.span(),
            lease_ms: self.lease.span(),
            cpu_ms_max: self.cpu.map_or(DEADLINE_MS_MAX, Time::span),
            priority: self.priority,
            ..Policy::default()
        }
    }

    /// The kind of its program.
    #[must_use]
    pub fn kind(&self) -> Kind {
        if self.resumable { Kind::Step } else { Kind::Command }
    }

    /// How many values each axis of its grid has, the one that changes slowest first.
    #[must_use]
    pub fn axes(&self) -> Vec<u32> {
        match self.sweep.map(|sweep| sweep.values(self.units)) {
            Some(values) if values < self.units => vec![self.units / values, values],
            _ if self.generations > 0 => vec![self.generations, self.units / self.generations],
            Some(_) | None => vec![self.units],
        }
    }

    /// CPU time that a unit takes on average on a host of speed 1.
    #[must_use]
    pub fn cost_mean(&self) -> Span {
        let factor = self.sweep.map_or(1.0, Sweep::factor_mean);
        scaled(self.cost.span(), factor)
    }
}
