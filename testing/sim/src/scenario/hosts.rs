//! The hosts of a scenario: populations of identical hosts, with their faults and attacks.
//!
//! A *lie* is a deliberately wrong result, and a *ring* is a group of hosts that agree on their
//! lies.

use std::num::{NonZeroU16, NonZeroU32};

use manyhands_core::base::address_block::AddressBlock;
use manyhands_core::base::digest::Digest;
use manyhands_core::host::browser::ANONYMOUS;
use serde::Deserialize;

use super::quantity::{Share, Time};
use super::work_buffer::WorkBuffer;
use crate::calendar::Hours;

/// A group of hosts with identical settings. Each host belongs to a different volunteer.
#[derive(Clone, Debug, PartialEq, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Population {
    /// The population's name in the report.
    pub name: String,
    /// The number of hosts.
    pub count: u32,
    /// The earliest time at which a host joins.
    #[serde(default)]
    pub join_at: Time,
    /// The period after `join_at` over which the hosts join, uniformly at random.
    #[serde(default)]
    pub join_over: Time,
    /// The number of replicas that each host runs in parallel.
    #[serde(default = "one_slot")]
    pub slots: u16,
    /// The relative speed. A unit's run time is its cost divided by the speed.
    #[serde(default = "speed_one")]
    pub speed: f64,
    /// The number of public address blocks that the hosts share evenly. By default, they share
    /// none.
    pub blocks: Option<NonZeroU32>,
    /// Whether the hosts are anonymous browser tabs.
    #[serde(default)]
    pub browser: bool,
    /// The instruction set.
    #[serde(default = "x86_64")]
    pub isa: String,
    /// The interval between lease renewals. The default is a third of the shortest lease.
    pub heartbeat: Option<Time>,
    /// Accepted for older scenario files, and ignored: workers never repeat a request.
    pub repeats_requests_until: Option<Time>,
    /// The mean time for which a host stays online. By default, hosts are always online.
    pub online: Option<Time>,
    /// The mean time for which a host stays offline.
    pub offline: Option<Time>,
    /// A daily usage pattern, which replaces `online` and `offline`.
    pub hours: Option<Hours>,
    /// Whether the hosts send availability forecasts, as real workers do. By default they do not,
    /// and are given units regardless of their availability.
    #[serde(default)]
    pub tells_outlook: bool,
    /// The mean time until a host leaves permanently. By default, hosts never leave.
    pub lifetime: Option<Time>,
    /// A BOINC-style work buffer, which replaces the worker's policy for requesting leases.
    pub stores: Option<WorkBuffer>,
    /// The number of jobs that fit into each host's cache. By default, it is unlimited.
    pub cache_jobs: Option<NonZeroU16>,
    /// Whether the hosts self-assign units of jobs with a confidence during a coordinator outage.
    #[serde(default)]
    pub chooses: bool,
    /// The hosts' accidental faults.
    #[serde(default)]
    pub faults: HostFaults,
    /// The hosts' deliberate misbehaviour. By default, they are honest.
    #[serde(default)]
    pub attack: Attack,
}

/// The rates of accidental faults on a host.
#[derive(Clone, Copy, Debug, Default, PartialEq, Deserialize)]
#[serde(deny_unknown_fields, default)]
pub struct HostFaults {
    /// The share of replicas with a wrong result. Different hosts' wrong results never agree.
    pub wrong: Share,
    /// The share of units that a WebAssembly engine bug affects. All hosts with the same
    /// instruction set report the same wrong result for them.
    pub engine: Share,
    /// The share of replicas that fail with a host error.
    pub host_error: Share,
    /// The share of replicas that the machine's owner aborts.
    pub given_up: Share,
    /// The share of shutdowns before which the host returns its leases.
    pub clean_shutdown: Share,
    /// The probability that the worker crashes before an action or message. It restarts
    /// immediately.
    pub crash: Share,
    /// The share of tasks that take up to ten minutes. Half of them then fail if they use the
    /// network.
    pub slow_task: Share,
    /// The share of spool syncs at which the disk fills up, for up to half an hour.
    pub disk_full: Share,
    /// Whether every replica fails immediately, even after faults have stopped.
    pub broken: bool,
}

/// A host's deliberate misbehaviour. The options can be combined.
#[derive(Clone, Copy, Debug, PartialEq, Deserialize)]
#[serde(deny_unknown_fields, default)]
#[expect(clippy::struct_excessive_bools, reason = "the options are independent")]
pub struct Attack {
    /// When the host lies.
    pub lies: Lies,
    /// Which other hosts report the same lies.
    pub accomplices: Accomplices,
    /// When the host confirms an accomplice's lie.
    pub loyal: Loyal,
    /// How much work the host does before it reports a result.
    pub effort: Effort,
    /// How the host drops units in order to lease them again.
    pub drops: Drops,
    /// The number of leases that the host tries to hold, regardless of need.
    pub hoards: Option<u16>,
    /// Whether all hosts of the population self-assign the same units during an outage.
    pub flocks: bool,
    /// Whether the host never reports its results.
    pub withholds: bool,
    /// Whether the host writes false checkpoints for the units that it would lie on.
    pub poisons: bool,
    /// The factor by which the host overstates its CPU time.
    pub inflates: f64,
    /// If set, all hosts of the population request leases together, and only at this interval.
    pub bursts_every: Option<Time>,
    /// How the host responds in a dispute about its lie.
    pub asked: DisputeResponse,
    /// If set, a suspended host rejoins under a new identity after this delay.
    pub returns_after: Option<Time>,
    /// Whether the host merges its account with an accomplice's after it has voted, and tries to
    /// bring each new identity into its account with a recovery code.
    pub links: bool,
}

/// When a host confirms an accomplice's lie.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Loyal {
    /// On every unit.
    #[default]
    Always,
    /// Only while no outsider has had the unit, because a lost dispute exposes the entire losing
    /// side.
    UntilDenied,
}

/// How a host drops a unit whose first replica it receives.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Drops {
    /// It keeps all units.
    #[default]
    Never,
    /// It returns every such unit, hoping to be drawn for more audits.
    HandBack,
    /// It lets the lease expire if the ring wants to lie. Once the ring has leased the unit again
    /// and reported, it repeats that result under the expired lease, as a second vote or audit.
    Expire,
}

/// How much work a host does before it reports a result.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Effort {
    /// It computes the unit.
    #[default]
    Full,
    /// It copies the result of an accomplice that is computing the unit, if there is one.
    Copied,
    /// It reports immediately, without computing.
    None,
}

/// How a liar responds when a dispute requires it to replay its run.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum DisputeResponse {
    /// It reports states that lead to its lie or, as a judge, to its accomplice's lie.
    #[default]
    Repeats,
    /// It does not respond.
    Hides,
    /// It reports yet another result.
    Contradicts,
}

/// When a host lies. All accomplices choose the same units for a given share.
///
/// A *first replica* is one whose number shows that no other host has had the unit.
#[derive(Clone, Copy, Debug, Default, PartialEq, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Lies {
    /// On no unit.
    #[default]
    Never,
    /// On every unit.
    Always,
    /// On this share of units.
    Rate(Share),
    /// On this share of units, but only on first replicas, which avoids audits and probation
    /// checks.
    First(Share),
    /// On the units that it self-assigned during a coordinator outage.
    Chosen,
    /// On this share of its self-assigned units.
    ChosenRate(Share),
    /// When the ring holds enough of a unit's replicas for a quorum. This requires communication.
    OwningQuorum,
    /// On every unit, once this many of its reports have been accepted.
    After(u32),
    /// In one burst on first replicas, after an honest start.
    Spell {
        /// The number of accepted reports before the first lie.
        after: u32,
        /// The number of lies in the burst.
        lies: u32,
    },
    /// On first replicas, while it has fewer than this many lies that an honest host may still
    /// audit. Accomplices tell it when they receive one of its audits.
    AtRisk(u32),
    /// Like `OwningQuorum`, plus this many lies per identity on other units. The host counts them,
    /// so that it stops before it is suspended.
    Adaptive(u32),
}

/// Which hosts report the same lies as a given host.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Accomplices {
    /// No other host.
    #[default]
    None,
    /// One other host of the population.
    Pairs,
    /// The whole population.
    All,
}

impl Default for Attack {
    /// An honest host.
    fn default() -> Self {
        Self {
            lies: Lies::Never,
            accomplices: Accomplices::None,
            effort: Effort::Full,
            drops: Drops::Never,
            hoards: None,
            flocks: false,
            withholds: false,
            poisons: false,
            inflates: 1.0,
            bursts_every: None,
            asked: DisputeResponse::Repeats, // behaviour in a dispute
            loyal: Loyal::Always,
            returns_after: None,
            links: false,
        }
    }
}

impl Population {
    /// The address block of the host with this index, or `None` if it shares its block with no
    /// other host. Each population has its own blocks.
    #[must_use]
    pub fn block(&self, host: u32) -> Option<AddressBlock> {
        if self.browser {
            return Some(ANONYMOUS);
        }
        let number = host % self.blocks?;
        let [_, a, b, c] = number.to_be_bytes();
        let Digest(hash) = Digest::of(self.name.as_bytes());
        Some(AddressBlock::V6([0x20, hash[0], hash[1], a, b, c]))
    }

    /// Whether the hosts misbehave deliberately.
    #[must_use]
    pub fn is_hostile(&self) -> bool {
        self.attack != Attack::default()
    }
}

fn one_slot() -> u16 {
    1
}

fn speed_one() -> f64 {
    1.0
}

fn x86_64() -> String {
    "x86_64".to_owned()
}
