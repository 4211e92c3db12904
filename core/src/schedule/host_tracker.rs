//! Tracks which hosts are connected and when their leases are expected to end.
//!
//! This state only guides scheduling, so it is not stored. After a restart, hosts announce
//! themselves again and their leases are read from the store.
//!
//! It also times the *rebalancing scans* that move work from busy to idle hosts
//! (`engine/work/balance.rs`).

mod absent;
mod groups;
mod tracked_host;
mod wakeups;

use std::collections::{BTreeMap, BTreeSet};

use self::absent::Absent;
use self::groups::Groups;
#[doc(hidden)]
pub use self::tracked_host::PREFETCH as STOCK;
pub use self::tracked_host::{Capacity, PREFETCH, PendingReplica, Presence};
use self::tracked_host::{LeaseCounts, TrackedHost};
use self::wakeups::Wakeups;
use crate::base::id::{HostId, JobId, ReplicaId};
use crate::base::time::{Span, Timestamp};
use crate::host::Host;
use crate::host::availability::AvailabilityForecast;
use crate::job::Job;
use crate::job::requirement::Misfit;

/// Maximum number of idle hosts that one scan considers.
const IDLE_HOSTS_MAX: usize = 256;

/// Maximum number of lease holders that one scan considers. The next scan continues after them.
const WINDOW: usize = 1_024;

/// Maximum number of absent workers that a decision considers.
const ABSENT_MAX: usize = 1_000;

/// Minimum time between two scans.
const SCAN_INTERVAL_MIN: Span = Span(100);

/// The delay after a scan. It doubles, up to the maximum, while scans find nothing.
const SCAN_BACKOFF_BASE: Span = Span::seconds(1);
const SCAN_BACKOFF_MAX: Span = Span::seconds(30);

/// All hosts that are connected or hold a lease, and the workers that may return.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct HostTracker {
    members: BTreeMap<HostId, TrackedHost>,
    /// Hosts with free slots that their last request could not fill.
    idle: BTreeSet<HostId>,
    /// Hosts that hold a lease.
    holders: BTreeSet<HostId>,
    /// The holder at which the next scan starts.
    window_from: Option<HostId>,
    leases: LeaseCounts,
    absent: Absent,
    groups: Groups,
    /// The total slots of all connected hosts.
    slots: u32,
    last_scan_at: Option<Timestamp>,
    /// The number of consecutive passes over all holders that found nothing.
    empty_passes: u32,
    next_scan_at: Option<Timestamp>,
    /// The engine's start time. No host could connect before it.
    started_at: Option<Timestamp>,
    pub(crate) wakeups: Wakeups,
}

impl HostTracker {
    /// Creates an empty tracker for an engine that starts at `now`.
    pub(crate) fn new(now: Timestamp) -> Self {
        Self { started_at: Some(now), ..Self::default() }
    }

    /// Records that a host has connected, or that its number of slots has changed.
    pub fn connect(&mut self, presence: Presence, now: Timestamp) {
        self.update(presence.host, now, |member, _| member.connect(presence));
    }

    /// Records that a host has disconnected.
    pub fn disconnect(&mut self, host: HostId, now: Timestamp) {
        if self.members.contains_key(&host) {
            self.update(host, now, |member, _| member.disconnect());
        }
    }

    /// Records a new lease with the estimated run time `run`.
    pub fn add_lease(&mut self, host: &Host, replica: ReplicaId, run: Span, now: Timestamp) {
        self.add_wide_lease(host, replica, (run, 1), now);
    }

    /// Records a new lease with its estimated run time and its number of cores.
    pub(crate) fn add_wide_lease(
        &mut self,
        host: &Host,
        replica: ReplicaId,
        size: (Span, u16),
        now: Timestamp,
    ) {
        let slots = host.capabilities.slots;
        self.update(host.id, now, |member, leases| {
            member.ensure_connected(slots);
            member.add_lease(replica, size, leases);
        });
    }

    /// Sets the cores of each job's leases, which a host's row does not have.
    pub(crate) fn restore_cores(&mut self, cores: &BTreeMap<JobId, u16>) {
        self.members.values_mut().for_each(|member| member.restore_cores(cores));
    }

    /// Like [`Host::fits`], but also checks that the host has enough cores at the moment.
    pub(crate) fn fits_now(&self, host: &Host, job: &Job) -> Result<(), Misfit> {
        host.fits(job)?;
        let needed = job.requirement.kind.cores();
        let offered = self.members.get(&host.id).map_or(needed, |member| member.cores);
        if needed > offered { Err(Misfit::Cores { needed, offered }) } else { Ok(()) }
    }

    /// The host's slots that are held by leases which a unit with this many cores cannot displace.
    pub(crate) fn slots_fixed_for(&self, host: HostId, cores: usize) -> usize {
        self.members.get(&host).map_or(0, |member| member.slots_fixed_for(cores))
    }

    /// Records how many of a host's slots its request left empty. Returns whether that number grew.
    pub fn set_idle_slots(&mut self, host: &Host, slots: usize, now: Timestamp) -> bool {
        let slots = u16::try_from(slots).unwrap_or(u16::MAX);
        self.update(host.id, now, |member, _| {
            member.ensure_connected(host.capabilities.slots);
            std::mem::replace(&mut member.idle_slots, slots) < slots
        })
    }

    /// Requests a refill once the host has a free slot, or less queued work than `threshold`.
    pub fn set_refill_threshold(&mut self, host: HostId, threshold: Span) {
        if let Some(member) = self.members.get_mut(&host) {
            member.refill_threshold = Some(threshold);
        }
    }

    /// Updates a host's tracked leases from its row. Returns whether it is now due for a refill.
    pub fn sync_leases(&mut self, host: &Host, now: Timestamp) -> bool {
        self.groups.sync(host);
        let member = self.members.get(&host.id);
        let is_tracked = member.is_some() || !host.leases.is_empty();
        if !member.is_some_and(|member| member.is_connected) {
            self.absent.insert(host);
        }
        is_tracked && self.update(host.id, now, |member, leases| member.sync(host, now, leases))
    }

    fn update<T>(
        &mut self,
        host: HostId,
        now: Timestamp,
        change: impl FnOnce(&mut TrackedHost, &mut LeaseCounts) -> T,
    ) -> T {
        let member = self.members.entry(host).or_insert_with(TrackedHost::new);
        let (slots, was_connected) = (member.active_slots(), member.is_connected);
        let (was_idle, was_holder) = (member.idle_slots > 0, member.has_leases());
        let result = change(member, &mut self.leases);
        member.advance(now);
        self.slots = self.slots - u32::from(slots) + u32::from(member.active_slots());
        update_membership(&mut self.idle, host, was_idle, member.idle_slots > 0);
        update_membership(&mut self.holders, host, was_holder, member.has_leases());
        if member.is_connected && !was_connected {
            self.absent.remove(host);
        }
        if member.is_unused() {
            self.members.remove(&host);
        }
        result
    }

    /// The total slots of all connected hosts, or 1 if there are none.
    #[must_use]
    pub fn slots(&self) -> usize {
        self.slots.max(1) as usize
    }

    /// The host's slots and queued work.
    #[must_use]
    pub fn capacity(&self, host: &Host) -> Capacity {
        let slots = usize::from(host.capabilities.slots);
        let untracked = Capacity { slots, free_slots: slots, queued: Span::ZERO };
        self.members.get(&host.id).map_or(untracked, |it| it.capacity(host.capabilities.slots))
    }

    /// Whether the host is connected and not paused.
    #[must_use]
    pub fn is_working(&self, host: HostId) -> bool {
        self.members.get(&host).is_some_and(|member| member.active_slots() > 0)
    }

    /// The hosts that are connected and not paused.
    pub(crate) fn working(&self) -> impl Iterator<Item = HostId> {
        self.members.iter().filter(|(_, member)| member.active_slots() > 0).map(|(host, _)| *host)
    }

    /// The connected hosts, including paused ones.
    pub(crate) fn connected(&self) -> impl Iterator<Item = HostId> {
        self.members.iter().filter(|(_, member)| member.is_connected).map(|(host, _)| *host)
    }

    /// The absent workers that are most likely to return.
    pub(crate) fn absent(&self) -> impl Iterator<Item = HostId> {
        self.absent.iter().take(ABSENT_MAX)
    }

    /// Whether more workers have left than [`absent`](Self::absent) lists.
    pub(crate) fn has_many_absent(&self) -> bool {
        self.absent.iter().len() > ABSENT_MAX
    }

    /// The hosts that are expected to be available: first the connected ones, then the absent ones.
    pub(crate) fn roster(&self) -> impl Iterator<Item = HostId> {
        self.connected().chain(self.absent())
    }

    /// The [`roster`](Self::roster), or all hosts of the job's group with the connected ones first.
    pub(crate) fn roster_for<'a>(&'a self, job: &'a Job) -> Box<dyn Iterator<Item = HostId> + 'a> {
        let Some(group) = &job.restrictions.group else { return Box::new(self.roster()) };
        let is_connected = |id: &HostId| self.members.get(id).is_some_and(|it| it.is_connected);
        let members = self.groups.members(group);
        Box::new(
            members.clone().filter(is_connected).chain(members.filter(move |id| !is_connected(id))),
        )
    }

    /// The [`working`](Self::working) hosts, within the job's group if it has one.
    pub(crate) fn working_for<'a>(&'a self, job: &'a Job) -> Box<dyn Iterator<Item = HostId> + 'a> {
        match &job.restrictions.group {
            Some(group) => Box::new(self.groups.members(group).filter(|id| self.is_working(*id))),
            None => Box::new(self.working()),
        }
    }

    /// Whether any host holds a lease of the job.
    pub(crate) fn has_leases(&self, job: JobId) -> bool {
        self.leases.contains(job)
    }

    /// Whether the host is likely to respond to an assignment. An idle host sends no messages, so
    /// its `seen_at` alone is not enough to tell.
    pub(crate) fn is_expected(&self, host: &Host, lease: Span, now: Timestamp) -> bool {
        self.is_working(host.id) || host.was_seen_recently(lease, now)
    }

    /// The time for which the host has been disconnected and silent while the engine was running.
    pub(crate) fn absence(&self, host: &Host, now: Timestamp) -> Span {
        if self.is_working(host.id) || self.is_paused(host.id) {
            return Span::ZERO;
        }
        now.since(self.started_at.map_or(host.seen_at, |at| at.max(host.seen_at)))
    }

    /// The availability that the host reported in its last lease request.
    pub(crate) fn availability(&self, host: HostId) -> AvailabilityForecast {
        self.members.get(&host).map_or(AvailabilityForecast::ALWAYS, |member| member.availability)
    }

    pub(crate) fn set_availability(&mut self, host: HostId, availability: AvailabilityForecast) {
        if let Some(member) = self.members.get_mut(&host) {
            member.availability = availability;
        }
    }

    /// Whether the host is connected, but paused by its owner.
    #[must_use]
    pub fn is_paused(&self, host: HostId) -> bool {
        self.members.get(&host).is_some_and(TrackedHost::is_paused)
    }

    /// The time of the next rebalancing scan, if one is scheduled.
    #[must_use]
    pub fn rebalance_at(&self) -> Option<Timestamp> {
        self.next_scan_at
    }

    /// Schedules a rebalancing scan as early as allowed, and returns its time.
    pub fn schedule_rebalance(&mut self, now: Timestamp) -> Timestamp {
        let earliest = self.last_scan_at.map_or(now, |at| at.plus(SCAN_INTERVAL_MIN)).max(now);
        let at = self.next_scan_at.map_or(earliest, |planned| planned.min(earliest));
        self.next_scan_at = Some(at);
        at
    }

    /// Records a finished scan, and schedules another if there are still idle hosts and leases.
    pub fn finish_rebalance(&mut self, has_moved_work: bool, now: Timestamp) {
        let next_holder = self.holders_from_window().nth(WINDOW);
        let is_pass_complete = next_holder.is_none();
        self.window_from = next_holder;
        let empty_passes = self.empty_passes.saturating_add(is_pass_complete.into());
        self.empty_passes = if has_moved_work { 0 } else { empty_passes };
        let backoff = SCAN_BACKOFF_BASE.doubled(self.empty_passes, SCAN_BACKOFF_MAX);
        let next_at = now.plus(if is_pass_complete { backoff } else { SCAN_BACKOFF_BASE });
        let is_needed = !self.idle.is_empty() && !self.holders.is_empty();
        (self.last_scan_at, self.next_scan_at) = (Some(now), is_needed.then_some(next_at));
    }

    fn holders_from_window(&self) -> impl Iterator<Item = HostId> {
        self.holders.range(self.window_from.unwrap_or(HostId(0))..).copied()
    }

    /// The lease holders that the next scan covers.
    fn window(&self) -> impl Iterator<Item = (HostId, &TrackedHost)> {
        let hosts = self.holders_from_window().take(WINDOW);
        hosts.filter_map(|host| Some((host, self.members.get(&host)?)))
    }

    /// The idle hosts, each with its number of empty slots.
    pub fn idle(&self) -> impl Iterator<Item = (HostId, usize)> {
        let idle = self.idle.iter().filter_map(|host| Some((*host, self.members.get(host)?)));
        idle.map(|(host, member)| (host, member.idle_slots.into())).take(IDLE_HOSTS_MAX)
    }

    /// The unstarted replicas that can be recalled from their hosts, latest expected finish first.
    #[must_use]
    pub fn recallable(&self, now: Timestamp) -> Vec<PendingReplica> {
        let hosts = self.window().filter(|(_, it)| it.has_queued() && it.may_recall(now));
        let mut replicas: Vec<PendingReplica> =
            hosts.flat_map(|(host, member)| member.unstarted(host, now)).collect();
        replicas.sort_by_key(|pending| std::cmp::Reverse(pending.left));
        replicas
    }

    /// Records a recall, so that the host has time to respond before the next one.
    pub fn record_recall(&mut self, host: HostId, now: Timestamp) {
        if let Some(member) = self.members.get_mut(&host) {
            member.recalled_at = Some(now);
        }
    }

    /// Up to `limit` replicas of the next scan with the most remaining time, longest first.
    #[must_use]
    pub fn slowest(&self, now: Timestamp, limit: usize) -> Vec<PendingReplica> {
        let replicas = self.window().flat_map(|(host, member)| member.pending(host, now));
        let mut slowest: Vec<PendingReplica> = Vec::new();
        for pending in replicas {
            let at = slowest.partition_point(|other| other.left >= pending.left);
            if at < limit {
                slowest.insert(at, pending);
                slowest.truncate(limit);
            }
        }
        slowest
    }

    /// The longest estimated remaining time among a job's leased replicas.
    #[must_use]
    pub fn longest(&self, job: JobId, now: Timestamp) -> Option<Span> {
        let replicas = self.members.iter().flat_map(|(host, member)| member.pending(*host, now));
        replicas.filter(|pending| pending.replica.unit.job == job).map(|pending| pending.left).max()
    }

    /// The leased replicas of a job, each with its host and the time for which it has run.
    pub(crate) fn leases_of(
        &self,
        job: JobId,
        now: Timestamp,
    ) -> impl Iterator<Item = (HostId, ReplicaId, Span)> {
        let holders = self.holders.iter().filter_map(|host| Some((*host, self.members.get(host)?)));
        let leases = holders.flat_map(move |(host, member)| {
            member.elapsed(now).map(move |(replica, elapsed)| (host, replica, elapsed))
        });
        leases.filter(move |(_, replica, _)| replica.unit.job == job)
    }

    /// The hosts that hold a lease of the job.
    pub fn holders(&self, job: JobId, now: Timestamp) -> BTreeSet<HostId> {
        let replicas = self.members.iter().flat_map(|(host, member)| member.pending(*host, now));
        replicas.filter(|it| it.replica.unit.job == job).map(|it| it.host).collect()
    }

    /// The time for which a replica has run.
    pub(crate) fn elapsed(&self, host: HostId, replica: ReplicaId, now: Timestamp) -> Span {
        let mut replicas = self.members.get(&host).into_iter().flat_map(|it| it.elapsed(now));
        replicas.find(|(other, _)| *other == replica).map_or(Span::ZERO, |(_, elapsed)| elapsed)
    }

    /// A replica's estimated remaining time.
    #[must_use]
    pub fn time_left(&self, host: HostId, replica: ReplicaId, now: Timestamp) -> Option<Span> {
        let mut replicas = self.members.get(&host)?.pending(host, now);
        replicas.find(|pending| pending.replica == replica).map(|pending| pending.left)
    }
}

fn update_membership(set: &mut BTreeSet<HostId>, host: HostId, was_member: bool, is_member: bool) {
    if is_member && !was_member {
        set.insert(host);
    } else if was_member && !is_member {
        set.remove(&host);
    }
}
