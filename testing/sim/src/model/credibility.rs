//! Sarmenta's credibility-based voting with spot checks and a blacklist ("Sabotage-tolerance
//! mechanisms for volunteer computing systems", Future Generation Computer Systems 18, 2002).
//!
//! With a share `f` of liars, a host that passed `k` checks has the credibility `1 - f / ((1 - f) k
//! e)`, or `1 - f` before its first check. The credibility of a group of equal results follows from
//! that of its members and of the other groups. A unit gets more replicas until one group is
//! credible enough. A host that fails a check is banned and all its votes are discarded, even on
//! finished units. The rule is given the true `f`, which is unknown in practice.
//!
//! Replicas are assigned in rounds over all unfinished units, as an eager scheduler would.

use std::f64::consts::E;

use super::{Model, Outcome, Vote};
use crate::internal::{ColludingLiars, IndependentLiars, QuorumLiars, SleeperLiars};
use crate::random::SimRng;

const ROUNDS_MAX: usize = 100;

#[derive(Clone, Default)]
struct Host {
    checks_passed: u32,
    is_caught: bool,
}

/// The hosts, and the probability that an assignment to one of them is a spot check.
struct Pool {
    hosts: Vec<Host>,
    check_rate: f64,
}

pub(super) fn run(model: &Model, error: f64, check_rate: f64, mut rng: SimRng) -> Outcome {
    let mut pool = Pool { hosts: vec![Host::default(); model.hosts as usize], check_rate };
    let mut units: Vec<Vec<Vote>> = (0..model.units).map(|_| Vec::new()).collect();
    let mut outcome = Outcome::default();
    for _ in 0..ROUNDS_MAX {
        let mut is_done = true;
        for (unit, votes) in (0..).zip(&mut units) {
            if credible_result(model, votes, &pool.hosts, error).is_some() {
                continue;
            }
            is_done = false;
            let host = assign(model, votes, &mut pool, &mut rng, &mut outcome);
            let Some(host) = host else { continue };
            votes.push(cast_vote(model, host, unit, votes));
            outcome.copies += 1;
        }
        if is_done {
            break;
        }
    }
    let results =
        units.iter().filter_map(|votes| credible_result(model, votes, &pool.hosts, error));
    results.for_each(|vote| outcome.accept(vote));
    outcome
}

/// Picks a host that has not voted and is not banned. Runs any spot checks that are drawn first.
fn assign(
    model: &Model,
    votes: &[Vote],
    pool: &mut Pool,
    rng: &mut SimRng,
    outcome: &mut Outcome,
) -> Option<u32> {
    // Limit the attempts, in case every host is banned or has voted.
    for _ in 0..10 * model.hosts {
        let host = model.pick_host(&[], rng);
        let record = &mut pool.hosts[host as usize];
        if record.is_caught || votes.iter().any(|vote| vote.host == host) {
            continue;
        }
        if !rng.happens(pool.check_rate) {
            return Some(host);
        }
        outcome.copies += 1;
        // A spot check looks like a normal unit, so liars lie on it at their usual rate.
        let lies = match model.lying {
            IndependentLiars(share) | ColludingLiars(share) => rng.happens(share),
            SleeperLiars(threshold) => record.checks_passed >= threshold,
            QuorumLiars => false,
        };
        if model.is_liar(host) && lies {
            record.is_caught = true;
        } else {
            record.checks_passed += 1;
        }
    }
    None
}

fn cast_vote(model: &Model, host: u32, unit: u32, earlier: &[Vote]) -> Vote {
    // The final number of replicas is unknown, so a liar lies if all earlier voters are liars.
    let is_ring_unit = !earlier.is_empty() && earlier.iter().all(|vote| model.is_liar(vote.host));
    model.vote(host, unit, is_ring_unit, true)
}

/// The result whose credibility is at least `1 - error`, if any.
fn credible_result(model: &Model, votes: &[Vote], hosts: &[Host], error: f64) -> Option<Vote> {
    let f = f64::from(model.liars) / f64::from(model.hosts);
    let mut groups: Vec<(Vote, f64, f64)> = Vec::new();
    for vote in votes {
        let host = &hosts[vote.host as usize];
        if host.is_caught {
            continue;
        }
        let p_correct = credibility(f, host.checks_passed);
        match groups.iter_mut().find(|(first, ..)| first.result == vote.result) {
            Some((_, p_right, p_wrong)) => {
                *p_right *= p_correct;
                *p_wrong *= 1.0 - p_correct;
            }
            None => groups.push((*vote, p_correct, 1.0 - p_correct)),
        }
    }
    let p_all_wrong: f64 = groups.iter().map(|(_, _, p_wrong)| p_wrong).product();
    // The probability that one group is right and all others are wrong. Dividing `p_all_wrong` by
    // the group's `p_wrong` would be unstable, since that can be tiny.
    let p_only_right = |group: usize| -> f64 {
        let indexed = groups.iter().enumerate();
        indexed.map(|(i, (_, right, wrong))| if i == group { *right } else { *wrong }).product()
    };
    let total: f64 = p_all_wrong + (0..groups.len()).map(p_only_right).sum::<f64>();
    let best = (0..groups.len()).find(|group| p_only_right(*group) >= (1.0 - error) * total)?;
    Some(groups[best].0)
}

fn credibility(f: f64, checks_passed: u32) -> f64 {
    if checks_passed == 0 {
        return 1.0 - f;
    }
    (1.0 - f / ((1.0 - f) * f64::from(checks_passed) * E)).max(1.0 - f)
}
