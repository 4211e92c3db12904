//! What a scientist sees of a job's units: records, logs, failures by cause, and the report.

use std::fs;

use serde_json::{Value, json};

use crate::grid::{Grid, JobNumber};
use crate::process::{stderr, stdout};

fn set_up(grid: &mut Grid) {
    grid.add_worker("ada", "ada", "");
    grid.add_worker("grace", "grace", "");
    let module = wat::parse_str(include_str!("talkative.wat")).unwrap();
    fs::write(grid.path("talkative.wasm"), module).unwrap();
}

/// Runs 12 units: three each that succeed, warn, exit with 1 and trap.
fn compute(grid: &mut Grid, keys: &str) -> String {
    set_up(grid);
    grid.submit_text(&format!(
        "name = 'talkative'\nmodule = 'talkative.wasm'\nargs = ['{{mode}}', '{{n}}']\n{keys}\n\
         [[axis]]\nname = 'mode'\nvalues = ['ok', 'warn', 'exit', 'trap']\n\
         [[axis]]\nname = 'n'\nvalues = [1, 2, 3]\n"
    ));
    grid.fails(1, &["watch", "1"])
}

fn units(grid: &Grid, flags: &[&str]) -> Vec<Value> {
    serde_json::from_value(grid.json(&[&["units", "1", "--json"], flags].concat())).unwrap()
}

/// The name of the first unit with this mode.
fn first_unit(grid: &Grid, mode: &str) -> String {
    format!("1/{}", units(grid, &["--where", &format!("mode={mode}")])[0]["unit"])
}

/// Also runs on PostgreSQL.
pub(crate) fn records_and_logs_survive_a_crash(storage: &str) {
    let mut grid = Grid::start_with(storage);
    let watched = compute(&mut grid, "");
    assert_eq!(watched.matches("3 units failed:").count(), 2, "{watched}");
    for expected in ["cannot read the table", "mode = exit", "tolerance not", "that would fit"] {
        assert!(watched.contains(expected), "{expected}: {watched}");
    }
    grid.crash_coordinator();

    let all = units(&grid, &[]);
    assert_eq!(all.len(), 12);
    for unit in &all {
        let mode = unit["parameters"]["mode"].as_str().unwrap();
        let has_failed = matches!(mode, "exit" | "trap");
        assert_eq!(unit["state"], if has_failed { "failed" } else { "done" }, "{unit}");
        assert_eq!((&unit["attempts"], unit["hosts"].as_array().unwrap().len()), (&json!(2), 2));
        assert_eq!(unit["stderr"].is_string(), mode == "warn", "{unit}");
        assert_eq!(unit["stdout"].is_string(), mode == "exit", "{unit}");
        assert!(unit["cpu_ms"].is_u64() && unit["wait_ms"].is_u64(), "{unit}");
        assert!(unit["memory_bytes"].as_u64().unwrap() >= 65_536, "{unit}");
    }
    let selected = units(&grid, &["--state=failed", "--where=n>=2", "--sort=n", "--reverse"]);
    let values: Vec<_> = selected.iter().map(|it| it["parameters"]["n"].clone()).collect();
    assert_eq!(values, ["3", "3", "2", "2"]);
    assert_eq!(grid.ok(&["logs", &first_unit(&grid, "exit")]), "cannot read the table\n");
    assert_eq!(grid.job(JobNumber(1))["units"]["failed"], 6);
}

#[test]
fn records_and_logs_survive_a_crash_on_sqlite() {
    records_and_logs_survive_a_crash("");
}

#[test]
fn logs_stay_text_and_are_deleted_with_the_job() {
    let mut grid = Grid::start();
    assert!(!compute(&mut grid, "").contains('\x1b'));
    let unit = first_unit(&grid, "warn");
    let commands: [&[&str]; 5] = [
        &["logs", &unit],
        &["logs", &unit, "--attempts"],
        &["logs", &unit, "--json"],
        &["units", "1"],
        &["units", "1", "--csv"],
    ];
    for command in commands {
        let text = grid.ok(command);
        assert!(text.contains("tolerance not reached") && !text.contains('\x1b'), "{text}");
    }
    assert!(grid.ok(&["units", "1", "--csv"]).contains(",'=<b>tolerance"));

    grid.ok(&["report", "1", "--to", &grid.text("report.html")]);
    let report = fs::read_to_string(grid.path("report.html")).unwrap();
    assert!(report.contains("&lt;b&gt;tolerance") && !report.contains("<b>"), "{report}");
    assert!(report.contains("cannot read the table") && report.contains("manyhands verify"));
    assert!(!report.contains("<script") && !report.contains("=\"http"), "{report}");

    assert!(grid.ok(&["report", "1", "--to", "-"]).starts_with("<!DOCTYPE html>"));
    std::os::unix::fs::symlink(grid.path("report.html"), grid.path("link")).unwrap();
    assert!(grid.fails(2, &["report", "1", "--to", &grid.text("link")]).contains("not a regular"));
    assert!(grid.path("link").is_symlink());

    grid.ok(&["delete", "1", "--yes"]);
    for command in commands {
        let output = grid.run(command);
        assert!(!(stdout(&output) + &stderr(&output)).contains("tolerance"), "{output:?}");
    }
}

#[test]
fn summary_has_the_command_that_repeats_a_failure() {
    let mut grid = Grid::start();
    compute(&mut grid, "");
    let summary = grid.json(&["units", "1", "--summary", "--json"]);
    let groups = summary["failures"].as_array().unwrap();
    let group = groups.iter().find(|it| it["detail"] == "cannot read the table").unwrap();
    assert_eq!((&group["count"], &group["shared"]), (&json!(3), &json!(["mode = exit"])));
    let command: Vec<_> = group["repeat"].as_str().unwrap().split(' ').skip(1).collect();
    let repeated = grid.run(&command);
    assert!((stdout(&repeated) + &stderr(&repeated)).contains("cannot read the table"));

    for (flag, expected) in [
        ("--where=size=1", "no parameter `size`"),
        ("--where=n", "not a condition"),
        ("--state=broken", "not a state"),
        ("--sort=speed", "cannot sort by `speed`"),
    ] {
        let message = grid.fails(2, &["units", "1", flag]);
        assert!(message.contains(expected), "{message}");
    }
}

#[test]
fn log_limit_of_zero_keeps_no_logs() {
    let mut grid = Grid::start();
    compute(&mut grid, "limits.log = '0 B'");
    assert!(units(&grid, &[]).iter().all(|it| it["stderr"].is_null() && it["stdout"].is_null()));
}

#[test]
fn unit_stopped_at_its_cpu_limit_has_logs_and_figures() {
    let mut grid = Grid::start();
    set_up(&mut grid);
    grid.submit_text(
        "name = 'endless'\nmodule = 'talkative.wasm'\nargs = ['loop']\nlimits.cpu = '1 s'\n",
    );
    let watched = grid.fails(1, &["watch", "1"]);
    assert!(watched.contains("out of CPU time") && watched.contains("tolerance not"), "{watched}");
    grid.crash_coordinator();
    let unit = &units(&grid, &[])[0];
    assert!(unit["cpu_ms"].as_u64().unwrap() >= 1_000 && unit["wall_ms"].is_u64(), "{unit}");
    assert_eq!(unit["memory_bytes"], 3 << 16, "{unit}");
    assert!(unit["stderr"].as_str().unwrap().contains("tolerance not reached"), "{unit}");
    assert!(unit["stdout"].as_str().unwrap().contains("cannot read the table"), "{unit}");
}
