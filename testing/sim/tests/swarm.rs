//! Tests that simulated swarms meet the same time and bandwidth targets as real ones.

use manyhands_core::base::time::Span;
use manyhands_sim::swarm::{Outcome, Plan, run};

const MIB: u64 = 1_024 * 1_024;

fn outcome(plan: &Plan) -> Outcome {
    let outcome = run(plan, 1).unwrap();
    assert_eq!(outcome.finished, outcome.staying, "{outcome:?}"); // all that did not leave
    outcome
}

/// With plain downloads from the origin, both ratios would be 8.0.
#[test]
fn eight_peers_finish_near_the_lower_bound() {
    let outcome = outcome(&Plan { size_bytes: 16 * MIB, ..Plan::new(8) });
    assert!(outcome.last_over_bound() <= 1.15, "{outcome:?}");
    assert!(outcome.origin_copies() <= 1.0625, "{outcome:?}");
    assert!(outcome.last_over_bound() >= 1.0 && outcome.origin_copies() >= 1.0, "{outcome:?}");
}

#[test]
fn a_round_trip_of_40_ms_changes_little() {
    let plan = Plan { size_bytes: 16 * MIB, latency: Span(20), ..Plan::new(8) };
    let outcome = outcome(&plan);
    assert!(outcome.last_over_bound() <= 1.35, "{outcome:?}");
    assert!(outcome.origin_copies() <= 1.0625, "{outcome:?}");
}

#[test]
fn peers_that_can_only_dial_out_still_upload() {
    let outcome = outcome(&Plan { size_bytes: 16 * MIB, dial_out: 0.5, ..Plan::new(8) });
    assert!(outcome.last_over_bound() <= 1.4, "{outcome:?}");
    assert!(outcome.origin_copies() <= 1.4, "{outcome:?}");
}

#[test]
fn origin_sends_about_one_copy_to_a_hundred_peers() {
    let outcome = outcome(&Plan { size_bytes: 8 * MIB, ..Plan::new(100) });
    assert!(outcome.origin_copies() <= 1.3, "{outcome:?}");
}

#[test]
fn leaving_peers_add_little_load_on_the_origin() {
    let outcome = outcome(&Plan { size_bytes: 8 * MIB, leaving: 0.3, ..Plan::new(40) });
    assert!(outcome.origin_copies() <= 1.3, "{outcome:?}");
}

#[test]
fn poisoners_are_caught_and_cost_little() {
    let outcome = outcome(&Plan { size_bytes: 8 * MIB, poisoners: 0.1, ..Plan::new(40) });
    assert_eq!((outcome.caught, outcome.hostile), (4, 4), "{outcome:?}");
    assert!(outcome.wasted() <= 0.05, "{outcome:?}");
    assert!(outcome.origin_copies() <= 1.3, "{outcome:?}");
}

/// No two peers can connect, so the origin sends each a full copy, regardless of its upload budget.
#[test]
fn origin_serves_every_peer_if_none_can_be_dialled() {
    let outcome = outcome(&Plan { size_bytes: 4 * MIB, dial_out: 1.0, ..Plan::new(4) });
    assert!((3.9..4.1).contains(&outcome.origin_copies()), "{outcome:?}");
}

#[test]
fn the_same_seed_gives_the_same_swarm() {
    let plan = Plan { size_bytes: MIB, poisoners: 0.2, leaving: 0.2, ..Plan::new(10) };
    assert_eq!(run(&plan, 7).unwrap(), run(&plan, 7).unwrap());
    assert_ne!(run(&plan, 7).unwrap(), run(&plan, 8).unwrap());
}
