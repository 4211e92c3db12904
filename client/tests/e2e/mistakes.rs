//! Ordinary mistakes of scientists: none loses a result without a word.

use std::fs;
use std::path::PathBuf;

use crate::grid::Grid;
use crate::process::{assert_fails, stderr, stdout};

/// Prints its argument if that is not `-`, and writes `results.txt`.
const MODULE: &str = include_str!("mistakes.wat");

fn job_file(grid: &Grid, name: &str, rest: &str) -> PathBuf {
    fs::write(grid.path("saying.wasm"), wat::parse_str(MODULE).unwrap()).unwrap();
    let path = grid.path(&format!("{name}.toml"));
    let text =
        format!("name = \"{name}\"\nmodule = \"saying.wasm\"\nquorum = {{ size = 1 }}\n{rest}");
    fs::write(&path, text).unwrap();
    path
}

#[test]
fn what_a_scientist_gets_wrong_is_told_and_nothing_is_lost() {
    let grid = Grid::with_workers(&["ada"]);
    let words = |words: &str| {
        format!("args = [\"{{word}}\"]\naxis = [{{ name = \"word\", values = {words} }}]\n")
    };
    let monday = grid.submit(&job_file(&grid, "monday", &words("[\"mon\", \"-\", \"-\"]")));
    let fetched = grid.finish(monday);
    let table = String::from_utf8(fetched["results.csv"].clone()).unwrap();
    // A unit that says nothing is done all the same.
    assert_eq!(table.lines().skip(1).filter(|line| line.contains(",done,")).count(), 3, "{table}");

    // Another job does not take the place of the first one.
    let tuesday = grid.submit(&job_file(&grid, "tuesday", &words("[\"tue\", \"-\", \"-\"]")));
    grid.finish(tuesday);
    let folder = grid.text(&format!("results-{}", monday.0));
    let refused = grid.run(&["fetch", &tuesday.0.to_string(), "--to", &folder]);
    assert_fails(&refused, 2, "has the outputs of another job");
    assert_eq!(grid.fetch(monday), fetched);

    // An output of another name.
    let misnamed = job_file(&grid, "misnamed", "args = [\"-\"]\noutputs = [\"result.txt\"]\n");
    let checked = grid.run(&["check", &misnamed.to_string_lossy()]);
    assert_eq!(checked.status.code(), Some(1));
    let said = stderr(&checked);
    assert!(said.contains("did not write `result.txt`") && said.contains("results.txt"), "{said}");
    let job = grid.submit(&misnamed).0.to_string();
    grid.run(&["watch", &job]);
    let fetched = grid.run(&["fetch", &job, "--to", &grid.text("misnamed")]);
    assert_eq!(fetched.status.code(), Some(1), "{}", stdout(&fetched));
    assert!(stderr(&fetched).contains("no unit wrote `result.txt`"), "{}", stderr(&fetched));
}

#[test]
fn a_cancelled_job_is_not_found_again_as_if_it_ran() {
    let mut grid = Grid::with_workers(&[]);
    let path = job_file(&grid, "cancelled", "args = [\"x\"]\n");
    let job = grid.submit(&path);
    let number = job.0.to_string();
    let in_vain = grid.run(&["retry", &number]);
    assert!(stderr(&in_vain).contains("no unit of job 1 has failed"), "{}", stderr(&in_vain));
    grid.ok(&["cancel", &number]);
    let again = grid.run(&["submit", &path.to_string_lossy(), "--json"]);
    assert_eq!(again.status.code(), Some(1));
    let said = stderr(&again);
    assert!(said.contains("was cancelled") && said.contains("`manyhands retry 1`"), "{said}");
    assert_eq!(grid.ok(&["retry", &number]), "1 unit of job 1 is computed again\n");
    grid.add_worker("ada", "ada", "");
    let table = String::from_utf8(grid.finish(job)["results.csv"].clone()).unwrap();
    assert!(table.contains(",done,"), "{table}");
    assert_eq!(grid.run(&["cancel", &number]).status.code(), Some(1), "it has finished");
}
