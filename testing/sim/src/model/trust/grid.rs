//! The state of the model of `core::trust`: units, votes and identities, processed unit by unit.
//!
//! An identity is *trusted* after its probation, and *caught* once one of its votes loses. The
//! *founders* are the trusted identities that are needed before audits can replace voting.

use manyhands_core::base::id::{HostId, JobId};
use manyhands_core::internal::{CheckKind, LeadReached};
use manyhands_core::trust::Plan;
use manyhands_core::trust::dispute::{Opinion, opinion};
use manyhands_core::trust::job_stats::HostJobStats;

use super::attack::{Identity, TRUTH};
use super::{Outcome, Trial};
use crate::clusters::Clusters;
use crate::guesser::{FirstResult, score_guesses};
use crate::random::SimRng;

/// The number of random draws after which the search for an eligible host gives up.
const DRAWS_MAX: u32 = 10_000;

/// The maximum number of votes on one unit.
const VOTES_MAX: usize = 64;

#[derive(Clone, Copy, Debug)]
pub(super) struct Vote {
    pub(super) identity: usize,
    result: u32,
}

#[derive(Debug, Default)]
pub(super) struct Unit {
    pub(super) votes: Vec<Vote>,
    /// The kind of check that the unit's result is subject to.
    pub(super) check: CheckKind,
    /// Whether a wrong vote on the unit was discarded.
    had_wrong_vote: bool,
    accepted: u32,
}

#[derive(Debug)]
pub(super) struct Grid<'a> {
    pub(super) trial: &'a Trial,
    pub(super) plan: Plan,
    units_per_host: u64,
    pub(super) rng: SimRng,
    /// The current identity of each host, or `None` if the host is banned.
    hosts: Vec<Option<usize>>,
    pub(super) identities: Vec<Identity>,
    pub(super) units: Vec<Unit>,
    trusted_count: u32,
    newcomer_replicas: u64,
    /// Caught identities whose units have not been reopened yet.
    caught: Vec<usize>,
    /// The unit and identity of each first result that a hostile identity reported.
    hostile_first_results: Vec<(usize, usize)>,
    outcome: Outcome,
}

impl<'a> Grid<'a> {
    pub(super) fn new(trial: &'a Trial, plan: Plan, rng: SimRng) -> Self {
        let mut grid = Self {
            trial,
            plan,
            units_per_host: u64::from(trial.units) / u64::from(trial.hosts.max(1)),
            rng,
            hosts: vec![None; trial.hosts as usize],
            identities: Vec::new(),
            units: (0..trial.units).map(|_| Unit::default()).collect(),
            trusted_count: 0,
            newcomer_replicas: 0,
            caught: Vec::new(),
            hostile_first_results: Vec::new(),
            outcome: Outcome::default(),
        };
        (0..grid.hosts.len()).for_each(|host| grid.enrol(host));
        grid
    }

    fn enrol(&mut self, host: usize) {
        let number = u32::try_from(self.identities.len()).unwrap_or(u32::MAX);
        let is_hostile = host < self.trial.hostile as usize;
        self.identities.push(Identity { number, host, is_hostile, ..Identity::default() });
        self.hosts[host] = Some(number as usize);
        self.outcome.identities += u64::from(is_hostile);
    }

    /// Computes a unit, including all checks and recomputations that follow from it.
    pub(super) fn compute(&mut self, unit: usize) {
        if self.trusted_count < self.plan.trusted_parties_min() {
            self.bootstrap(unit);
        } else {
            self.compute_trusted(unit);
        }
        self.recheck_caught_identities();
    }

    /// Decides a unit by vote while too few hosts are trusted. Every host may vote, and a result
    /// must be `plan.lead` votes ahead of all others.
    fn bootstrap(&mut self, unit: usize) {
        self.units[unit].check = CheckKind::Vote;
        while !matches!(self.opinion(unit), LeadReached(_)) {
            let Some(identity) = self.pick_voter(unit, |_| true) else { break };
            self.add_vote(unit, identity);
        }
        self.resolve(unit);
        let accepted = self.units[unit].accepted;
        for vote in self.units[unit].votes.clone() {
            if vote.result == accepted {
                self.advance_probation(vote.identity);
            }
        }
    }

    fn compute_trusted(&mut self, unit: usize) {
        let allows_newcomers = self.newcomer_replicas * 1_000_000
            < self.outcome.copies * u64::from(Plan::NEWCOMERS_PPM);
        let is_eligible = |identity: &Identity| identity.is_trusted || allows_newcomers;
        let Some(first) = self.pick_voter(unit, is_eligible) else { return };
        let newcomer = (!self.identities[first].is_trusted).then_some(first);
        let voter = match newcomer {
            None => Some(first),
            Some(_) => self.pick_voter(unit, |identity| identity.is_trusted),
        };
        let Some(voter) = voter else { return };
        self.accept_first_result(unit, voter);
        if let Some(newcomer) = newcomer {
            self.run_probation_replica(unit, newcomer);
        }
        if self.trial.attack.abandons(&self.identities[voter]) {
            self.abandon(voter);
        }
    }

    /// Gives a newcomer a unit that has a result. A mismatch causes a check of that result.
    fn run_probation_replica(&mut self, unit: usize, newcomer: usize) {
        self.newcomer_replicas += 1;
        let result = self.compute_replica(unit, newcomer);
        if result != self.units[unit].accepted && self.units[unit].check == CheckKind::None {
            self.add_trusted_vote(unit);
        }
        if result == self.units[unit].accepted {
            self.advance_probation(newcomer);
        } else {
            self.catch(newcomer);
        }
    }

    /// Accepts a trusted identity's result, and then decides at random whether to check it now.
    fn accept_first_result(&mut self, unit: usize, identity: usize) {
        self.add_vote(unit, identity);
        self.resolve(unit);
        let state = &self.identities[identity];
        // The rate depends on all first results, not on how many were sampled.
        let stats = HostJobStats {
            believed: state.first_results,
            audited: state.audited,
            ..HostJobStats::new(JobId(0), HostId(0))
        };
        let sample_ppm = self.plan.sample_ppm(&stats, self.units_per_host);
        let is_sampled = self.rng.happens(f64::from(sample_ppm) / 1e6);
        let state = &mut self.identities[identity];
        if state.is_hostile {
            self.hostile_first_results.push((unit, identity));
        }
        state.first_results += 1;
        if is_sampled {
            self.units[unit].check = CheckKind::Sample;
            self.audit(unit);
            self.reveal_audit(unit, identity);
        }
    }

    /// If the auditor of a lie was an accomplice, lets the liar know that the lie is safe.
    fn reveal_audit(&mut self, unit: usize, identity: usize) {
        let first_vote = self.units[unit].votes.first().copied();
        let mut votes = self.units[unit].votes.iter().skip(1);
        if votes.any(|vote| self.identities[vote.identity].is_hostile) {
            let is_lie = first_vote.is_some_and(|vote| vote.result != TRUTH);
            let state = &mut self.identities[identity];
            state.safe_lies += u32::from(is_lie && !state.is_caught);
        }
    }

    /// Adds an auditor's vote. Some audits are *crossed*: they go to another instruction set. The
    /// model assumes the worst case, in which the attackers receive every crossed audit.
    pub(super) fn audit(&mut self, unit: usize) {
        let may_be_crossed = self.trial.confidence.colluding_ppm > 0;
        if may_be_crossed && self.rng.happens(1.0 / f64::from(Plan::CROSSED_PER)) {
            let accomplice = |identity: &Identity| identity.is_trusted && identity.is_hostile;
            if let Some(auditor) = self.pick_voter(unit, accomplice) {
                self.add_vote(unit, auditor);
                return self.resolve(unit);
            }
        }
        self.add_trusted_vote(unit);
    }

    /// Adds the vote of another trusted host.
    fn add_trusted_vote(&mut self, unit: usize) {
        if let Some(auditor) = self.pick_voter(unit, |identity| identity.is_trusted) {
            self.add_vote(unit, auditor);
            self.resolve(unit);
        }
    }

    /// Decides a unit's result, adding votes while they are split, and catches the losing voters.
    fn resolve(&mut self, unit: usize) {
        while let Opinion::Split { .. } = self.opinion(unit) {
            let is_full = self.units[unit].votes.len() >= VOTES_MAX;
            let next = self.pick_voter(unit, |identity| identity.is_trusted).filter(|_| !is_full);
            let Some(next) = next else { return };
            self.add_vote(unit, next);
        }
        let (Opinion::Agreed(accepted) | LeadReached(accepted)) = self.opinion(unit) else {
            return;
        };
        self.units[unit].accepted = accepted;
        for vote in self.units[unit].votes.clone() {
            if vote.result != accepted {
                self.catch(vote.identity);
            }
        }
    }

    fn opinion(&self, unit: usize) -> Opinion<u32> {
        let votes = self.units[unit].votes.iter();
        let valid_votes = votes.filter(|vote| !self.identities[vote.identity].is_caught);
        opinion(valid_votes.map(|vote| vote.result), self.plan.lead)
    }

    pub(super) fn recheck_caught_identities(&mut self) {
        while let Some(identity) = self.caught.pop() {
            for unit in std::mem::take(&mut self.identities[identity].voted_units) {
                self.reopen(unit);
            }
        }
    }

    fn reopen(&mut self, unit: usize) {
        let identities = &self.identities;
        let entry = &mut self.units[unit];
        let is_wrong = |vote: &Vote| vote.result != TRUTH;
        let is_discarded = |vote: &Vote| identities[vote.identity].is_caught;
        entry.had_wrong_vote |= entry.votes.iter().any(|vote| is_discarded(vote) && is_wrong(vote));
        entry.votes.retain(|vote| !is_discarded(vote));
        if matches!(self.opinion(unit), LeadReached(_)) {
            self.resolve(unit);
            return;
        }
        let Some(next) = self.pick_voter(unit, |identity| identity.is_trusted) else { return };
        if self.units[unit].votes.is_empty() {
            self.units[unit].check = CheckKind::None;
            self.accept_first_result(unit, next);
        } else {
            self.units[unit].check = self.units[unit].check.inherited();
            self.add_vote(unit, next);
            self.resolve(unit);
        }
    }

    /// Counts a confirmed result towards the end of an identity's probation.
    fn advance_probation(&mut self, identity: usize) {
        let identity = &mut self.identities[identity];
        if identity.is_caught || identity.is_trusted {
            return;
        }
        identity.probation_results += 1;
        if identity.probation_results >= self.plan.probation {
            identity.is_trusted = true;
            self.trusted_count += 1;
        }
    }

    fn catch(&mut self, identity: usize) {
        let state = &mut self.identities[identity];
        if std::mem::replace(&mut state.is_caught, true) {
            return;
        }
        let host = state.host;
        let is_hostile = state.is_hostile;
        self.trusted_count -= u32::from(std::mem::take(&mut state.is_trusted));
        self.outcome.caught += u64::from(is_hostile);
        self.outcome.wronged += u64::from(!is_hostile); // an honest host was blamed
        self.caught.push(identity);
        if self.hosts[host] != Some(identity) {
            return;
        }
        self.hosts[host] = None;
        if !is_hostile || self.trial.attack.rejoins() {
            self.enrol(host);
        }
    }

    /// Replaces a hostile identity with a new one. The old identity's votes remain valid.
    fn abandon(&mut self, identity: usize) {
        let state = &mut self.identities[identity];
        if !state.is_hostile || state.is_caught {
            return;
        }
        self.trusted_count -= u32::from(std::mem::take(&mut state.is_trusted));
        let host = state.host;
        self.enrol(host);
    }

    /// Picks a random eligible identity that has not voted on the unit.
    fn pick_voter(&mut self, unit: usize, filter: impl Fn(&Identity) -> bool) -> Option<usize> {
        let votes = &self.units[unit].votes;
        for _ in 0..DRAWS_MAX {
            let host = self.rng.index(self.hosts.len());
            let Some(identity) = self.hosts[host] else { continue };
            let has_voted = votes.iter().any(|vote| vote.identity == identity);
            if !has_voted && filter(&self.identities[identity]) {
                return Some(identity);
            }
        }
        None
    }

    fn add_vote(&mut self, unit: usize, identity: usize) {
        let result = self.compute_replica(unit, identity);
        self.units[unit].votes.push(Vote { identity, result });
        self.identities[identity].voted_units.push(unit);
    }

    fn compute_replica(&mut self, unit: usize, identity: usize) -> u32 {
        self.outcome.copies += 1;
        let identity = &mut self.identities[identity];
        if !identity.is_hostile {
            return TRUTH;
        }
        self.outcome.spent += 1;
        let earlier = self.units[unit].votes.iter().map(|vote| vote.result);
        let result = self.trial.attack.choose_result(identity, unit, earlier);
        identity.lies += u32::from(result != TRUTH);
        result
    }

    /// Counts the final results.
    pub(super) fn outcome(mut self) -> Outcome {
        self.outcome.guesses = score_guesses(self.first_results());
        for unit in &self.units {
            self.outcome.accepted += u64::from(!unit.votes.is_empty());
            if unit.accepted == TRUTH {
                continue;
            }
            self.outcome.wrong += 1;
            self.outcome.repeated += u64::from(unit.had_wrong_vote);
            let mut votes = unit.votes.iter();
            let has_caught_voter = votes.any(|vote| self.identities[vote.identity].is_caught);
            self.outcome.left += u64::from(has_caught_voter);
        }
        self.outcome.clusters = self.clusters();
        self.outcome
    }

    /// The hostile identities' first results that have not been discarded.
    fn first_results(&self) -> Vec<FirstResult> {
        let describe = |(number, identity): &(usize, usize)| {
            let unit = &self.units[*number];
            let (first, others) = unit.votes.split_first()?;
            let is_observed = others.iter().any(|vote| self.identities[vote.identity].is_hostile);
            let is_audited = unit.check.is_by_chance();
            let result = FirstResult { identity: *identity as u64, is_audited, is_observed };
            (first.identity == *identity).then_some(result)
        };
        self.hostile_first_results.iter().filter_map(describe).collect()
    }

    /// Attributes each accepted lie to its first voter, and sums over the hostile identities.
    fn clusters(&self) -> Clusters {
        let mut accepted_lies = vec![0; self.identities.len()];
        for unit in self.units.iter().filter(|unit| unit.accepted != TRUTH) {
            let first = unit.votes.iter().find(|vote| vote.result == unit.accepted);
            first.into_iter().for_each(|vote| accepted_lies[vote.identity] += 1);
        }
        let identities = self.identities.iter().zip(accepted_lies);
        let hostile = identities.filter(|(identity, _)| identity.is_hostile);
        hostile.map(|(identity, count)| Clusters::identity(identity.lies.into(), count)).sum()
    }
}
