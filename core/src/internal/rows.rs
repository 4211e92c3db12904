//! Accessors for the stored rows.

use crate::account::Account;
use crate::account::quota::Quota;
use crate::base::digest::Digest;
use crate::base::id::HostId;
use crate::host::Host;
use crate::internal::{AdminRole, CheckKind, TrustRecord};
use crate::job::Job;
use crate::unit::dispute::Dispute;
use crate::unit::replica::Replica;
use crate::unit::{AuditAssignment, WorkUnit};

impl Replica {
    /// Whether the result counts as a vote.
    pub fn has_vote(&self) -> bool {
        self.is_voice
    }

    pub(crate) fn set_has_vote(&mut self, value: bool) {
        self.is_voice = value;
    }

    /// The host's epoch at lease time.
    pub fn epoch(&self) -> u32 {
        self.life
    }

    #[cfg(any(test, feature = "conformance"))]
    pub(crate) fn set_epoch(&mut self, value: u32) {
        self.life = value;
    }

    /// For a self-assigned unit, the host's `Commitment` to its result, created before the
    /// coordinator saw it.
    pub fn commitment(&self) -> Option<&Digest> {
        self.sealed.as_deref()
    }

    pub(crate) fn set_commitment(&mut self, value: Option<Box<Digest>>) {
        self.sealed = value;
    }
}

impl TrustRecord {
    /// The epoch: how often the host was caught with a wrong result.
    pub fn epoch(&self) -> u32 {
        self.life
    }
}

impl Host {
    /// Whether its owner was merged from several volunteers.
    #[must_use]
    pub fn has_merged_owner(&self) -> bool {
        self.linked.as_ref().is_some_and(|it| it.volunteers.len() > 1)
    }

    /// A copy of the host's trust record.
    pub fn trust(&self) -> TrustRecord {
        self.standing
    }

    /// The host's trust record, for changing it.
    pub fn trust_mut(&mut self) -> &mut TrustRecord {
        &mut self.standing
    }

    /// How often the host was caught with a wrong result.
    pub fn epoch(&self) -> u32 {
        self.standing.life
    }

    pub(crate) fn set_epoch(&mut self, value: u32) {
        self.standing.life = value;
    }
}

impl WorkUnit {
    /// The audit assignment, if the next replica is reserved for a randomly drawn host.
    pub fn audit(&self) -> Option<AuditAssignment> {
        self.turn
    }

    pub(crate) fn set_audit(&mut self, value: Option<AuditAssignment>) {
        self.turn = value;
    }

    pub(crate) fn audit_mut(&mut self) -> &mut Option<AuditAssignment> {
        &mut self.turn
    }

    /// The kind of check that the result gets, in a job with a confidence.
    pub fn check(&self) -> CheckKind {
        self.test
    }

    pub(crate) fn set_check(&mut self, value: CheckKind) {
        self.test = value;
    }
}

impl Job {
    /// One sentence for each reason for which its results were withdrawn.
    pub fn withdrawal_warnings(&self) -> impl Iterator<Item = String> + use<> {
        self.withdrawals.warnings(self.id, self.is_ended())
    }

    /// The number of started units that `order` has not reached yet: self-assigned units, and units
    /// that went to a host that had their file.
    pub fn started_ahead(&self) -> u32 {
        self.begun_ahead
    }

    pub(crate) fn started_ahead_mut(&mut self) -> &mut u32 {
        &mut self.begun_ahead
    }

    /// The number of hosts with non-empty `HostJobStats`.
    pub fn hosts_with_results(&self) -> u32 {
        self.parts
    }

    pub(crate) fn set_hosts_with_results(&mut self, value: u32) {
        self.parts = value;
    }
}

impl Account {
    /// The quota that the operator granted.
    pub fn quota(&self) -> Quota {
        self.terms
    }

    /// Replaces the quota.
    pub fn set_quota(&mut self, value: Quota) {
        self.terms = value;
    }

    /// The administrative role, if any.
    pub fn role(&self) -> Option<AdminRole> {
        self.rank
    }

    /// The role that is needed to revoke the account.
    pub fn role_to_revoke(&self) -> AdminRole {
        self.revoked_by()
    }
}

impl Dispute {
    /// The hosts that were notified of a question and have not leased it yet.
    pub fn notified_hosts(&self) -> impl Iterator<Item = HostId> {
        self.called()
    }
}
