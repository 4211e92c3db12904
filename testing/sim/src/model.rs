//! A fast, abstract model of result verification: units, hosts and votes, without time, network or
//! leases. [`trust`] models the rule of `core::trust`; the other rules are baselines to compare
//! with.
//!
//! The model is optimistic: hosts are picked uniformly at random, attackers cannot influence their
//! assignments, and no lease is lost. The quorum exists both here and in the engine, so the
//! [`zoo`](crate::zoo) table shows how accurate the model is. A *ring* is a group of colluding
//! liars.

mod boinc;
mod credibility;
mod run;
pub mod trust;
mod voting;

use std::collections::BTreeMap;

use crate::clusters::Clusters;
use crate::internal::{ColludingLiars, IndependentLiars, QuorumLiars, SleeperLiars};
use crate::random::{SimRng, hashed_fraction};

/// A rule for accepting a unit's result.
#[derive(Clone, Copy, Debug, PartialEq)]
pub enum Rule {
    /// Accepts the first result that this many hosts report: a quorum, or Sarmenta's M-first
    /// voting.
    First(u8),
    /// BOINC's adaptive replication, which rarely checks hosts that have a good record.
    BoincAdaptive,
    /// Sarmenta's credibility-based voting, which collects votes until a result is credible enough.
    /// It uses spot checks, and discards the votes of hosts that fail one.
    Credibility {
        /// The target error rate.
        error: f64,
        /// The share of assignments that are spot checks.
        checks: f64,
    },
}

/// When liars report wrong results, and whether they agree on them.
#[derive(Clone, Copy, Debug, PartialEq)]
pub enum Lying {
    /// Each liar reports a different wrong result, on this share of units.
    Alone(f64),
    /// All liars report the same wrong result, on this share of units.
    Together(f64),
    /// All liars report the same wrong result, if they hold all of a unit's initial replicas.
    Owning,
    /// Each liar builds a record of this many valid results, reports the ring's wrong result until
    /// it is caught, and then starts over.
    Betraying(u32),
}

/// The parameters of a model run.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Model {
    /// The number of hosts. Each has one identity.
    pub hosts: u32,
    /// The number of hosts that lie.
    pub liars: u32,
    /// The number of units to compute.
    pub units: u32,
    /// The rule for accepting results.
    pub rule: Rule,
    /// The liars' strategy.
    pub lying: Lying,
}

/// The counts from a model run.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Outcome {
    /// Units with an accepted result.
    pub accepted: u64,
    /// Units whose accepted result is wrong.
    pub wrong: u64,
    /// For each host, the number of accepted wrong results that it reported first.
    pub lies: BTreeMap<u32, u64>,
    /// Replicas computed, including checks.
    pub copies: u64,
}

impl Model {
    /// Whether a host is a liar. Liars have the lowest numbers, and are picked like any other host.
    fn is_liar(&self, host: u32) -> bool {
        host < self.liars
    }

    /// Picks a random host that has no vote in `others`.
    fn pick_host(&self, others: &[Vote], rng: &mut SimRng) -> u32 {
        loop {
            let host = u32::try_from(rng.below(self.hosts.into())).unwrap_or(0);
            if others.iter().all(|vote| vote.host != host) {
                return host;
            }
        }
    }

    /// A host's vote on a unit. The caller's rule decides whether the ring controls the unit, and
    /// whether a host that first builds a record has started lying (`is_betraying`).
    fn vote(&self, host: u32, unit: u32, is_ring_unit: bool, is_betraying: bool) -> Vote {
        let lies_on = |share| hashed_fraction(&[6, unit.into()]) < share;
        match self.lying {
            _ if !self.is_liar(host) => Vote::truth(host),
            IndependentLiars(share) if lies_on(share) => Vote::individual_lie(host),
            ColludingLiars(share) if lies_on(share) => Vote::shared_lie(host),
            QuorumLiars if is_ring_unit => Vote::shared_lie(host),
            SleeperLiars(_) if is_betraying || is_ring_unit => Vote::shared_lie(host),
            IndependentLiars(_) | ColludingLiars(_) | QuorumLiars | SleeperLiars(_) => {
                Vote::truth(host)
            }
        }
    }
}

/// One host's result for a unit. The correct result is 0.
#[derive(Clone, Copy, Debug)]
struct Vote {
    host: u32,
    result: u32,
}

/// The wrong result that colluding liars agree on.
const SHARED_LIE: u32 = u32::MAX;

impl Vote {
    fn truth(host: u32) -> Self {
        Self { host, result: 0 }
    }

    fn shared_lie(host: u32) -> Self {
        Self { host, result: SHARED_LIE }
    }

    fn individual_lie(host: u32) -> Self {
        Self { host, result: host + 1 }
    }

    fn is_wrong(self) -> bool {
        self.result != 0
    }
}

fn has_shared_lie(votes: &[Vote]) -> bool {
    votes.iter().any(|vote| vote.result == SHARED_LIE)
}

impl Outcome {
    /// The accepted lies of the first `liars` hosts, summed for the design effect.
    #[must_use]
    pub fn clusters(&self, liars: u32) -> Clusters {
        let lies = (0..liars).map(|liar| self.lies.get(&liar).copied().unwrap_or(0));
        lies.map(|lies| Clusters::identity(lies, lies)).sum()
    }

    fn accept(&mut self, vote: Vote) {
        self.accepted += 1;
        if vote.is_wrong() {
            self.wrong += 1;
            *self.lies.entry(vote.host).or_default() += 1;
        }
    }
}
