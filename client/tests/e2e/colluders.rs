//! Two volunteers return the same wrong results for jobs that require a confidence.

use std::fs;

use crate::examples::{ATTACKERS, Outputs, TINY_UNITS, results, tiny_mersenne, undisturbed};
use crate::grid::Grid;
use crate::process::stderr;

/// One more volunteer than is needed to outvote two colluders by a lead of three votes.
const HONEST: [&str; 6] = ["ada", "grace", "emmy", "sofia", "mary", "rosalind"];
const PAIR: [&str; 2] = ["mallory", "trudy"];

/// The colluders coordinate through a file, and agree on a wrong result for half of the units.
/// While they are alone, the first job accepts their results. They also compute all of a stricter
/// job first; the honest hosts then expose their identical wrong results.
#[test]
fn colluders_are_banned_and_their_results_are_recomputed() {
    let mut grid = Grid::start();
    let ring = format!("fault = {{ collude = {:?} }}", grid.path("ring"));
    for name in PAIR {
        grid.add_worker(name, name, &ring);
    }
    let deceived = grid.submit(&tiny_mersenne(&grid, 0, ATTACKERS));
    assert!(results(&grid.finish(deceived)) != correct_results(), "two votes are enough here");

    for name in HONEST {
        grid.add_worker(name, name, "");
        grid.ok(&["worker", "pause", "--data", &grid.text(name)]);
    }
    let job = grid.submit(&tiny_mersenne(&grid, 1, "10 % colluding"));
    grid.wait_until(|grid| {
        PAIR.iter().all(|name| grid.host(name)["leases"] == 0)
            && colluded_units(grid) == 2 * TINY_UNITS
    });
    for name in HONEST {
        grid.ok(&["worker", "resume", "--data", &grid.text(name)]);
    }
    grid.wait_until(|grid| PAIR.iter().all(|name| is_banned(grid, name)));

    // Units that relied on their votes are reopened shortly afterwards, even in finished jobs.
    for job in [job, deceived] {
        grid.wait_until(|grid| results(&grid.finish(job)) == correct_results());
        let receipt = grid.receipt(job);
        assert!(receipt["units"]["reopened"].as_u64() > Some(0), "{receipt}");
    }
    assert!(HONEST.iter().all(|name| grid.host(name)["suspended"] == false));
    let receipt = grid.receipt(job);
    let line = receipt["summary"].as_str().unwrap();
    assert!(line.contains("asked for 1e-1 against 10 % colluding"), "{line}");
    pardon(&grid, "mallory");
}

/// The number of units listed in the colluders' shared file.
fn colluded_units(grid: &Grid) -> u64 {
    fs::read_to_string(grid.path("ring")).map_or(0, |text| text.lines().count() as u64)
}

/// Pardons a banned host, and checks that a second pardon and an unknown host are refused.
fn pardon(grid: &Grid, name: &str) {
    let id = grid.host(name)["id"].to_string();
    let run_pardon = |id: &str| {
        let data = grid.path("coordinator");
        let data = data.to_string_lossy();
        grid.run(&["host", "pardon", id, "--reason", "it was a test", "--data", &data])
    };
    let output = run_pardon(&id);
    assert!(output.status.success(), "{}", stderr(&output));
    assert_eq!(grid.host(name)["suspended"], false);
    for (id, message) in
        [(id.as_str(), "so it needs no pardon"), ("999", "host 999 does not exist")]
    {
        let refused = run_pardon(id);
        assert!(!refused.status.success());
        assert!(stderr(&refused).contains(message), "{}", stderr(&refused));
    }
}

pub(crate) fn is_banned(grid: &Grid, name: &str) -> bool {
    let host = grid.host(name);
    host["suspended"] == true && host["suspended_until_ms"].is_null()
}

fn correct_results() -> Outputs {
    let all = results(&undisturbed()["mersenne"]);
    all.into_iter().take(usize::try_from(TINY_UNITS).unwrap()).collect()
}
