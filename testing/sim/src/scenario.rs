//! The description of a run: jobs, hosts, network and faults. It is parsed from TOML, and unknown
//! keys are rejected.

mod hosts;
mod parse;
mod quantity;
mod sweep;
mod work_buffer;

use manyhands_core::api::settings::{LeaseSizing, Settings};
use manyhands_core::base::limits::DEADLINE_MS_MAX;
use manyhands_core::base::time::Span;
use manyhands_core::internal::{Isa, NativeApp};
use manyhands_core::job::policy::Policy;
use manyhands_core::job::requirement::Kind;
use manyhands_core::trust::Confidence;
use serde::Deserialize;

pub use self::hosts::{
    Accomplices, Attack, DisputeResponse, Drops, Effort, HostFaults, Lies, Loyal, Population,
};
pub use self::parse::ScenarioError;
pub use self::quantity::{Share, Time};
pub use self::sweep::Sweep;
pub use self::work_buffer::WorkBuffer;
#[doc(hidden)]
pub use crate::compat::{Asked, Stores};
use crate::random::scaled;

/// All inputs of a run except the seed.
#[derive(Clone, Debug, PartialEq, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Scenario {
    /// A one-line description.
    pub title: String,
    /// The number of commands between invariant checks of the store. 0 checks only at the end.
    #[serde(default)]
    pub check_every: u32,
    /// The time after which an unfinished run fails.
    #[serde(default = "defaults::ends_by")]
    pub ends_by: Time,
    /// Overrides of the coordinator's settings.
    #[serde(default)]
    pub settings: SettingsPlan,
    /// The jobs to submit.
    pub jobs: Vec<JobPlan>,
    /// The populations of hosts.
    pub hosts: Vec<Population>,
    /// The network's latency and faults.
    #[serde(default)]
    pub network: NetworkPlan,
    /// The coordinator's faults, and the time when all faults stop.
    #[serde(default)]
    pub faults: FaultPlan,
}

/// Overrides of the coordinator's default settings.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct SettingsPlan {
    /// The number of invalid results after which a host is suspended.
    pub invalid_max: Option<u32>,
    /// Whether the engine grants lease requests in full and never recalls leases.
    #[serde(default)]
    pub as_asked: bool,
}

/// A job, with the true cost and behaviour of its units.
#[derive(Clone, Copy, Debug, PartialEq, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct JobPlan {
    /// The time of submission.
    #[serde(default)]
    pub submit_at: Time,
    /// The number of units.
    pub units: u32,
    /// The CPU time of a unit on a host of speed 1. In a sweep, this is the cost of the first unit.
    pub cost: Time,
    /// The variation of costs: a unit takes between `1 - spread` and `1 + spread` times `cost`.
    #[serde(default)]
    pub spread: Share,
    /// Makes costs grow along an axis of the job's parameters.
    pub sweep: Option<Sweep>,
    /// The CPU time limit of a replica. By default, there is none.
    pub cpu: Option<Time>,
    /// Whether another host can resume the program from a checkpoint.
    #[serde(default)]
    pub resumable: bool,
    /// The share of units on which the program itself fails.
    #[serde(default)]
    pub failing: Share,
    /// The confidence to verify results with, instead of a quorum.
    pub confidence: Option<ConfidencePlan>,
    /// The number of replicas that must agree.
    #[serde(default = "defaults::quorum")]
    pub quorum: u8,
    /// The maximum number of replicas of a unit.
    #[serde(default = "defaults::replicas_max")]
    pub replicas_max: u8,
    /// How long a lease lasts without renewal.
    #[serde(default = "defaults::lease")]
    pub lease: Time,
    /// How long a lease can last with renewals.
    #[serde(default = "defaults::deadline")]
    pub deadline: Time,
    /// Jobs of higher priority are served first.
    #[serde(default)]
    pub priority: u8,
    /// Arranges the units in chains of this length, in which each unit reads the previous one's
    /// output. 0 makes the units independent.
    #[serde(default)]
    pub generations: u32,
    /// The number of units of the previous job that each unit reads.
    #[serde(default)]
    pub gathers: u32,
    /// Whether submission waits until all earlier jobs have ended.
    #[serde(default)]
    pub after_earlier: bool,
    /// If set, the job is native, and each unit holds this many slots for its `cost`.
    pub cores: Option<u16>,
}

/// The TOML form of a [`Confidence`].
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct ConfidencePlan {
    /// The acceptable share of wrong results, in parts per billion.
    pub error_ppb: u32,
    /// The assumed share of work done by hostile hosts, in parts per million.
    pub hostile_ppm: u32,
    /// The assumed share of work done by colluding hosts, in parts per million.
    pub colluding_ppm: u32,
}

impl ConfidencePlan {
    pub(crate) fn confidence(self) -> Confidence {
        let Self { error_ppb, hostile_ppm, colluding_ppm } = self;
        Confidence { error_ppb, hostile_ppm, colluding_ppm }
    }
}

/// The latency and fault rates of the network.
#[derive(Clone, Copy, Debug, PartialEq, Deserialize)]
#[serde(deny_unknown_fields, default)]
pub struct NetworkPlan {
    /// The minimum one-way delay.
    pub latency: Time,
    /// The maximum random extra delay. A connection still delivers in order.
    pub jitter: Time,
    /// The share of messages that are lost. A loss breaks the connection.
    pub lost: Share,
    /// The share of messages that arrive twice.
    pub duplicated: Share,
    /// The share of messages that are held back for up to `late_by`.
    pub late: Share,
    /// The maximum extra delay of a late message.
    pub late_by: Time,
}

/// The fault schedule. Jobs should outlast the faults, so that the run tests recovery from them.
#[derive(Clone, Copy, Debug, Default, PartialEq, Deserialize)]
#[serde(deny_unknown_fields, default)]
pub struct FaultPlan {
    /// When all host, network and coordinator faults stop. Attacks continue.
    pub end_at: Option<Time>,
    /// The mean time between coordinator crashes.
    pub crash_every: Option<Time>,
    /// How long the coordinator stays down after a crash.
    pub down_for: Time,
    /// The share of restarts at which the store is, alternately, backed up or restored.
    pub restores: Share,
    /// Whether honest hosts may report a replica whose number has been reused, as after a restore
    /// or a duplicated lease. Otherwise, the refusal of such a report fails the run.
    pub stale_reports: bool,
}

mod defaults {
    //! Default values for optional keys.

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
    /// A fast network without faults.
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
    /// The total number of hosts.
    #[must_use]
    pub fn hosts_total(&self) -> u32 {
        self.hosts.iter().map(|population| population.count).sum()
    }

    /// The interval between lease renewals for the hosts of a population.
    #[must_use]
    pub fn heartbeat(&self, population: &Population) -> Span {
        let shortest = self.jobs.iter().map(|job| job.lease.span().0).min().unwrap_or_default();
        population.heartbeat.map_or(Span(shortest / 3), Time::span)
    }

    /// The coordinator's settings for this scenario.
    #[must_use]
    pub fn settings(&self) -> Settings {
        let default = Settings::default();
        Settings {
            open_enrolment: true,
            invalid_max: self.settings.invalid_max.unwrap_or(default.invalid_max),
            handing: if self.settings.as_asked {
                LeaseSizing::AsAsked // grant every requested lease
            } else {
                LeaseSizing::Metered
            },
            ..default
        }
    }
}

impl JobPlan {
    /// The policy in the job's manifest.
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

    /// The kind of the job's program.
    #[must_use]
    pub fn kind(&self) -> Kind {
        match self.cores {
            Some(cores) => {
                Kind::Native(NativeApp { cores, isa: Isa::X86_64, is_pinned: self.quorum > 1 })
            }
            None if self.resumable => Kind::Step,
            None => Kind::Command,
        }
    }

    /// The number of values on each parameter axis, starting with the axis that changes slowest.
    #[must_use]
    pub fn axes(&self) -> Vec<u32> {
        match self.sweep.map(|sweep| sweep.values(self.units)) {
            Some(values) if values < self.units => vec![self.units / values, values],
            _ if self.generations > 0 => vec![self.generations, self.units / self.generations],
            Some(_) | None => vec![self.units],
        }
    }

    /// The mean CPU time of a unit on a host of speed 1.
    #[must_use]
    pub fn cost_mean(&self) -> Span {
        let factor = self.sweep.map_or(1.0, Sweep::factor_mean);
        scaled(self.cost.span(), factor)
    }
}
