//! Common mistakes of scientists: each is reported, and none silently loses a result.

use std::fs;
use std::path::PathBuf;

use crate::grid::Grid;
use crate::process::{assert_fails, stderr, stdout};

/// Prints a line unless its argument is `-`, and writes `results.txt`.
const MODULE: &str = include_str!("user_errors.wat");

fn job_file(grid: &Grid, name: &str, rest: &str) -> PathBuf {
    fs::write(grid.path("program.wasm"), wat::parse_str(MODULE).unwrap()).unwrap();
    let path = grid.path(&format!("{name}.toml"));
    let text =
        format!("name = \"{name}\"\nmodule = \"program.wasm\"\nquorum = {{ size = 1 }}\n{rest}");
    fs::write(&path, text).unwrap();
    path
}

#[test]
fn wrong_results_folder_and_misnamed_output_are_reported() {
    let grid = Grid::with_workers(&["ada"]);
    let axis = |values: &str| {
        format!("args = [\"{{word}}\"]\naxis = [{{ name = \"word\", values = {values} }}]\n")
    };
    let monday = grid.submit(&job_file(&grid, "monday", &axis("[\"mon\", \"-\", \"-\"]")));
    let fetched = grid.finish(monday);
    let table = String::from_utf8(fetched["results.csv"].clone()).unwrap();
    // A unit that prints nothing still counts as done.
    assert_eq!(table.lines().skip(1).filter(|line| line.contains(",done,")).count(), 3, "{table}");

    // A second job's results do not overwrite the first job's.
    let tuesday = grid.submit(&job_file(&grid, "tuesday", &axis("[\"tue\", \"-\", \"-\"]")));
    grid.finish(tuesday);
    let folder = grid.text(&format!("results-{}", monday.0));
    let refused = grid.run(&["fetch", &tuesday.0.to_string(), "--to", &folder]);
    assert_fails(&refused, 2, "contains the outputs of another job");
    assert_eq!(grid.fetch(monday), fetched);

    // The program writes a file whose name differs from the one in `outputs`.
    let misnamed = job_file(&grid, "misnamed", "args = [\"-\"]\noutputs = [\"result.txt\"]\n");
    let checked = grid.run(&["check", &misnamed.to_string_lossy()]);
    assert_eq!(checked.status.code(), Some(1));
    let printed = stderr(&checked);
    assert!(
        printed.contains("did not write `result.txt`") && printed.contains("results.txt"),
        "{printed}"
    );
    let job = grid.submit(&misnamed).0.to_string();
    grid.run(&["watch", &job]);
    let fetched = grid.run(&["fetch", &job, "--to", &grid.text("misnamed")]);
    assert_eq!(fetched.status.code(), Some(1), "{}", stdout(&fetched));
    assert!(stderr(&fetched).contains("no unit wrote `result.txt`"), "{}", stderr(&fetched));
}

#[test]
fn resubmitting_a_cancelled_job_suggests_retry() {
    let mut grid = Grid::with_workers(&[]);
    let path = job_file(&grid, "cancelled", "args = [\"x\"]\n");
    let job = grid.submit(&path);
    let number = job.0.to_string();
    let early_retry = grid.run(&["retry", &number]);
    assert!(
        stderr(&early_retry).contains("job 1 has no failed or cancelled units"),
        "{}",
        stderr(&early_retry)
    );
    grid.ok(&["cancel", &number]);
    let resubmitted = grid.run(&["submit", &path.to_string_lossy(), "--json"]);
    assert_eq!(resubmitted.status.code(), Some(1));
    let printed = stderr(&resubmitted);
    assert!(
        printed.contains("was cancelled") && printed.contains("`manyhands retry 1`"),
        "{printed}"
    );
    assert_eq!(grid.ok(&["retry", &number]), "retrying 1 unit of job 1\n");
    grid.add_worker("ada", "ada", "");
    let table = String::from_utf8(grid.finish(job)["results.csv"].clone()).unwrap();
    assert!(table.contains(",done,"), "{table}");
    assert_eq!(grid.run(&["cancel", &number]).status.code(), Some(1), "it has finished");
}
