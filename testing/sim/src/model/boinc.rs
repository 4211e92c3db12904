//! BOINC's adaptive replication, following `set_trust` in `sched/sched_send.cpp`,
//! `CONS_VALID_UNREPLICATED` in `sched/sched_config.h`, and `sched/validator.cpp`.
//!
//! Each host has a count of consecutive valid results. Only replicated units increase it, and an
//! invalid result resets it. From a count of ten, the host is trusted with probability 1 - 1/count,
//! drawn for each request. A trusted host's result is accepted alone; otherwise two must agree.
//!
//! Here a request is for one unit, which favours the rule: in BOINC, up to fifty units share a
//! draw.

use super::{Model, Outcome, Vote, has_shared_lie, voting};
use crate::internal::SleeperLiars;
use crate::random::SimRng;

/// Below this count a host is never trusted.
const TRUSTED_FROM: u32 = 10;

/// The number of results that must agree if the host is not trusted.
const QUORUM: u8 = 2;

#[derive(Clone, Default)]
struct Record {
    consecutive_valid: u32,
    is_betraying: bool,
}

pub(super) fn run(model: &Model, mut rng: SimRng) -> Outcome {
    let mut outcome = Outcome::default();
    let mut records = vec![Record::default(); model.hosts as usize];
    for unit in 0..model.units {
        let first = model.pick_host(&[], &mut rng);
        let is_trusted = is_trusted(&records[first as usize], &mut rng);
        let mut votes = vec![Vote::truth(first)];
        if !is_trusted {
            votes.push(Vote::truth(model.pick_host(&votes, &mut rng)));
        }
        let is_ring_unit = !is_trusted && votes.iter().all(|vote| model.is_liar(vote.host));
        for vote in &mut votes {
            *vote =
                model.vote(vote.host, unit, is_ring_unit, records[vote.host as usize].is_betraying);
        }
        let needed = if is_trusted { 1 } else { QUORUM };
        let accepted = loop {
            if let Some(vote) = voting::quorum_result(&votes, needed) {
                break vote;
            }
            let host = model.pick_host(&votes, &mut rng);
            let ring_lies = has_shared_lie(&votes);
            votes.push(model.vote(host, unit, ring_lies, records[host as usize].is_betraying));
        };
        outcome.copies += votes.len() as u64;
        outcome.accept(accepted);
        if !is_trusted {
            for vote in votes {
                update_record(model, &mut records[vote.host as usize], vote, accepted);
            }
        }
    }
    outcome
}

fn is_trusted(record: &Record, rng: &mut SimRng) -> bool {
    let count = record.consecutive_valid;
    count >= TRUSTED_FROM && !rng.happens(1.0 / f64::from(count))
}

/// Updates a host's record with its vote on a replicated unit.
fn update_record(model: &Model, record: &mut Record, vote: Vote, accepted: Vote) {
    if vote.result != accepted.result {
        *record = Record::default();
        return;
    }
    record.consecutive_valid += 1;
    // These liars earn trust with `threshold` valid results, and then lie.
    if let SleeperLiars(threshold) = model.lying {
        record.is_betraying |= record.consecutive_valid >= threshold;
    }
}
