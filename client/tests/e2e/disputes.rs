//! A host past probation returns wrong results for a step program, and a dispute exposes it.

use std::fs::File;
use std::io::Write as _;

use serde_json::Value;

use crate::examples::{SHORT_UNITS, confident_mersenne, results, undisturbed};
use crate::grid::{Grid, JobNumber};
use crate::http::Address;
use crate::probation::{PROBATION_JOBS_MAX, is_past_probation};

const HONEST: [&str; 8] = ["ada", "grace", "emmy", "sofia", "mary", "rosalind", "lise", "maria"];

/// Mallory is honest until enough hosts, including hers, are past probation. She then falsifies
/// every unit of a job. An audit finds a mismatch, both hosts report intermediate states, and two
/// other hosts recompute the first step that differs.
#[test]
fn dispute_identifies_the_wrong_step_of_a_cheating_host() {
    let mut grid = Grid::start_with("[limits]\nbatch = 4\n[site]\nlisten = '127.0.0.1:0'\n");
    let fault = format!("fault = {{ collude = {:?} }}", grid.path("script"));
    grid.add_worker("mallory", "mallory", &fault);
    for name in HONEST {
        grid.add_worker(name, name, "");
    }
    let mut next_job = 1;
    while !is_past_probation(&grid, "mallory") {
        assert!(next_job <= PROBATION_JOBS_MAX, "{}", grid.hosts());
        run_job("truth", next_job, &grid);
        next_job += 1;
    }
    let last = run_job("lie", next_job, &grid);
    // Units that relied on her results are reopened.
    let mallory = grid.host("mallory")["id"].clone();
    let host = format!("host {mallory}");
    grid.wait_until(|grid| grid.ok(&["why", &host]).contains(&format!("{host} computed step ")));
    let truth = results(&undisturbed()["mersenne"]);
    grid.wait_until(|grid| results(&grid.finish(last)) == truth);
    let why = grid.ok(&["why", &host]);
    assert!(why.contains("incorrectly, according to hosts "), "{why}");
    assert_disputes_are_reported(&grid, last);
    assert!(
        operator_page(&grid, "disputes")
            .contains(&format!("#{mallory}</a> <span class=\"bad\">refuted"))
    );
    assert!(operator_page(&grid, "suspensions").contains("mallory"));
    for name in HONEST {
        let why = grid.ok(&["why", &format!("host {}", grid.host(name)["id"])]);
        assert!(!why.contains("computed step"), "{why}");
    }
}

fn operator_page(grid: &Grid, name: &str) -> String {
    let link = grid.ok(&["site", "--data", &grid.text("coordinator")]);
    let site = Address::parse(&format!("{}/", link.trim()));
    let login =
        site.request("POST", &format!("/{}", site.token), "Sec-Fetch-Site: same-origin\r\n", "");
    let (cookie, _) = login.head.split_once("set-").unwrap().1.split_once(';').unwrap();
    site.request("GET", &format!("/operate/{name}"), &format!("{cookie}\r\n"), "").body
}

/// Asserts that `verify`, `receipt`, `why` and `jobs` all report the disputes. All hosts use the
/// same engine, so no engine is reported as broken.
fn assert_disputes_are_reported(grid: &Grid, job: JobNumber) {
    let number = job.0.to_string();
    let receipt = grid.ok(&["receipt", &number, "--json"]);
    let document: Value = serde_json::from_str(&receipt).unwrap();
    let disputes = &document["disputes"];
    let [settled, wrong] = ["settled", "found_wrong"].map(|name| disputes[name].as_u64().unwrap());
    assert!(wrong >= 1 && settled >= wrong, "{disputes}");
    assert_eq!(disputes["broken_engines"], Value::Array(Vec::new()));
    assert_eq!(&grid.job(job)["disputes"], disputes);
    let file = grid.text("disputed.json");
    std::fs::write(&file, receipt.trim_end()).unwrap();
    let job = format!("job {number}");
    let commands: [&[&str]; 4] =
        [&["verify", &file], &["receipt", &number], &["why", &job], &["jobs", &number]];
    for args in commands {
        let text = grid.ok(args);
        let has_count = text.contains(&format!("{settled} dispute"));
        assert!(has_count && text.contains("proved a host wrong"), "{args:?}: {text}");
    }
    assert!(grid.ok(&["jobs"]).contains(&format!("{settled}, {wrong} with a wrong result")));
}

/// Runs job `number` to its end. `word` is `truth` or `lie`: Mallory's behaviour for every unit.
fn run_job(word: &str, number: usize, grid: &Grid) -> JobNumber {
    let mut script = File::options().create(true).append(true).open(grid.path("script")).unwrap();
    for unit in 0..SHORT_UNITS {
        writeln!(script, "{number}/{unit} {word}").unwrap();
    }
    let job = grid.submit(&confident_mersenne(grid, number));
    grid.watch(job).wait_for(|line| line.contains("is finished"));
    job
}
