//! Bisection of a dispute: finds the first step at which two parties' runs of a step program
//! differ, so that judges (other volunteers' hosts) recompute only that step.
//!
//! `BISECTION.md` states what this proves, and what it does not.

use super::dispute::{Opinion, opinion};
use crate::base::digest::Digest;
use crate::internal::LeadReached;
use crate::trust::statement::Class;

/// The state of a run after a given number of steps. All honest hosts report the same value.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Moment {
    /// The run continues from the state with this hash.
    Running(Digest),
    /// The run ended with this result, at this step or earlier.
    Ended(Class),
}

/// A party's claim about the disputed run.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Claim {
    /// The result that is disputed.
    pub class: Class,
    /// The number of steps after which the party claims that the run ended; at least 1.
    pub ended_by: u64,
    /// The step and hash of a state that the party reported earlier, such as a checkpoint.
    pub told: Option<(u64, Digest)>,
}

/// The outcome of a dispute for one party.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Finding {
    /// The party was not proved wrong. This does not prove it right.
    Stands,
    /// The party did not respond in time.
    Silent,
    /// The party's responses contradict each other or its claim.
    Contradicted,
    /// The judges computed a different state or result.
    Refuted,
}

/// The next action in a dispute.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Next {
    /// Ask both parties for the run's state.
    Ask {
        /// The number of steps after which the state is requested.
        calls: u64,
    },
    /// Ask judges for the state one step after the last agreed state.
    Judge {
        /// The hash of the agreed state; `None` if the judges start from the beginning.
        from: Option<Digest>,
        /// The number of steps after which the state is requested.
        calls: u64,
    },
}

/// The search state of a dispute between two parties.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Bisection {
    /// The two parties' claims.
    pub claims: [Claim; 2],
    /// The last step count at which both parties reported the same state.
    pub agreed_at: u64,
    /// The hash of that state; `None` at step 0, where the manifest defines the state.
    pub agreed: Option<Digest>,
    /// The first step count at which the parties are known to differ; above `agreed_at`.
    pub differ_at: u64,
    /// Each party's response for `differ_at`; `None` if it was not asked and claims to end later.
    pub said: [Option<Moment>; 2],
}

impl Bisection {
    /// Opens a dispute between two claims. Returns `None` if their results are equal.
    #[must_use]
    pub fn open(claims: [Claim; 2]) -> Option<Self> {
        let [first, second] = claims;
        if first.class == second.class {
            return None;
        }
        let differ_at = first.ended_by.min(second.ended_by).max(1);
        let responses =
            claims.map(|claim| (claim.ended_by <= differ_at).then_some(Moment::Ended(claim.class)));
        Some(Self { claims, agreed_at: 0, agreed: None, differ_at, said: responses })
    }

    /// The next action.
    #[must_use]
    pub fn next(&self) -> Next {
        let gap = self.differ_at - self.agreed_at;
        if gap > 1 {
            return Next::Ask { calls: self.agreed_at + gap / 2 };
        }
        Next::Judge { from: self.agreed, calls: self.differ_at }
    }

    /// Records the parties' responses for the step that [`next`](Self::next) requested; `None` is a
    /// timeout. Returns the findings if this ends the dispute.
    pub fn record_responses(&mut self, responses: [Option<Moment>; 2]) -> Option<[Finding; 2]> {
        let Next::Ask { calls } = self.next() else { return None };
        let findings = [0, 1].map(|party| self.check_response(party, calls, responses[party]));
        if findings != [Finding::NOT_REFUTED; 2] {
            return Some(findings);
        }
        match responses {
            [Some(Moment::Running(first)), Some(Moment::Running(second))] if first == second => {
                (self.agreed_at, self.agreed) = (calls, Some(first));
            }
            _ => {
                self.differ_at = calls;
                self.set_responses(responses);
            }
        }
        None
    }

    /// Returns the findings once one of the judges' responses leads by `lead`, or `None` if more
    /// judges are needed. Each response must come from a different volunteer.
    #[must_use]
    pub fn judged(
        &self,
        judges: impl IntoIterator<Item = Moment>,
        lead: u8,
    ) -> Option<[Finding; 2]> {
        let LeadReached(moment) = opinion(judges, lead) else { return None };
        Some([0, 1].map(|party| {
            let agrees = match (self.responses()[party], moment) {
                (Some(response), _) => response == moment,
                (None, Moment::Ended(class)) => class == self.claims[party].class,
                (None, Moment::Running(_)) => true,
            };
            if agrees { Finding::NOT_REFUTED } else { Finding::Refuted }
        }))
    }

    /// The minimum number of further judges that are needed after these responses.
    #[must_use]
    pub fn judges_missing(judges: &[Moment], lead: u8) -> usize {
        match opinion(judges.iter().copied(), lead) {
            Opinion::Silent | Opinion::Agreed(_) => usize::from(lead).saturating_sub(judges.len()),
            Opinion::Split { missing } => missing,
            LeadReached(_) => 0,
        }
    }

    /// Checks that a party's response for a step before `differ_at` is consistent with its claim.
    fn check_response(&self, party: usize, calls: u64, response: Option<Moment>) -> Finding {
        let claim = &self.claims[party];
        let is_consistent = match response {
            None => return Finding::TIMED_OUT,
            Some(Moment::Running(state)) => {
                claim.reported_state().is_none_or(|(at, hash)| at != calls || hash == state)
            }
            Some(Moment::Ended(class)) => {
                let ran_later = matches!(self.responses()[party], Some(Moment::Running(_)));
                let checkpointed_later = claim.reported_state().is_some_and(|(at, _)| at >= calls);
                class == claim.class && !ran_later && !checkpointed_later
            }
        };
        if is_consistent { Finding::NOT_REFUTED } else { Finding::Contradicted }
    }
}

#[cfg(test)]
mod tests;
