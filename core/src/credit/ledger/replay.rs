//! Replays a ledger from its first row, to verify it and compute each host's balance.

use std::collections::BTreeMap;

use super::{BrokenChain, Entry, Head, Kind, LedgerRow};
use crate::base::id::{HostId, ReplicaId, VolunteerId};
use crate::credit::MicroCredits;

/// The credit totals of one host or volunteer.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Account {
    /// The sum of all grants.
    pub granted: MicroCredits,
    /// The sum of all revocations.
    pub taken_back: MicroCredits,
}

impl Account {
    /// The balance: grants minus revocations.
    #[must_use]
    pub fn balance(&self) -> MicroCredits {
        self.granted.minus(self.taken_back)
    }

    fn apply(&mut self, entry: &Entry) {
        let side = match entry.kind {
            Kind::Grant => &mut self.granted,
            Kind::REVOCATION => &mut self.taken_back,
        };
        *side = side.plus(entry.amount);
    }
}

/// The state of a replay. It stores each unrevoked grant (about 60 bytes) to detect double payment.
#[derive(Clone, Debug)]
pub struct Replay {
    head: Head,
    grants: BTreeMap<ReplicaId, (HostId, MicroCredits)>,
    hosts: BTreeMap<HostId, (VolunteerId, Account)>,
}

/// Why a ledger row is invalid.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum RowError {
    /// The row does not follow the previous row.
    #[error(transparent)]
    Chain(#[from] BrokenChain),
    /// The replica already has an unrevoked grant.
    #[error("the row grants credit for replica {0} a second time")]
    PaidTwice(ReplicaId),
    /// The replica has no grant to revoke.
    #[error("the row revokes credit for replica {0}, but that replica has no credit")]
    NotPaid(ReplicaId),
    /// The revocation's host or amount differs from the grant's.
    #[error(
        "the row revokes {amount} from host {host} for replica {replica}, but host {from} was \
         granted {paid}"
    )]
    OtherGrant {
        /// The replica.
        replica: ReplicaId,
        /// The host in the revocation.
        host: HostId,
        /// The amount in the revocation.
        amount: MicroCredits,
        /// The host in the grant.
        from: HostId,
        /// The amount in the grant.
        paid: MicroCredits,
    },
    /// The host's volunteer changed, which never happens in a valid ledger.
    #[error("the row assigns host {host} to volunteer {now}, but it belongs to volunteer {before}")]
    OtherVolunteer {
        /// The host.
        host: HostId,
        /// The volunteer in this row.
        now: VolunteerId,
        /// The volunteer in earlier rows.
        before: VolunteerId,
    },
}

impl Default for Replay {
    fn default() -> Self {
        Self { head: Head::EMPTY, grants: BTreeMap::new(), hosts: BTreeMap::new() }
    }
}

impl Replay {
    /// Verifies and applies the next row.
    ///
    /// # Errors
    /// The row is invalid. The replay's state is unchanged.
    pub fn follow(&mut self, row: &LedgerRow) -> Result<(), RowError> {
        let entry = &row.entry;
        let mut head = self.head;
        head.follow(row)?;
        self.check(entry)?;
        match entry.kind {
            Kind::Grant => self.grants.insert(entry.replica, (entry.host, entry.amount)),
            Kind::REVOCATION => self.grants.remove(&entry.replica),
        };
        let empty = (entry.volunteer, Account::default());
        self.hosts.entry(entry.host).or_insert(empty).1.apply(entry);
        self.head = head;
        Ok(())
    }

    fn check(&self, entry: &Entry) -> Result<(), RowError> {
        let Entry { kind, replica, host, volunteer, amount, .. } = *entry;
        match (kind, self.grants.get(&replica)) {
            (Kind::Grant, Some(_)) => return Err(RowError::PaidTwice(replica)),
            (Kind::REVOCATION, None) => return Err(RowError::NotPaid(replica)),
            (Kind::REVOCATION, Some(&(from, paid))) if (from, paid) != (host, amount) => {
                return Err(RowError::OtherGrant { replica, host, amount, from, paid });
            }
            (Kind::Grant, None) | (Kind::REVOCATION, Some(_)) => {}
        }
        match self.hosts.get(&host) {
            Some(&(before, _)) if before != volunteer => {
                Err(RowError::OtherVolunteer { host, now: volunteer, before })
            }
            Some(_) | None => Ok(()),
        }
    }

    /// The head after the rows applied so far.
    #[must_use]
    pub fn head(&self) -> Head {
        self.head
    }

    /// The volunteer and totals of every host in the ledger.
    #[must_use]
    pub fn hosts(&self) -> &BTreeMap<HostId, (VolunteerId, Account)> {
        &self.hosts
    }

    /// The totals of every volunteer in the ledger.
    #[must_use]
    pub fn volunteers(&self) -> BTreeMap<VolunteerId, Account> {
        let mut volunteers: BTreeMap<VolunteerId, Account> = BTreeMap::new();
        for (volunteer, account) in self.hosts.values() {
            let sum = volunteers.entry(*volunteer).or_default();
            sum.granted = sum.granted.plus(account.granted);
            sum.taken_back = sum.taken_back.plus(account.taken_back);
        }
        volunteers
    }
}
