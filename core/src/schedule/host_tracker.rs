//! Tracks which hosts are connected and when their leases are expected to end.
//!
//! This state only guides scheduling, so it is not stored. After a restart, hosts announce
//! themselves again and leases are read from their rows.

mod absent;
mod tracked_host;
mod wakeups;

use std::collections::{BTreeMap, BTreeSet};

use self::absent::Absent;
use self::tracked_host::{LeaseCounts, TrackedHost};
pub use self::tracked_host::{PendingReplica, Presence, STOCK};
use self::wakeups::Wakeups;
use crate::base::id::{HostId, JobId, ReplicaId};
use crate::base::time::{Span, Timestamp};
use crate::host::Host;
use crate::host::availability::AvailabilityForecast;

/// Idle hosts that one look takes into account.
const LOOKED_AT_MAX: usize = 256;

/// Lease holders that one look takes into account. The next look continues after them.
const WINDOW: usize = 1_024;

/// Absent workers that a decision takes into account.
const ABSENT_MAX: usize = 1_000;

/// Looks at what hosts hold are at least so far apart.
const LOOKS_APART: Span = Span(100);

/// Looks in vain become rarer, from one to the other of these.
const LOOK_AGAIN: (Span, Span) = (Span::seconds(1), Span::seconds(30));

/// All hosts that are connected or hold a lease, and the workers that may return.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct HostTracker {
    members: BTreeMap<HostId, TrackedHost>,
    /// Those with slots for which there was nothing.
    idle: BTreeSet<HostId>,
    /// Those with a lease.
    holders: BTreeSet<HostId>,
    /// Where among those the next look starts.
    window_from: Option<HostId>,
    leases: LeaseCounts,
    absent: Absent,
    /// Slots of all that are here.
    slots: u32,
    looked_at: Option<Timestamp>,
    /// How many looks were in vain since there was one that was not.
    looks_in_vain: u32,
    looks_at: Option<Timestamp>,
    /// When the engine started. No host could be heard before that.
    started_at: Option<Timestamp>,
    pub(crate) wakeups: Wakeups,
}

impl HostTracker {
    /// The hosts of an engine that starts now.
    pub(crate) fn starting(now: Timestamp) -> Self {
        Self { started_at: Some(now), ..Self::default() }
    }

    /// A host is here, with so many slots.
    pub fn comes(&mut self, presence: Presence, now: Timestamp) {
        self.change(presence.host, now, |member, _| member.comes(presence, now));
    }

    /// A host is not here any more.
    pub fn goes(&mut self, host: HostId, now: Timestamp) {
        if self.members.contains_key(&host) {
            self.change(host, now, |member, _| member.goes(now));
        }
    }

    /// A host was leased something that is likely to take it so long.
    pub fn leased(&mut self, host: &Host, replica: ReplicaId, run: Span, now: Timestamp) {
        let slots = host.capabilities.slots;
        self.change(host.id, now, |member, leases| {
            member.meet(slots, now);
            member.take(replica, run, leases);
        });
    }

    /// A host asked, and so many of its slots got nothing; whether these are more than before.
    pub fn lacks(&mut self, host: &Host, slots: usize, now: Timestamp) -> bool {
        let (usual, slots) = (host.capabilities.slots, u16::try_from(slots).unwrap_or(u16::MAX));
        self.change(host.id, now, |member, _| {
            member.meet(usual, now);
            std::mem::replace(&mut member.lacks, slots) < slots
        })
    }

    /// A host got what it may have now. It is to be told when one of its slots has nothing to do, or less than this is in store.
    pub fn serve(&mut self, host: HostId, until: Span) {
        if let Some(member) = self.members.get_mut(&host) {
            member.served_until = Some(until);
        }
    }

    /// Takes up which leases a host holds; whether it was served and may have more now.
    pub fn keep(&mut self, host: &Host, now: Timestamp) -> bool {
        let member = self.members.get(&host.id);
        let is_tracked = member.is_some() || !host.leases.is_empty();
        if !member.is_some_and(|member| member.is_here) {
            self.absent.insert(host);
        }
        is_tracked && self.change(host.id, now, |member, leases| member.keep(host, now, leases))
    }

    fn change<T>(
        &mut self,
        host: HostId,
        now: Timestamp,
        change: impl FnOnce(&mut TrackedHost, &mut LeaseCounts) -> T,
    ) -> T {
        let member = self.members.entry(host).or_insert_with(|| TrackedHost::unmet(now));
        let (slots, was_here) = (member.present_slots(), member.is_here);
        let (was_idle, was_holder) = (member.lacks > 0, member.holds());
        let changed = change(member, &mut self.leases);
        member.begin(now);
        self.slots = self.slots - u32::from(slots) + u32::from(member.present_slots());
        mark(&mut self.idle, host, was_idle, member.lacks > 0);
        mark(&mut self.holders, host, was_holder, member.holds());
        if member.is_here && !was_here {
            self.absent.remove(host);
        }
        if member.is_forgettable() {
            self.members.remove(&host);
        }
        changed
    }

    /// Slots of all that are here, at least one.
    #[must_use]
    pub fn slots(&self) -> usize {
        self.slots.max(1) as usize
    }

    /// How many slots a host has, how many of them have nothing to do, and how much work waits behind the others.
    #[must_use]
    pub fn room(&self, host: &Host) -> (usize, usize, Span) {
        let usual = host.capabilities.slots;
        let unmet = (usize::from(usual), usize::from(usual), Span::ZERO);
        self.members.get(&host.id).map_or(unmet, |member| member.room(usual))
    }

    /// Whether the host is here and computes, or would.
    #[must_use]
    pub fn is_working(&self, host: HostId) -> bool {
        self.members.get(&host).is_some_and(|member| member.present_slots() > 0)
    }

    /// The hosts that are here and compute, or would.
    pub(crate) fn working(&self) -> impl Iterator<Item = HostId> {
        self.members.iter().filter(|(_, member)| member.present_slots() > 0).map(|(host, _)| *host)
    }

    /// The hosts that are connected, also those at rest.
    pub(crate) fn connected(&self) -> impl Iterator<Item = HostId> {
        self.members.iter().filter(|(_, member)| member.is_here).map(|(host, _)| *host)
    }

    /// The absent workers that are likeliest to return.
    pub(crate) fn absent(&self) -> impl Iterator<Item = HostId> {
        self.absent.iter().take(ABSENT_MAX)
    }

    /// Whether more workers have left than [`absent`](Self::absent) lists.
    pub(crate) fn has_many_absent(&self) -> bool {
        self.absent.iter().len() > ABSENT_MAX
    }

    /// The hosts that a job can count on: the connected ones, and then the absent ones.
    pub(crate) fn roster(&self) -> impl Iterator<Item = HostId> {
        self.connected().chain(self.absent())
    }

    /// Whether any host holds a lease of the job.
    pub(crate) fn has_leases(&self, job: JobId) -> bool {
        self.leases.contains(job)
    }

    /// Whether the host is likely to come when it is called. An idle host is silent, so its
    /// `seen_at` alone does not tell.
    pub(crate) fn is_expected(&self, host: &Host, lease: Span, now: Timestamp) -> bool {
        self.is_working(host.id) || host.was_seen_lately(lease, now)
    }

    /// For how long the host has been disconnected and silent while the engine ran.
    pub(crate) fn absence(&self, host: &Host, now: Timestamp) -> Span {
        if self.is_working(host.id) || self.is_resting(host.id) {
            return Span::ZERO;
        }
        now.since(self.started_at.map_or(host.seen_at, |at| at.max(host.seen_at)))
    }

    /// What the host expected of itself when it last asked for work.
    pub(crate) fn outlook(&self, host: HostId) -> AvailabilityForecast {
        self.members.get(&host).map_or(AvailabilityForecast::ALWAYS, |member| member.outlook)
    }

    pub(crate) fn set_outlook(&mut self, host: HostId, outlook: AvailabilityForecast) {
        if let Some(member) = self.members.get_mut(&host) {
            member.outlook = outlook;
        }
    }

    /// Whether the host is connected, and computes nothing by its owner's will.
    #[must_use]
    pub fn is_resting(&self, host: HostId) -> bool {
        self.members.get(&host).is_some_and(TrackedHost::is_resting)
    }

    /// When what hosts hold is to be looked at, since others idle.
    #[must_use]
    pub fn looks_at(&self) -> Option<Timestamp> {
        self.looks_at
    }

    /// Another host idles; says when what others hold is looked at.
    pub fn look_soon(&mut self, now: Timestamp) -> Timestamp {
        let soon = self.looked_at.map_or(now, |at| at.plus(LOOKS_APART)).max(now);
        let at = self.looks_at.map_or(soon, |planned| planned.min(soon));
        self.looks_at = Some(at);
        at
    }

    /// What hosts hold was looked at. It is again after a while, as long as others idle.
    pub fn looked(&mut self, has_found: bool, now: Timestamp) {
        let next = self.holders_from_window().nth(WINDOW);
        self.window_from = next;
        let in_vain = self.looks_in_vain.saturating_add(next.is_none().into());
        self.looks_in_vain = if has_found { 0 } else { in_vain };
        let (first, last) = LOOK_AGAIN;
        let again =
            now.plus(next.map_or_else(|| first.doubled(self.looks_in_vain, last), |_| first));
        let is_any = !self.idle.is_empty() && !self.holders.is_empty();
        (self.looked_at, self.looks_at) = (Some(now), is_any.then_some(again));
    }

    fn holders_from_window(&self) -> impl Iterator<Item = HostId> {
        self.holders.range(self.window_from.unwrap_or(HostId(0))..).copied()
    }

    /// The lease holders of the next look.
    fn window(&self) -> impl Iterator<Item = (HostId, &TrackedHost)> {
        let hosts = self.holders_from_window().take(WINDOW);
        hosts.filter_map(|host| Some((host, self.members.get(&host)?)))
    }

    /// Hosts with slots for which there was nothing, each with how many.
    pub fn idle(&self) -> impl Iterator<Item = (HostId, usize)> {
        let idle = self.idle.iter().filter_map(|host| Some((*host, self.members.get(host)?)));
        idle.map(|(host, member)| (host, member.lacks.into())).take(LOOKED_AT_MAX)
    }

    /// What hosts that would give it back have not begun: of those first that have most of it in store, and of each the last first.
    #[must_use]
    pub fn in_store(&self, now: Timestamp) -> Vec<PendingReplica> {
        let able =
            self.window().filter(|(_, member)| member.has_stock() && member.may_be_called(now));
        let mut waiting: Vec<PendingReplica> =
            able.flat_map(|(host, member)| member.in_store(host, now)).collect();
        waiting.sort_by_key(|awaited| std::cmp::Reverse(awaited.left));
        waiting
    }

    /// A host was called to give something back: it is not called again before it had time to.
    pub fn called(&mut self, host: HostId, now: Timestamp) {
        if let Some(member) = self.members.get_mut(&host) {
            member.called_at = Some(now);
        }
    }

    /// The `most` replicas of the next look that are likely to take longest, the longest first.
    #[must_use]
    pub fn slowest(&self, now: Timestamp, most: usize) -> Vec<PendingReplica> {
        let all = self.window().flat_map(|(host, member)| member.held(host, now));
        let mut slowest: Vec<PendingReplica> = Vec::new();
        for awaited in all {
            let at = slowest.partition_point(|other| other.left >= awaited.left);
            if at < most {
                slowest.insert(at, awaited);
                slowest.truncate(most);
            }
        }
        slowest
    }

    /// How long the longest replica of a job is likely to take still of those that are computed.
    #[must_use]
    pub fn longest(&self, job: JobId, now: Timestamp) -> Option<Span> {
        let all = self.members.iter().flat_map(|(host, member)| member.held(*host, now));
        all.filter(|held| held.replica.unit.job == job).map(|held| held.left).max()
    }

    /// The hosts that hold a lease of the job.
    pub fn holders(&self, job: JobId, now: Timestamp) -> BTreeSet<HostId> {
        let all = self.members.iter().flat_map(|(host, member)| member.held(*host, now));
        all.filter(|held| held.replica.unit.job == job).map(|held| held.host).collect()
    }

    /// How long a replica is likely to take still.
    #[must_use]
    pub fn left(&self, host: HostId, replica: ReplicaId, now: Timestamp) -> Option<Span> {
        let mut held = self.members.get(&host)?.held(host, now);
        held.find(|awaited| awaited.replica == replica).map(|awaited| awaited.left)
    }
}

fn mark(set: &mut BTreeSet<HostId>, host: HostId, was_in: bool, is_in: bool) {
    if is_in && !was_in {
        set.insert(host);
    } else if was_in && !is_in {
        set.remove(&host);
    }
}
