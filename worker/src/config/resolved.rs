//! The worker's validated configuration, with all defaults filled in.

use std::net::SocketAddr;
use std::num::NonZeroU32;
use std::path::PathBuf;

use manyhands_core::base::time::Span;
use manyhands_core::internal::MemoryLimit;
use manyhands_core::worker::energy::{CORE_POWER, Power};
use manyhands_core::worker::governor::limits::{Limits, Machine};
use manyhands_core::worker::memory::MemoryBudget;
use manyhands_core::worker::self_assign::AWAY_AFTER;
use manyhands_net::internal::LanEndpoint;
use manyhands_proto::invite::Invite;

use super::bounds::{check_name, require};
use super::disk;
use super::error::ConfigError;
use super::policy::UsagePolicy;
use super::project::{self, ProjectConfig};
use super::raw::{Fault, RawConfig, Slots};
use super::sharing::Sharing;
use crate::probe;
use crate::slots::Priority;

/// The least memory in which a program can run.
const SLOT_MEMORY_BYTES_MIN: u64 = 1 << 20;

const UNTIL_IDLE_MAX: Span = Span::hours(7 * 24);

/// Enough for one large module and its inputs.
const CACHE_BYTES_MIN: u64 = 1 << 20;

/// Assumed if the system does not report its memory size.
const MEMORY_BYTES_GUESS: u64 = 1 << 30;

/// A worker's complete, validated configuration.
#[derive(Clone, Debug, PartialEq, Eq)]
#[expect(clippy::struct_excessive_bools, reason = "the settings are independent")]
pub struct Config {
    /// The projects to compute for: at least one, each with a different coordinator.
    pub projects: Vec<ProjectConfig>,
    /// Whether the settings use the single `invite` key. It has no effect.
    pub is_exclusive: bool,
    /// Folder for the key, the spool and the cache.
    pub data_dir: PathBuf,
    /// The machine's public name. If empty, `host-` followed by the start of its key.
    pub nickname: String,
    /// The number of programs that run concurrently.
    pub slots: NonZeroU32,
    /// The scheduling priority of programs.
    pub priority: Priority,
    /// The memory limit of one program.
    pub slot_memory_bytes: u64,
    /// The memory limit of one native unit, which may exceed 4 GiB.
    pub native_memory_bytes: u64,
    /// The size limit of the blob caches, for all projects together.
    pub cache_bytes_max: u64,
    /// The size limit of everything in the data folder.
    pub disk_bytes_max: u64,
    /// The interval between checkpoints of a running program.
    pub checkpoint_interval: Span,
    /// Larger checkpoints are not uploaded.
    pub checkpoint_upload_bytes_max: u64,
    /// Whether the machine's owner has turned the optimising tier on.
    pub optimising_tier: bool,
    /// The time limit for a graceful shutdown.
    pub drain_grace: Span,
    /// Whether to search the local network if no known coordinator address responds.
    pub lan: bool,
    /// How long an outage must last before the worker self-assigns units. `None` disables this.
    pub choose_after: Option<Span>,
    /// If set, the worker exits after this long without work.
    pub until_idle: Option<Span>,
    /// When the machine may be used, and how much of it.
    pub owner: UsagePolicy,
    /// Whether to compute regardless of user activity and other programs.
    pub always: bool,
    /// The machine's memory size, measured or assumed.
    pub memory_bytes: u64,
    /// The extra power that a busy core draws.
    pub core_power: Power,
    /// If set, the web page opens on this address at startup.
    pub page: Option<SocketAddr>,
    /// The settings file that the web page edits.
    pub settings: PathBuf,
    /// How blobs are shared with other workers.
    pub sharing: Sharing,
    /// Fault injection for tests.
    pub fault: Option<Fault>,
}

impl Config {
    /// Validates `raw`, and fills in defaults that suit this machine.
    ///
    /// # Errors
    /// [`ConfigError::Missing`] without an invite or data folder, and [`ConfigError::OutOfBounds`]
    /// for an invalid value.
    pub fn new(raw: RawConfig) -> Result<Self, ConfigError> {
        let slots = match raw.slots.unwrap_or(Slots::Auto) {
            Slots::Auto => probe::cores(),
            Slots::Count(count) => count,
        };
        let memory_bytes = probe::memory_bytes().unwrap_or(MEMORY_BYTES_GUESS);
        let share_bytes = raw.slot_memory.unwrap_or_else(|| default_share(memory_bytes, slots));
        let memory_bytes = memory_bytes.max(share_bytes.saturating_mul(2 * u64::from(slots.get())));
        let owner = raw.policy(memory_bytes)?;
        let share_bytes =
            raw.slot_memory.unwrap_or_else(|| share_within(&owner.limits, share_bytes, slots));
        let budget = MemoryBudget::new(slots.get(), share_bytes, &owner.limits);
        let slot_memory_bytes = raw.slot_memory.unwrap_or_else(|| budget.program_bytes_max());
        let always = raw.is_always();
        let is_exclusive = raw.invite.is_some();
        let projects = project::resolve(raw.invite, raw.project)?;
        let data_dir = raw.data_dir.ok_or(ConfigError::Missing {
            key: "data_dir",
            hint: "choose a data folder in the settings file or with --data",
        })?;
        let settings = raw.settings.unwrap_or_else(|| data_dir.join("settings.toml"));
        let pilot_priority = raw.until_idle.map(|_| Priority::Inherited);
        let (cache_bytes_max, disk_bytes_max) =
            disk::resolve(raw.cache_max, raw.disk_max, disk::native_bytes(&projects, slots))?;
        let config = Self {
            projects,
            is_exclusive,
            data_dir,
            nickname: raw.nickname.unwrap_or_default(),
            slots,
            priority: raw.priority.or(pilot_priority).unwrap_or_default(),
            slot_memory_bytes,
            native_memory_bytes: raw.slot_memory.unwrap_or_else(|| budget.native_bytes_max()),
            cache_bytes_max,
            disk_bytes_max,
            checkpoint_interval: raw.checkpoint_interval.unwrap_or(Span::seconds(30)),
            checkpoint_upload_bytes_max: raw.checkpoint_upload_max.unwrap_or(16 << 20),
            optimising_tier: raw.optimising_tier.unwrap_or(false),
            drain_grace: raw.drain_grace.unwrap_or(Span::seconds(20)),
            lan: raw.lan.unwrap_or(true),
            choose_after: (raw.chooses != Some(false))
                .then(|| raw.choose_after.unwrap_or(AWAY_AFTER)),
            until_idle: raw.until_idle,
            owner,
            always,
            memory_bytes,
            core_power: raw.core_watts.map_or(CORE_POWER, Power::watts),
            page: raw.page.listen,
            settings,
            sharing: Sharing::new(raw.peers)?,
            fault: raw.fault,
        };
        config.check().map(|()| config)
    }

    /// The resources that the governor divides.
    pub(crate) fn machine(&self) -> Machine {
        let (slots, slot_bytes) = (self.slots.get(), self.slot_share_bytes());
        Machine { cores: probe::cores().get(), slots, slot_bytes }
    }

    /// Checks that the values are within their ranges.
    fn check(&self) -> Result<(), ConfigError> {
        check_name("nickname", &self.nickname)?;
        let is_nearby = |it: &ProjectConfig| matches!(it.invite.endpoint(), LanEndpoint(_));
        let is_reachable = self.lan || !self.projects.iter().any(is_nearby);
        require("lan", is_reachable, "must be true for a `lan#KEY` invite")?;
        let memory = self.slot_memory_bytes >= SLOT_MEMORY_BYTES_MIN;
        require("slot_memory", memory, "must be at least 1 MiB")?;
        let per_project = self.cache_bytes_max / self.projects.len() as u64;
        require(
            "cache_max",
            per_project >= CACHE_BYTES_MIN,
            "must be at least 1 MiB for each project",
        )?;
        let interval = (Span::seconds(1)..=Span::hours(24)).contains(&self.checkpoint_interval);
        require("checkpoint_interval", interval, "must be between 1 s and 24 h")?;
        let watts = (Power::watts(1)..=Power::watts(100)).contains(&self.core_power);
        require("core_watts", watts, "must be between 1 and 100")?;
        let is_loopback = self.page.is_none_or(|listen| listen.ip().is_loopback());
        require("page.listen", is_loopback, "must be a loopback address, such as 127.0.0.1:7655")?;
        require("drain_grace", self.drain_grace <= Span::hours(1), "must be at most 1 h")?;
        let idle =
            self.until_idle.is_none_or(|it| (Span::seconds(1)..=UNTIL_IDLE_MAX).contains(&it));
        require("until_idle", idle, "must be between 1 s and 168 h")
    }

    /// Returns the usage policy of edited settings, provided that a worker could start with them.
    /// Values that may come from the command line are taken from `self`.
    pub(crate) fn policy_from(&self, mut raw: RawConfig) -> Result<UsagePolicy, ConfigError> {
        raw.always = Some(self.always);
        raw.invite = None;
        raw.project = self.projects.iter().cloned().map(Into::into).collect();
        raw.data_dir = Some(self.data_dir.clone());
        Self::new(raw.clone())?;
        let faked_sensors = raw.sensors_from.take().or_else(|| self.owner.faked_sensors.clone());
        Ok(UsagePolicy { faked_sensors, ..raw.policy(self.memory_bytes)? })
    }

    /// The part of the disk limit that is not set aside for native jobs.
    pub(crate) fn shared_disk_bytes_max(&self) -> u64 {
        self.disk_bytes_max.saturating_sub(disk::native_bytes(&self.projects, self.slots))
    }

    /// The memory of each slot while all of them are busy.
    pub(crate) fn slot_share_bytes(&self) -> u64 {
        let bytes = self.slot_memory_bytes.min(default_share(self.memory_bytes, self.slots));
        share_within(&self.owner.limits, bytes, self.slots)
    }

    /// The memory budget under the owner's current limits.
    pub(crate) fn memory_budget(&self) -> MemoryBudget {
        MemoryBudget::new(self.slots.get(), self.slot_share_bytes(), &self.owner.limits)
    }

    /// The limit on all memory, while the machine is in use or idle.
    pub(crate) fn memory_limit(&self, is_in_use: bool) -> MemoryLimit {
        let Limits { in_use, idle, .. } = self.owner.limits;
        let default = Limits::gentle(self.memory_bytes).idle.memory_bytes;
        let is_lower = is_in_use && in_use.memory_bytes != default;
        let bytes = idle.memory_bytes.min(if is_lower { in_use.memory_bytes } else { u64::MAX });
        MemoryLimit { bytes, is_strict: bytes != default }
    }

    /// A project's sharing settings. Only the first project uses a configured listen address.
    pub(crate) fn sharing_for(&self, project: &Invite) -> Sharing {
        let is_first =
            self.projects.first().is_some_and(|it| project::same_coordinator(&it.invite, project));
        Sharing { listen: self.sharing.listen.filter(|_| is_first), ..self.sharing }
    }
}

/// Half of the machine's memory, divided among the slots.
fn default_share(memory_bytes: u64, slots: NonZeroU32) -> u64 {
    memory_bytes / 2 / u64::from(slots.get())
}

/// Reduces a slot's share so that all slots fit into the owner's limit.
fn share_within(limits: &Limits, bytes: u64, slots: NonZeroU32) -> u64 {
    bytes.min((limits.idle.memory_bytes / u64::from(slots.get())).max(SLOT_MEMORY_BYTES_MIN))
}
