//! Job files for `script.wat`, and helpers to read their results.

use std::collections::BTreeMap;
use std::fs;

use crate::grid::{Grid, JobNumber};
use crate::process::{stderr, stdout};

/// Writes the program, and a job file that starts with its name and module. Returns its path.
pub(super) fn write(grid: &Grid, body: &str) -> String {
    fs::write(grid.path("script.wasm"), wat::parse_str(include_str!("../script.wat")).unwrap())
        .unwrap();
    fs::write(grid.path("job.toml"), format!("name = 'study'\nmodule = 'script.wasm'\n{body}"))
        .unwrap();
    grid.text("job.toml")
}

pub(super) fn submit(grid: &Grid, body: &str, flags: &[&str]) -> JobNumber {
    let reply = grid.json(&[&["submit", &write(grid, body), "--json"], flags].concat());
    JobNumber(reply["job"].as_u64().unwrap())
}

/// Runs a command, and returns all that it printed.
pub(super) fn printed(grid: &Grid, args: &[&str]) -> String {
    let output = grid.run(args);
    stdout(&output) + &stderr(&output)
}

/// The contents of the files whose path starts with `prefix`, in order, without tables and markers.
pub(super) fn contents(files: &BTreeMap<String, Vec<u8>>, prefix: &str) -> String {
    let is_output = |name: &str| {
        name.starts_with(prefix) && !name.ends_with("results.csv") && !name.contains("/.")
    };
    files
        .iter()
        .filter(|(name, _)| is_output(name))
        .map(|(_, it)| String::from_utf8_lossy(it))
        .collect()
}

/// The number of units that were computed so far, in a grid with a quorum of two.
pub(super) fn computed(grid: &Grid) -> u64 {
    grid.hosts().as_array().unwrap().iter().map(|host| host["valid"].as_u64().unwrap()).sum::<u64>()
        / 2
}

/// Verifies a workflow's receipt against its fetched outputs and the job file.
pub(super) fn verify(grid: &Grid, job: JobNumber) -> String {
    let (receipt, results) = (grid.text("receipt.json"), grid.text(&format!("results-{}", job.0)));
    fs::write(&receipt, grid.ok(&["receipt", &job.0.to_string(), "--json"])).unwrap();
    grid.ok(&["verify", &receipt, "--outputs", &results, "--inputs", &grid.text("job.toml")])
}
