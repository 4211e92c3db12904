//! Quorum voting, which accepts the first result that `m` hosts report. `m` replicas start
//! together, and more are added one at a time.
//!
//! With `m = 2` this is BOINC's default (`min_quorum` and `target_nresults` of 2). Sarmenta calls
//! it m-first voting ("Sabotage-tolerance mechanisms for volunteer computing systems", 2002). Hosts
//! have no reputation here, so a liar that would first build one lies from the start.

use super::{Model, Outcome, Vote, has_shared_lie};
use crate::random::SimRng;

const REPLICAS_MAX: usize = 100;

pub(super) fn run(model: &Model, quorum: u8, mut rng: SimRng) -> Outcome {
    let mut outcome = Outcome::default();
    let replicas_max = REPLICAS_MAX.min(model.hosts as usize);
    for unit in 0..model.units {
        let mut votes = initial_votes(model, quorum, unit, &mut rng);
        let accepted = loop {
            if let Some(vote) = quorum_result(&votes, quorum) {
                break Some(vote);
            }
            if votes.len() >= replicas_max {
                break None;
            }
            let host = model.pick_host(&votes, &mut rng);
            votes.push(model.vote(host, unit, has_shared_lie(&votes), true));
        };
        outcome.copies += votes.len() as u64;
        accepted.into_iter().for_each(|vote| outcome.accept(vote));
    }
    outcome
}

/// A vote for the result that has reached the quorum, if any.
pub(super) fn quorum_result(votes: &[Vote], quorum: u8) -> Option<Vote> {
    let count = |result| votes.iter().filter(|vote| vote.result == result).count();
    votes.iter().copied().find(|vote| count(vote.result) >= usize::from(quorum))
}

/// The votes of the replicas that start together. Liars know whether they hold all of them.
fn initial_votes(model: &Model, quorum: u8, unit: u32, rng: &mut SimRng) -> Vec<Vote> {
    let mut votes: Vec<Vote> = Vec::with_capacity(quorum.into());
    for _ in 0..quorum {
        let host = model.pick_host(&votes, rng);
        votes.push(Vote::truth(host));
    }
    let is_ring_unit = votes.iter().all(|vote| model.is_liar(vote.host));
    for vote in &mut votes {
        *vote = model.vote(vote.host, unit, is_ring_unit, true);
    }
    votes
}
