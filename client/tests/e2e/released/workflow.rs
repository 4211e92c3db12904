//! A second grid of each release since the third: a workflow of a resumable program, stopped while
//! the worker has a checkpoint of the second generation.

use std::fs;
use std::path::Path;

use super::{open, progress, servers, subfolders};
use crate::grid::{Grid, JobNumber, files, write_files};

/// The least progress of the checkpoint.
const CHECKPOINT_PPM: u64 = 400_000;

#[test]
fn released_worker_resumes_its_checkpoint_and_the_workflow_finishes() {
    for folder in subfolders("workflow") {
        finish(open(&folder), &folder);
    }
}

#[test]
#[ignore = "needs servers: run deploy/cluster/check.sh"]
fn released_workflow_finishes_in_its_cluster() {
    for folder in subfolders("workflow") {
        finish(servers::open(&folder), &folder);
    }
}

fn finish(mut grid: Grid, folder: &Path) {
    assert_eq!(grid.job(JobNumber(1))["units"]["done"], 1);
    let jobs = grid.json(&["jobs", "--json"]);
    let job = grid.submit(&grid.path("workflow.toml"));
    let newest = jobs.as_array().unwrap().iter().filter_map(|it| it["id"].as_u64()).max();
    assert_eq!(Some(job.0), newest, "the job file changed meaning");
    let details = grid.ok(&["jobs", &job.0.to_string()]);
    assert!(details.contains("STAGE") && details.contains("generations"), "{details}");
    grid.stop_coordinator();
    grid.restart_worker("ada").wait_for(|line| line.starts_with("waiting for the coordinator"));
    grid.wait_until(|grid| {
        let status = grid.status("ada");
        let progress = progress(&status);
        assert!(progress == 0 || progress >= CHECKPOINT_PPM, "the unit restarted: {status}");
        status["held"]["reports"] == 1
    });
    grid.start_coordinator();
    let expected = files(&folder.join("undisturbed"));
    let mut found = grid.finish(job);
    found.retain(|name, _| expected.contains_key(name) || !name.ends_with("/.manyhands-workflow"));
    assert!(found == expected, "the results differ from an undisturbed run's");
    let receipt = grid.receipt(JobNumber(1));
    assert_eq!(grid.paid(JobNumber(1)), 2, "{receipt}");
}

/// Returns the stopped grid, with the results of an undisturbed run in `undisturbed`.
pub(super) fn write() -> Grid {
    let start = || {
        let mut grid = Grid::start_with("lan = false");
        let programs = [("walk", include_str!("walk.wat")), ("copy", include_str!("../copy.wat"))];
        for (name, text) in programs {
            fs::write(grid.path(&format!("{name}.wasm")), wat::parse_str(text).unwrap()).unwrap();
        }
        fs::write(grid.path("start.txt"), "12345678").unwrap();
        fs::write(grid.path("workflow.toml"), include_str!("workflow.toml")).unwrap();
        grid.add_worker(
            "ada",
            "ada",
            "lan = false\ndrain_grace = \"3 s\"\n[peers]\nmode = \"off\"",
        );
        let job = grid.submit(&grid.path("workflow.toml"));
        (grid, job)
    };
    let (grid, job) = start();
    let undisturbed = grid.finish(job);
    drop(grid);
    let (mut grid, _) = start();
    write_files(&grid.path("undisturbed"), &undisturbed);
    grid.wait_until(|grid| grid.status("ada")["slots"][0]["work"]["replica"] == "1/1.0");
    grid.terminate_coordinator();
    grid.wait_until(|grid| progress(&grid.status("ada")) >= CHECKPOINT_PPM);
    grid.stop_worker("ada");
    grid
}
