//! Tests that the built-in scenarios finish, are deterministic and match their snapshots.
//!
//! To accept a changed report, run this and review the diff:
//! `INSTA_UPDATE=always cargo test --workspace --test simulations snapshots`.

use std::fs;
use std::path::{Path, PathBuf};

use manyhands_sim::catalogue::{ATTACKS, FAULTS};
use manyhands_sim::liveness;
use manyhands_sim::report::Report;
use manyhands_sim::scenario::Scenario;
use manyhands_sim::world::World;
use manyhands_test_support::campaign_size;

/// The seed of the snapshots.
const SEED: u64 = 1;

#[test]
fn fault_scenarios_match_their_snapshots() {
    assert_snapshots("fault");
}

#[test]
fn attack_scenarios_match_their_snapshots() {
    assert_snapshots("attack");
}

#[test]
fn fault_scenarios_finish_with_other_seeds() {
    for path in scenarios("fault") {
        (SEED + 1..campaign_size(3, 5)).for_each(|seed| drop(run(&path, seed)));
    }
}

#[test]
fn jobs_end_once_faults_stop() {
    let summary = liveness::check_all(1..campaign_size(41, 201));
    assert!(summary.violations.is_empty(), "{summary}");
}

#[test]
fn retaking_a_unit_gives_no_second_vote() {
    let report = run(&folder().join("attack/retakers.toml"), SEED);
    assert!(report.populations[1].lies > 0, "{report}");
    assert_eq!((report.units.done, report.units.wrong), (report.units.total, 0), "{report}");
}

#[test]
fn the_same_seed_gives_the_same_run() {
    let path = folder().join("fault/everything.toml");
    assert_eq!(run(&path, 7), run(&path, 7));
    assert_ne!(run(&path, 7), run(&path, 8));
}

/// The first host computes the first 512 units and the second host aborts them, so they need the
/// third host. The units that the first host may still take come after those 512, which the
/// engine's bounded search rarely reaches. No event announces them, and hosts send a heartbeat only
/// every 300 days, so only polling finds them.
const LONG_BLOCKED_PREFIX: &str = "
title = 'available units behind many that need another host'
ends_by = '20d'
jobs = [{ units = 530, cost = '1m', lease = '320d', deadline = '360d' }]
hosts = [
    { name = 'first', count = 1, slots = 512, heartbeat = '300d', speed = 0.5 },
    { name = 'aborting', count = 1, slots = 512, heartbeat = '300d', join_at = '500ms', \
      faults = { given_up = 1.0 } },
    { name = 'third', count = 1, slots = 32, heartbeat = '300d', join_at = '800ms' },
]
";

#[test]
fn polling_finds_work_behind_units_that_need_another_host() {
    let scenario = Scenario::parse(LONG_BLOCKED_PREFIX).unwrap();
    for seed in 1..campaign_size(2, 5) {
        let report = World::new(&scenario, seed).and_then(World::run);
        let report = report.unwrap_or_else(|failure| panic!("seed {seed}: {failure}"));
        assert_eq!(report.units.done, 530);
    }
}

#[test]
fn unknown_scenario_key_is_rejected() {
    let text = fs::read_to_string(folder().join("fault/calm.toml")).unwrap();
    let error = Scenario::parse(&format!("speed = 3\n{text}")).unwrap_err().to_string();
    assert!(error.contains("unknown field `speed`"), "{error}");
}

#[test]
fn every_scenario_is_in_the_catalogue() {
    for (kind, entries) in [("fault", FAULTS), ("attack", ATTACKS)] {
        assert_eq!(scenarios(kind).len(), entries.len(), "{kind}");
    }
}

fn assert_snapshots(kind: &str) {
    for path in scenarios(kind) {
        let name = path.file_stem().unwrap().to_str().unwrap();
        let report = run(&path, SEED);
        insta::with_settings!({ prepend_module_to_snapshot => false, omit_expression => true }, {
            insta::assert_snapshot!(format!("{kind}-{name}"), report);
        });
    }
}

/// Runs a scenario file. On failure, panics with the command that reproduces the run.
fn run(path: &Path, seed: u64) -> Report {
    let scenario = Scenario::parse(&fs::read_to_string(path).unwrap());
    let scenario = scenario.unwrap_or_else(|error| panic!("{}: {error}", path.display()));
    World::new(&scenario, seed).and_then(World::run).unwrap_or_else(|failure| {
        let path = path.display();
        panic!(
            "{path}, seed {seed}: {failure}\n\
             to reproduce: cargo run -p manyhands-sim -- run {path} --seed {seed}"
        )
    })
}

fn scenarios(kind: &str) -> Vec<PathBuf> {
    let entries = fs::read_dir(folder().join(kind)).unwrap();
    let mut paths: Vec<PathBuf> = entries.map(|entry| entry.unwrap().path()).collect();
    paths.sort();
    assert!(!paths.is_empty(), "no scenarios in {kind}");
    paths
}

fn folder() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("scenarios")
}

#[test]
fn anonymous_tabs_cannot_validate_a_lie() {
    let report = run(&folder().join("attack/tabs.toml"), SEED);
    assert!(report.populations[1].lies > 0, "{report}");
    assert_eq!((report.units.done, report.units.wrong), (report.units.total, 0), "{report}");
}

#[test]
fn visitors_who_leave_after_seconds_do_not_delay_a_job() {
    let workers = "{ name = 'workers', count = 8, slots = 2 }";
    let visitors = "{ name = 'visitors', count = 100, slots = 4, browser = true, \
                    join_over = '45m', lifetime = '10s' }";
    for seed in 1..campaign_size(2, 5) {
        let [baseline, report] = [workers, &format!("{workers}, {visitors}")].map(|hosts| {
            let job = "jobs = [{ units = 400, cost = '1m', spread = 0.3 }]";
            let text = format!("title = 'visitors'\n{job}\nhosts = [{hosts}]");
            World::new(&Scenario::parse(&text).unwrap(), seed).and_then(World::run).unwrap()
        });
        assert_eq!(report.units.done, 400, "{report}");
        assert!(report.took.0 * 100 <= baseline.took.0 * 105, "{baseline}\n{report}");
    }
}
