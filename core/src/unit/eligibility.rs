//! Decides which hosts may get a replica of a unit: each [`Party`] has one vote, but any number of
//! attempts. `engine/QUORUM.md` explains why this is safe.

use crate::host::{Host, browser};
use crate::job::Job;
use crate::job::requirement::Misfit;
use crate::unit::WorkUnit;
use crate::unit::party::Party;
use crate::unit::replica::{Failure, Replica, ReplicaState};

/// A host's eligibility for a replica of a unit, from most to least preferred.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Eligibility {
    /// The host's party has never had the unit.
    New,
    /// Its party's replicas expired or were returned.
    Interrupted,
    /// The host had an error on this unit.
    Errored,
    /// The party contributed to a result that has no vote, or that it shares with another party. A
    /// new replica would replace that result.
    LastResort,
    /// Its party has voted or holds a lease, or the host cannot run the unit within its limits.
    Barred,
}

impl WorkUnit {
    /// Whether the host may get a replica.
    #[must_use]
    pub fn eligibility(&self, host: &Host) -> Eligibility {
        if self.raised_limits().fits(&host.capabilities).is_err() {
            return Eligibility::Barred;
        }
        let own = self.attempts().filter(|replica| host.shares_party_with(replica));
        let ends = own.filter_map(|replica| self.chain(replica).last());
        ends.map(|last| self.eligibility_after(last, host)).max().unwrap_or(Eligibility::New)
    }

    /// The eligibility that results from one chain to which the host's party contributed.
    fn eligibility_after(&self, last: &Replica, host: &Host) -> Eligibility {
        let is_same_host = last.host == host.id;
        match last.state {
            ReplicaState::Leased => Eligibility::Barred,
            ReplicaState::Success { .. } | ReplicaState::AppError { .. } => {
                let is_earlier_epoch = is_same_host && last.epoch() != host.epoch();
                if !last.has_vote() || is_earlier_epoch || self.is_shared(last) {
                    Eligibility::LastResort
                } else {
                    Eligibility::Barred
                }
            }
            _ if is_same_host && last.failure == Some(Failure::Limit) => Eligibility::Barred,
            ReplicaState::HostError { .. } if is_same_host => Eligibility::Errored,
            ReplicaState::HostError { .. }
            | ReplicaState::Aborted
            | ReplicaState::Expired
            | ReplicaState::Returned => Eligibility::Interrupted,
        }
    }

    /// The replicas in the chain of `member`, in order.
    pub fn chain(&self, member: &Replica) -> impl Iterator<Item = &Replica> {
        self.attempts().filter(|replica| replica.chain == member.chain)
    }

    /// Whether more than one party contributed to the chain of `member`.
    #[must_use]
    pub fn is_shared(&self, member: &Replica) -> bool {
        self.chain(member).any(|replica| !replica.party().is_same_party(member.party()))
    }

    /// The last replica of each chain that the party contributed to, possibly more than once.
    pub fn chains_of(&self, party: Party) -> impl Iterator<Item = &Replica> {
        let replicas = self.attempts().filter(move |replica| replica.party().is_same_party(party));
        replicas.filter_map(|replica| self.chain(replica).last())
    }

    /// The leases and results that have a party in common with the chain of a lost replica. If any
    /// exist, the chain must not be continued, because the party would have two votes.
    pub fn conflicts<'a>(&'a self, lost: &'a Replica) -> impl Iterator<Item = &'a Replica> {
        let chains = self.chain(lost).flat_map(|replica| self.chains_of(replica.party()));
        chains.filter(|last| !last.is_lost())
    }

    /// Removes the votes of the results that a party contributed to, before it gets a new replica.
    /// They are still compared, and paid if they agree.
    pub(crate) fn withdraw_votes(&mut self, party: Party) {
        let votes = self.chains_of(party).filter(|last| last.has_vote() && last.class().is_some());
        let numbers: Vec<u16> = votes.map(|last| last.number).collect();
        let replicas = self.replicas.iter_mut();
        replicas.filter(|it| numbers.contains(&it.number)).for_each(Replica::remove_vote);
    }

    /// Removes the votes of replicas that may still report, when the next vote must come from a
    /// drawn host. Otherwise an accomplice's late result could replace an audit.
    pub(crate) fn reserve_votes_for_draw(&mut self) {
        let votes = self.current_mut().iter_mut().filter(|replica| replica.has_vote());
        votes
            .filter(|it| matches!(it.state, ReplicaState::Leased | ReplicaState::Expired))
            .for_each(Replica::remove_vote);
    }
}

impl Host {
    /// Checks that the host is able and allowed to compute the job's units.
    ///
    /// # Errors
    /// The first requirement that the host does not meet.
    pub fn fits(&self, job: &Job) -> Result<(), Misfit> {
        self.may_receive(job)?;
        let is_anonymous = self.block == Some(browser::ANONYMOUS);
        if self.capabilities.is_browser() && !job.admits_browser(is_anonymous) {
            return Err(Misfit::Browser);
        }
        let offer = self.capabilities.native.as_ref().filter(|_| job.requirement.kind.is_native());
        offer.map_or(Ok(()), |offer| offer.accepts(&job.submitter))?;
        job.requirement.fits(&self.capabilities)
    }
}
