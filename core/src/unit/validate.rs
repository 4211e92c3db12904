//! Chooses a unit's accepted result. `engine/QUORUM.md` and `trust/TRUST.md` explain why this
//! is safe.

use std::collections::BTreeMap;

use crate::internal::{CheckKind, LeadReached};
use crate::job::policy::Policy;
use crate::trust::Plan;
use crate::trust::dispute::{Opinion, opinion};
use crate::trust::statement::Class;
use crate::unit::WorkUnit;
use crate::unit::replica::{Replica, ReplicaState};

/// The rule by which a result is accepted.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Rule {
    /// This many votes must agree.
    Quorum(u8),
    /// The unit's kind of check sets the number of votes. If they differ, one result must lead.
    Trust(Plan),
}

/// Whether a unit's votes support a result.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Agreement {
    /// This result is accepted.
    Reached(Class),
    /// No result has enough votes yet.
    Missing {
        /// The number of replicas that must still be started, assuming that all leased replicas
        /// that are not [overtaken](Replica::is_overtaken) agree with the leading result.
        replicas: usize,
        /// The number of different results.
        answers: usize,
    },
}

impl Rule {
    /// The rule of a job.
    #[must_use]
    pub fn of(policy: &Policy) -> Self {
        policy
            .confidence
            .as_ref()
            .map_or(Self::Quorum(policy.quorum), |confidence| Self::Trust(Plan::new(confidence)))
    }

    /// The minimum number of equal votes that a result for this unit needs.
    #[must_use]
    pub fn votes_min(&self, unit: &WorkUnit) -> usize {
        match self {
            Self::Quorum(quorum) => usize::from(*quorum),
            Self::Trust(plan) => match unit.check() {
                CheckKind::None => 1,
                CheckKind::RECHECK | CheckKind::Sample | CheckKind::Audit => 2,
                CheckKind::Vote => usize::from(plan.lead),
            },
        }
    }
}

/// Counts the votes of a unit's replicas, if `counts` accepts them.
///
/// A *chain* of replicas that resumed from each other's checkpoints has one vote. If two results
/// both reach a small quorum, the result that was leased first is accepted.
pub fn agreement(unit: &WorkUnit, rule: Rule, counts: impl Fn(&Replica) -> bool) -> Agreement {
    let mut votes: BTreeMap<u16, Class> = BTreeMap::new();
    for replica in unit.voters().filter(|replica| counts(replica)) {
        // Only the last replica of a chain has a result.
        votes.extend(replica.class().map(|class| (replica.chain, class)));
    }
    let votes_min = rule.votes_min(unit);
    let (reached, missing) = match rule {
        Rule::Quorum(_) => quorum(&votes, votes_min),
        Rule::Trust(plan) => match opinion(votes.values().copied(), plan.lead) {
            Opinion::Silent => (None, votes_min),
            Opinion::Agreed(class) if votes.len() >= votes_min => (Some(class), 0),
            Opinion::Agreed(_) => (None, votes_min - votes.len()),
            Opinion::Split { missing } => (None, missing),
            LeadReached(class) => (Some(class), 0),
        },
    };
    if let Some(class) = reached {
        return Agreement::Reached(class);
    }
    let is_awaited = |r: &&Replica| r.state == ReplicaState::Leased && !r.is_overtaken;
    let leased = unit.voters().filter(is_awaited).count();
    let mut results: Vec<Class> = votes.into_values().collect();
    results.sort_unstable();
    results.dedup();
    Agreement::Missing { replicas: missing.saturating_sub(leased), answers: results.len() }
}

/// The result that has a quorum, if any, and the number of votes that the leading result lacks.
fn quorum(votes: &BTreeMap<u16, Class>, quorum: usize) -> (Option<Class>, usize) {
    let mut sizes: BTreeMap<Class, (usize, u16)> = BTreeMap::new();
    for (chain, class) in votes {
        sizes.entry(*class).or_insert((0, *chain)).0 += 1;
    }
    let reached = sizes.iter().filter(|(_, (size, _))| *size >= quorum);
    let first = reached.min_by_key(|(_, (_, first))| *first).map(|(class, _)| *class);
    let largest = sizes.values().map(|(size, _)| *size).max().unwrap_or(0);
    (first, quorum.saturating_sub(largest))
}
