//! Accessors for a host's membership, and for the restrictions of a manifest.

use crate::base::group::HostGroup;
use crate::base::time::Timestamp;
use crate::host::Host;
use crate::host::membership::{Admission, Membership, PendingChange};
use crate::job::Job;
use crate::job::manifest::Manifest;
use crate::job::requirement::Misfit;
use crate::job::restrictions::RestrictionKeys;

impl Host {
    /// The host's group, if it has one.
    pub fn group(&self) -> Option<&HostGroup> {
        self.membership.as_ref()?.group.as_ref()
    }

    /// Who let the host join.
    pub fn admission(&self) -> Admission {
        self.membership.as_ref().map(|it| it.admission).unwrap_or_default()
    }

    /// Whether it gets nothing until the operator approves it.
    pub fn awaits_approval(&self) -> bool {
        self.admission() == Admission::Awaited
    }

    /// Its removal, or the merge that it asked for.
    pub fn pending(&self) -> Option<PendingChange> {
        self.membership.as_ref()?.pending
    }

    /// Whether it was removed from its account, even if that can still be undone.
    pub fn is_removed(&self) -> bool {
        self.pending().is_some_and(|pending| pending.merge_into.is_none())
    }

    /// Whether it may no longer act for its account: it is erased, revoked or finally removed.
    pub(crate) fn has_left(&self, now: Timestamp) -> bool {
        let is_gone = self.is_removed() && self.pending().is_some_and(|it| it.due_at <= now);
        is_gone || self.is_forgotten() || self.revoked.is_some()
    }

    /// Whether it gets no work because of wrong results, its own or its account's.
    pub(crate) fn is_penalised(&self) -> bool {
        self.is_suspended() || self.banned_sibling().is_some()
    }

    pub(crate) fn change_membership(&mut self, change: impl FnOnce(&mut Membership)) {
        let mut membership = self.membership.take().map(|it| *it).unwrap_or_default();
        change(&mut membership);
        self.membership = membership.boxed();
    }

    /// Drops the merge that it asked for, if any.
    pub(crate) fn cancel_merge(&mut self) {
        self.change_membership(|it| it.pending = it.pending.filter(|it| it.merge_into.is_none()));
    }

    /// Checks a job's restrictions. Unlike its other requirements, these also end a lease.
    ///
    /// # Errors
    /// The host is not in the job's group, or would not keep the job confidential.
    pub fn may_receive(&self, job: &Job) -> Result<(), Misfit> {
        let restrictions = &job.restrictions;
        if restrictions.group.as_ref().is_some_and(|group| Some(group) != self.group()) {
            return Err(Misfit::Group);
        }
        match restrictions.is_confidential && !self.capabilities.supports_confidential {
            true => Err(Misfit::Confidential),
            false => Ok(()),
        }
    }
}

impl Manifest {
    /// Sets the job's restrictions. Like [`with_browsers`](Self::with_browsers), this is not part
    /// of the encoded manifest.
    #[must_use]
    pub fn with_restrictions(mut self, keys: RestrictionKeys) -> Self {
        self.restrictions = keys;
        self
    }

    /// See [`with_restrictions`](Self::with_restrictions).
    pub fn restrictions(&self) -> &RestrictionKeys {
        &self.restrictions
    }
}
