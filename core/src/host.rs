//! Hosts: the machines that [`volunteer`]s lend, with their [`lease`]s, recent [`errors`] and
//! [`availability`].

pub mod availability;
pub mod browser;
pub mod errors;
pub mod lease;
pub mod linked;
pub(crate) mod membership;
pub mod volunteer;

use std::sync::Arc;

use crate::base::address_block::AddressBlock;
use crate::base::id::{HostId, JobId, ReplicaId, UnitId, VolunteerId};
use crate::base::key::Key;
use crate::base::time::{Span, Timestamp};
use crate::credit::MicroCredits;
use crate::host::errors::{Backoff, HostErrors};
use crate::host::lease::Lease;
use crate::host::linked::LinkedAccount;
use crate::host::membership::Membership;
use crate::job::requirement::Capabilities;

/// A host is considered offline after this long without contact, or after two lease periods if
/// longer.
const SILENCE_MAX: Span = Span::hours(1);

/// The name that is displayed for a forgotten host or volunteer.
pub const FORGOTTEN: &str = "forgotten";

/// A machine that a volunteer lends, with the leases that it holds.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Host {
    /// The id.
    pub id: HostId,
    /// The host's public key.
    pub key: Key,
    /// The volunteer that the host enrolled under. It never changes: see [`owner`](Self::owner).
    pub volunteer: VolunteerId,
    /// Set once its owner has created a code or merged accounts.
    pub linked: Option<Box<LinkedAccount>>,
    /// Its group, its admission and any pending change; `None` if all have their defaults.
    pub membership: Option<Box<Membership>>,
    /// The public address block of the last contact; `None` on private networks.
    pub block: Option<AddressBlock>,
    /// The host's chosen name, which is its only public attribute.
    pub nickname: String,
    /// The host's capabilities. Thousands of hosts have equal ones, so a store may share them.
    pub capabilities: Arc<Capabilities>,
    /// Whether the host is active or suspended.
    pub state: HostState,
    /// The host's trust record.
    pub standing: Standing,
    /// Progress of rechecking the units that the host voted on in earlier epochs.
    pub reopening: Option<Box<Reopening>>,
    /// Its replicas, counted by outcome.
    pub counters: Counters,
    /// Errors from which the host has not recovered.
    pub errors: Option<Box<HostErrors>>,
    /// The sum of its unrevoked grants.
    pub credit: MicroCredits,
    /// The operator's most recent pardon.
    pub pardoned: Option<Box<Decided>>,
    /// Set if the operator revoked the host. It gets no more work, but its results still count.
    pub revoked: Option<Box<Decided>>,
    /// Its leases, sorted by replica; at most
    /// [`LEASES_PER_HOST_MAX`](crate::base::limits::LEASES_PER_HOST_MAX).
    pub leases: Vec<Lease>,
    /// When it enrolled.
    pub enrolled_at: Timestamp,
    /// When it last asked for work, renewed or reported.
    pub seen_at: Timestamp,
    /// When its personal data was erased at its owner's request. A forgotten host gets no more
    /// work. `engine/FORGET.md` lists what is retained.
    pub forgotten_at: Option<Timestamp>,
}

/// Whether a host gets work.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum HostState {
    /// It gets work.
    Active,
    /// It gets no work, because it reported a wrong result.
    Suspended {
        /// When the suspension began.
        suspended_at: Timestamp,
        /// When the suspension of a possibly faulty host ends. `None` is a permanent ban: the host
        /// shared a wrong result with another, which independent faults do not cause.
        until: Option<Timestamp>,
        /// The unit of its last wrong result. If that result proves correct, the host is
        /// reinstated.
        unit: Option<UnitId>,
    },
}

/// A host's trust record, which decides whether it is trusted. See `trust/TRUST.md`.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Standing {
    /// The epoch: how often the host was caught with a wrong result. A result counts only in the
    /// epoch of its lease.
    pub life: u32,
    /// Results in this epoch that matched a verified result. They count toward probation.
    pub compared: u32,
    /// Results in this epoch that differed from a quorum.
    pub strikes: u32,
    /// Epochs before this one were pardoned. Their results have no vote and no longer count against
    /// the host, but earn credit if other hosts confirm them.
    pub pardoned: u32,
    /// Whether its optimising tier gave a wrong result. It then computes only in wasmtime.
    pub lost_tier: bool,
}

/// An operator's decision about a host.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Decided {
    /// The time of the decision.
    pub at: Timestamp,
    /// The operator's reason.
    pub reason: String,
}

/// Progress of rechecking the units that a caught host voted on.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Reopening {
    /// When the recheck began.
    pub since: Timestamp,
    /// The next unit to recheck.
    pub from: UnitId,
}

/// A host's replicas, counted by outcome.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Counters {
    /// Agreed with a quorum. Verdicts that were withdrawn by reopening a unit are excluded.
    pub valid: u32,
    /// Differed from a quorum.
    pub invalid: u32,
    /// Ended in a host error.
    pub error: u32,
    /// Not reported in time.
    pub expired: u32,
}

impl Host {
    /// The volunteer who owns the host now. [`volunteer`](Self::volunteer) is the one that it
    /// enrolled under, which the ledger keeps using.
    #[must_use]
    pub fn owner(&self) -> VolunteerId {
        self.linked.as_ref().and_then(|it| it.volunteers.first().copied()).unwrap_or(self.volunteer)
    }

    /// Whether `volunteer` is the host's owner, or was merged with them.
    #[must_use]
    pub fn belongs_to(&self, volunteer: VolunteerId) -> bool {
        self.volunteer == volunteer
            || self.linked.as_ref().is_some_and(|it| it.volunteers.contains(&volunteer))
    }

    /// Whether both hosts belong to one person. An erased host knows nothing of later merges.
    #[must_use]
    pub fn has_same_owner(&self, other: &Self) -> bool {
        self.belongs_to(other.volunteer) || other.belongs_to(self.volunteer)
    }

    /// Whether it is suspended permanently.
    pub(crate) fn is_banned(&self) -> bool {
        matches!(self.state, HostState::Suspended { until: None, .. })
    }

    /// Another host of the account whose ban extends to this one.
    #[must_use]
    pub fn banned_sibling(&self) -> Option<HostId> {
        self.linked.as_ref()?.banned.first().copied()
    }

    /// The host's account, which is created if it had none.
    pub(crate) fn linked_mut(&mut self) -> &mut LinkedAccount {
        self.linked.get_or_insert_with(|| LinkedAccount::of(vec![self.volunteer]))
    }

    /// Schedules a recheck of all units that the host voted on.
    pub(crate) fn schedule_recheck(&mut self, now: Timestamp) {
        self.reopening = Some(Box::new(Reopening { since: now, from: JobId(0).unit(0) }));
    }

    /// Whether it may get work: it is admitted, and not suspended, revoked, removed or forgotten,
    /// nor its account banned.
    #[must_use]
    pub fn is_active(&self) -> bool {
        !self.is_penalised()
            && self.revoked.is_none()
            && !self.is_forgotten()
            && !self.is_removed()
            && !self.awaits_approval()
    }

    /// Whether the host was seen recently enough that it is likely to respond to an assignment.
    pub(crate) fn was_seen_recently(&self, lease: Span, now: Timestamp) -> bool {
        let silence_max = SILENCE_MAX.max(Span(lease.0.saturating_mul(2)));
        now.since(self.seen_at) <= silence_max
    }

    /// The host's backoff in a job, if it has reported no result for the job since a host error.
    #[must_use]
    pub fn backoff(&self, job: JobId) -> Option<Backoff> {
        self.errors.as_ref()?.jobs.get(&job).copied()
    }

    /// The end of its error backoff in a job, if that is after `now`.
    #[must_use]
    pub fn paused_until(&self, job: JobId, now: Timestamp) -> Option<Timestamp> {
        self.backoff(job).map(|backoff| backoff.retry_at).filter(|at| *at > now)
    }

    /// Whether its last two or more attempts in a job ended in host errors.
    #[must_use]
    pub fn keeps_failing(&self, job: JobId) -> bool {
        self.backoff(job).is_some_and(|backoff| backoff.attempts > 1)
    }

    /// Whether it was suspended for a wrong result, so that its votes do not count.
    #[must_use]
    pub fn is_suspended(&self) -> bool {
        match self.state {
            HostState::Active => false,
            HostState::Suspended { .. } => true,
        }
    }

    /// Whether its personal data was erased. Its earlier results still count.
    #[must_use]
    pub fn is_forgotten(&self) -> bool {
        self.forgotten_at.is_some()
    }

    /// The name to display publicly.
    #[must_use]
    pub fn shown_name(&self) -> &str {
        if self.is_forgotten() { FORGOTTEN } else { &self.nickname }
    }

    /// Erases all data that describes the machine or its owner. The instruction set and worker
    /// version stay, because receipts list them. Its leases become due, so that `Expire` ends them.
    pub(crate) fn forget(&mut self, now: Timestamp) {
        let Capabilities { isa, version, .. } = &*self.capabilities;
        self.capabilities = Arc::new(Capabilities::forgotten(isa.clone(), version.clone()));
        (self.nickname, self.errors) = (String::new(), None);
        (self.block, self.pardoned, self.revoked) = (None, None, None);
        self.membership = None;
        (self.enrolled_at, self.seen_at) = (Timestamp(0), Timestamp(0));
        self.forgotten_at = Some(now);
        for lease in &mut self.leases {
            lease.deadline_at = lease.deadline_at.min(now);
        }
    }

    /// The lease on `replica`, if it holds it.
    #[must_use]
    pub fn lease(&self, replica: ReplicaId) -> Option<&Lease> {
        self.position(replica).ok().map(|at| &self.leases[at])
    }

    /// The lease on `replica`, mutably.
    pub fn lease_mut(&mut self, replica: ReplicaId) -> Option<&mut Lease> {
        self.position(replica).ok().map(|at| &mut self.leases[at])
    }

    /// Adds a lease, or replaces the one on the same replica.
    pub fn hold(&mut self, lease: Lease) {
        match self.position(lease.replica) {
            Ok(at) => self.leases[at] = lease,
            Err(at) => self.leases.insert(at, lease),
        }
    }

    /// Removes and returns the lease on `replica`.
    pub fn release(&mut self, replica: ReplicaId) -> Option<Lease> {
        self.position(replica).ok().map(|at| self.leases.remove(at))
    }

    /// When `Expire` must next process the host: for a lease deadline, a recheck of its units, or
    /// the end of its suspension.
    #[must_use]
    pub fn next_deadline_at(&self) -> Option<Timestamp> {
        let leases = self.leases.iter().map(|lease| lease.deadline_at);
        let reopening = self.reopening.as_ref().map(|reopening| reopening.since);
        let until = match self.state {
            HostState::Suspended { until, .. } => until,
            HostState::Active => None,
        };
        leases.chain(reopening).chain(until).min()
    }

    /// Whether the host has completed probation in this epoch.
    #[must_use]
    pub fn is_trusted(&self, probation: u32) -> bool {
        self.trust().compared >= probation
    }

    fn position(&self, replica: ReplicaId) -> Result<usize, usize> {
        self.leases.binary_search_by_key(&replica, |lease| lease.replica)
    }
}
