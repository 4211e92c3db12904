//! Who may get a replica of a unit: one vote per party, but any number of attempts.
//! `engine/QUORUM.md` says why this is safe.

use crate::host::{Host, browser};
use crate::job::Job;
use crate::job::requirement::Misfit;
use crate::unit::WorkUnit;
use crate::unit::party::Party;
use crate::unit::replica::{Failure, Replica, ReplicaState};

/// Whether a host may get a replica of a unit, the most preferred first.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Eligibility {
    /// Its party never had the unit.
    New,
    /// Its party's replicas expired or were handed back.
    Interrupted,
    /// It had a host error on the unit.
    Errored,
    /// Its party contributed to an answer that is not that party's own vote: the answer is shared
    /// with another party, or does not count. A new replica replaces it.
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
        let after = |last| self.eligibility_after(last, host);
        self.chains_of(host.party()).map(after).max().unwrap_or(Eligibility::New)
    }

    /// What follows for a host from one chain that its party contributed to.
    fn eligibility_after(&self, last: &Replica, host: &Host) -> Eligibility {
        let is_own = last.host == host.id;
        match last.state {
            ReplicaState::Leased => Eligibility::Barred,
            ReplicaState::Success { .. } | ReplicaState::AppError { .. } => {
                let is_void = !last.is_voice || (is_own && last.life != host.standing.life);
                if is_void || self.is_shared(last) {
                    Eligibility::LastResort
                } else {
                    Eligibility::Barred
                }
            }
            _ if is_own && last.failure == Some(Failure::Limit) => Eligibility::Barred,
            ReplicaState::HostError { .. } if is_own => Eligibility::Errored,
            ReplicaState::HostError { .. }
            | ReplicaState::Aborted
            | ReplicaState::Expired
            | ReplicaState::Returned => Eligibility::Interrupted,
        }
    }

    /// The replicas in the chain of `member`, in order.
    pub fn chain(&self, member: &Replica) -> impl Iterator<Item = &Replica> {
        self.copies().filter(|replica| replica.chain == member.chain)
    }

    /// Whether more than one party contributed to the chain of `member`.
    #[must_use]
    pub fn is_shared(&self, member: &Replica) -> bool {
        self.chain(member).any(|replica| !replica.party().is_one_with(member.party()))
    }

    /// The last replica of each chain that the party contributed to, possibly more than once.
    pub fn chains_of(&self, party: Party) -> impl Iterator<Item = &Replica> {
        let own = self.copies().filter(move |replica| replica.party().is_one_with(party));
        own.filter_map(|replica| self.chain(replica).last())
    }

    /// The leases and answers that have a party in common with the chain of a lost replica. While
    /// there are any, that chain must not go on: the party would have two votes.
    pub fn conflicts<'a>(&'a self, lost: &'a Replica) -> impl Iterator<Item = &'a Replica> {
        let chains = self.chain(lost).flat_map(|replica| self.chains_of(replica.party()));
        chains.filter(|last| !last.is_lost())
    }

    /// Takes the vote from the answers that a party contributed to, before it gets a new replica.
    /// They are still compared, and paid if they agree.
    pub(crate) fn withdraw_votes(&mut self, party: Party) {
        let votes = self.chains_of(party).filter(|last| last.is_voice && last.class().is_some());
        let numbers: Vec<u16> = votes.map(|last| last.number).collect();
        let replicas = self.replicas.iter_mut();
        replicas.filter(|it| numbers.contains(&it.number)).for_each(Replica::comes_late);
    }

    /// Takes the vote from replicas that may still answer, when the next vote is to come from a
    /// drawn host. Otherwise an accomplice's late answer could take the place of an audit.
    pub(crate) fn reserve_votes_for_draw(&mut self) {
        let votes = self.current_mut().iter_mut().filter(|replica| replica.is_voice);
        votes
            .filter(|it| matches!(it.state, ReplicaState::Leased | ReplicaState::Expired))
            .for_each(Replica::comes_late);
    }
}

impl Host {
    /// Whether it can compute units of the job, and may.
    ///
    /// # Errors
    /// The first thing that is missing.
    pub fn fits(&self, job: &Job) -> Result<(), Misfit> {
        let is_anonymous = self.block == Some(browser::ANONYMOUS);
        if self.capabilities.is_browser() && !job.admits_browser(is_anonymous) {
            return Err(Misfit::Browser);
        }
        job.requirement.fits(&self.capabilities)
    }
}
