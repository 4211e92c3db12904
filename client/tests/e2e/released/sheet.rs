//! A third grid of each release since 0.3.0: a sample sheet whose results were reused, `[public]`,
//! a job on hold, an account's recovery code, and an open workflow of a 64-bit program.

use std::fs;

use super::{RECOVERY_CODE, open, people, progress, servers, subfolders};
use crate::grid::{Grid, JobNumber};

const HELD: JobNumber = JobNumber(1);
/// The first stage of `sheet.toml` when the sheet had three rows, and now that it has four.
const THREE_ROWS: JobNumber = JobNumber(2);
const FOUR_ROWS: JobNumber = JobNumber(5);
/// The finished workflow with four rows.
const SHEET: JobNumber = JobNumber(7);
/// The open workflow. Of its six long units only the last is left, which both workers have begun.
const LONG_WALK: JobNumber = JobNumber(10);
const LONG_UNITS_DONE: u64 = 5;
const LONG_WALK_TOTAL: &[u8] = b"4581334074448636330\n";

const WORKERS: [&str; 2] = ["ada", "grace"];

#[test]
fn released_accounts_and_reusable_results_are_kept_and_the_workflow_finishes() {
    for folder in subfolders("sheet") {
        check(open(&folder));
    }
}

#[test]
#[ignore = "needs servers: run deploy/cluster/check.sh"]
fn released_cluster_keeps_accounts_and_reusable_results() {
    for folder in subfolders("sheet") {
        check(servers::open(&folder));
    }
}

fn check(mut grid: Grid) {
    assert_eq!(grid.job(LONG_WALK)["units"]["done"], LONG_UNITS_DONE);
    // They compute during the other checks.
    for name in WORKERS {
        grid.restart_worker(name);
    }
    assert_receipts_verify(&grid);
    assert_results_are_reusable(&grid);
    let texts = ["Random walks", "A workflow for tests."];
    people::assert_page_has(&grid, &format!("/jobs/{}", SHEET.0), &texts);

    let job = grid.submit(&grid.path("long-walk-64.toml"));
    assert_eq!(job.0, LONG_WALK.0, "the job file changed meaning");
    assert_eq!(grid.finish(LONG_WALK)["total/0-stdout"], LONG_WALK_TOTAL);
    assert_eq!(grid.job(HELD)["state"], "held");
    assert_eq!(grid.job(HELD)["units"]["done"], 0);
    assert_recovery_code_adds_a_computer(&mut grid);
}

/// The stored receipt and a new one accept the results that are fetched now.
fn assert_receipts_verify(grid: &Grid) {
    let (job, results) = (SHEET.0.to_string(), grid.text("results"));
    grid.ok(&["fetch", &job, "--to", &results]);
    fs::write(grid.path("new-receipt.json"), grid.ok(&["receipt", &job, "--json"])).unwrap();
    for receipt in ["receipt.json", "new-receipt.json"] {
        grid.ok(&["verify", &grid.text(receipt), "--outputs", &results]);
    }
    grid.ok(&["ledger", "verify", &grid.text("ledger.jsonl")]);
    let receipt = grid.receipt(FOUR_ROWS);
    assert_eq!(receipt["reused"][0]["job"], THREE_ROWS.0, "{receipt}");
    assert_eq!(receipt["reused"][0]["units"], 3, "{receipt}");
}

/// The stored index of results has the keys that this release computes.
fn assert_results_are_reusable(grid: &Grid) {
    let dry_run = || grid.json(&["submit", &grid.text("sheet.toml"), "--dry-run", "--json"]);
    let plan = dry_run();
    assert_eq!(plan["job"], SHEET.0, "{plan}");
    assert!((0..2).all(|stage| plan["stages"][stage]["computed"] == 0), "{plan}");

    write_sheet(grid, 5);
    let plan = dry_run();
    assert_eq!(plan["stages"][0]["reused"], 4, "{plan}");
    assert_eq!(plan["stages"][0]["computed"], 1, "{plan}");
    // Group `a` has the same inputs as before.
    assert_eq!(plan["stages"][1]["reused"], 1, "{plan}");
}

fn assert_recovery_code_adds_a_computer(grid: &mut Grid) {
    let code = fs::read_to_string(grid.path(RECOVERY_CODE)).unwrap();
    grid.start_worker("laptop", code.trim(), "always = true\nlan = false");
    // Ada's invite was for one computer.
    grid.wait_until(|grid| grid.hosts().as_array().unwrap().len() > WORKERS.len());
    assert_eq!(grid.host("laptop")["awaits_approval"], true);
    grid.wait_until(|grid| grid.path("laptop/joined-address").exists());
    assert!(grid.ok(&["worker", "site", "--data", &grid.text("laptop")]).contains("/login/"));
    let (laptop, data) = (grid.host("laptop")["id"].to_string(), grid.text("coordinator"));
    grid.ok(&["host", "approve", &laptop, "--data", &data]);
    grid.stop_worker("laptop");
    grid.restart_worker("laptop").wait_for(|line| line.starts_with("connected"));
    let volunteer = |name| grid.host(name)["volunteer"].clone();
    assert_eq!(volunteer("laptop"), volunteer("ada"));
    assert_ne!(volunteer("laptop"), volunteer("grace"));
}

fn write_sheet(grid: &Grid, rows: usize) {
    let rows = ["1,a", "2,a", "3,b", "4,b", "5,b"][..rows].join("\n");
    fs::write(grid.path("lanes.csv"), format!("lane,group\n{rows}\n")).unwrap();
}

/// Returns the stopped grid. Needs clang.
pub(super) fn write() -> Grid {
    let site = "[site]\nlisten = \"127.0.0.1:0\"";
    let mut grid = Grid::start_with(&format!("public = \"127.0.0.1\"\nlan = false\n{site}\n"));
    write_job_files(&grid);
    let held = grid.submit_text("name = \"held\"\nmodule = \"walk64.wasm\"\nargs = [\"0\"]\n");
    grid.ok(&["hold", &held.0.to_string()]);
    for name in WORKERS {
        // An account that an invite names cannot create a recovery code.
        let invite = grid.invite(&["--role", "worker"]);
        let settings = "always = true\nlan = false\ndrain_grace = '3 s'\npeers.mode = 'off'";
        grid.start_worker(name, &invite, settings).wait_for(|line| line.starts_with("connected"));
    }
    fs::write(grid.path(RECOVERY_CODE), people::create_recovery_code(&grid) + "\n").unwrap();
    for rows in [3, 4] {
        write_sheet(&grid, rows);
        let job = grid.submit(&grid.path("sheet.toml"));
        grid.watch(job).wait_for(|line| line.contains("is finished"));
    }
    let receipt = grid.ok(&["receipt", &SHEET.0.to_string(), "--json"]);
    fs::write(grid.path("receipt.json"), receipt).unwrap();
    grid.ok(&["ledger", "export", &grid.text("ledger.jsonl")]);

    assert_eq!(grid.submit(&grid.path("long-walk-64.toml")).0, LONG_WALK.0);
    grid.wait_until(|grid| grid.job(LONG_WALK)["units"]["done"] == LONG_UNITS_DONE);
    grid.wait_until(|grid| WORKERS.iter().all(|name| progress(&grid.status(name)) > 0));
    grid.stop_coordinator();
    for name in WORKERS {
        grid.stop_worker(name);
    }
    grid
}

fn write_job_files(grid: &Grid) {
    let write = |name: &str, text: &str| fs::write(grid.path(name), text).unwrap();
    write("sheet.toml", include_str!("sheet.toml"));
    write("long-walk-64.toml", include_str!("long-walk-64.toml"));
    write("walk64.c", include_str!("walk64.c"));
    let (source, module) = (grid.text("walk64.c"), grid.text("walk64.wasm"));
    grid.ok(&["cc", "-nostdlib", "-ffreestanding", &source, "-o", &module]);
}
