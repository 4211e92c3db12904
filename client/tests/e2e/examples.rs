//! Runs each example on two independent grids, and provides job files for other tests.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::path::PathBuf;
use std::sync::OnceLock;

use crate::grid::{Grid, JobNumber, example, graphs_job};

/// Files by name.
pub(crate) type Outputs = BTreeMap<String, Vec<u8>>;

/// Outputs of each example, from one undisturbed run of all of them.
pub(crate) fn undisturbed() -> &'static BTreeMap<&'static str, Outputs> {
    static RUN: OnceLock<BTreeMap<&str, Outputs>> = OnceLock::new();
    RUN.get_or_init(|| run_all(&Grid::with_workers(&["ada", "grace"])))
}

fn run_all(grid: &Grid) -> BTreeMap<&'static str, Outputs> {
    let jobs: [(&str, JobNumber); 3] = [
        ("mersenne", grid.submit(&short_mersenne(grid))),
        ("graphs", grid.submit(&graphs_job())),
        ("dedoppler", grid.submit(&example("dedoppler/job.toml"))),
    ];
    jobs.into_iter().map(|(name, job)| (name, grid.finish(job))).collect()
}

/// Units of [`short_mersenne`].
pub(crate) const SHORT_UNITS: u64 = 303;

/// The mersenne example up to p = 1,999, a tenth of its work; the demo runs all of it.
pub(crate) fn short_mersenne(grid: &Grid) -> PathBuf {
    write_job_file(grid, &mersenne_below(2003))
}

/// The default attacker model for jobs with a confidence.
pub(crate) const ATTACKERS: &str = "10 % lying, 2 % colluding";

/// Like [`short_mersenne`], with a confidence instead of a quorum.
pub(crate) fn confident_mersenne(grid: &Grid, number: usize) -> PathBuf {
    write_with_confidence(grid, &mersenne_below(2003), number, ATTACKERS)
}

/// Units of [`tiny_mersenne`].
pub(crate) const TINY_UNITS: u64 = 101;

/// The first units of [`short_mersenne`], with a confidence against `attackers`.
pub(crate) fn tiny_mersenne(grid: &Grid, number: usize, attackers: &str) -> PathBuf {
    write_with_confidence(grid, &mersenne_below(557), number, attackers)
}

/// Like [`confident_mersenne`], with half a minute of work, which is more than a worker leases at a
/// time. No exponent in it gives a Mersenne prime.
pub(crate) fn long_mersenne(grid: &Grid, number: usize) -> PathBuf {
    let text = mersenne();
    let (head, _) = text.split_once("values = [").unwrap();
    let is_prime = |p: &u32| (2..100).all(|divisor| !p.is_multiple_of(divisor));
    let primes: Vec<u32> = (5_000..7_000).filter(is_prime).collect();
    let text = format!("{head}values = {primes:?}");
    write_with_confidence(grid, &text, number, ATTACKERS)
}

/// The example's job file, with the exponents before the prime `end`.
fn mersenne_below(end: u32) -> String {
    let text = mersenne();
    let (head, _) = text.split_once(&format!(" {end},")).unwrap();
    format!("{head}]")
}

/// The example's job file with an absolute module path, so that it works in any folder.
pub(crate) fn mersenne() -> String {
    let module = concat!(env!("CARGO_MANIFEST_DIR"), "/../tasks/wasm/mersenne.wasm");
    let text = fs::read_to_string(example("mersenne/job.toml")).unwrap();
    text.replace("../../tasks/wasm/mersenne.wasm", module)
}

fn write_with_confidence(grid: &Grid, text: &str, number: usize, attackers: &str) -> PathBuf {
    let text = text.replace("mersenne-5000", &format!("mersenne-{number}"));
    let text = text.replace("[quorum]\nsize = 2\n", "");
    write_job_file(grid, &format!("confidence = \"0.1 against {attackers}\"\n{text}"))
}

fn write_job_file(grid: &Grid, text: &str) -> PathBuf {
    let path = grid.path("mersenne.toml");
    fs::write(&path, text).unwrap();
    path
}

/// Selects the `result.txt` outputs.
pub(crate) fn results(outputs: &Outputs) -> Outputs {
    let results = outputs.iter().filter(|(name, _)| name.ends_with("result.txt"));
    results.map(|(name, bytes)| (name.clone(), bytes.clone())).collect()
}

#[test]
fn two_runs_of_each_example_give_the_same_bytes() {
    let second_run = run_all(&Grid::with_workers(&["emmy", "sofia"]));
    // `assert_eq!` would print megabytes on a mismatch.
    for (name, outputs) in undisturbed() {
        assert!(outputs.len() > 1, "{name}");
        assert!(outputs == &second_run[name], "{name} gave other outputs");
    }
}

#[test]
fn c_example_lists_every_graph_once() {
    let outputs = &undisturbed()["graphs"];
    let text = |bytes: &Vec<u8>| String::from_utf8(bytes.clone()).unwrap();
    let lists = outputs.iter().filter(|(name, _)| name.ends_with("stdout"));
    let graphs: Vec<String> = lists
        .flat_map(|(_, list)| text(list).lines().map(str::to_owned).collect::<Vec<_>>())
        .collect();
    // The number of connected labelled graphs with 6 vertices (OEIS A001187).
    assert_eq!(graphs.len(), 26_704);
    assert_eq!(graphs.iter().collect::<BTreeSet<_>>().len(), graphs.len());
}

#[test]
fn results_table_lists_every_unit_with_its_parameters() {
    let outputs = &undisturbed()["mersenne"];
    let table = String::from_utf8(outputs["results.csv"].clone()).unwrap();
    let mut lines = table.lines();
    assert_eq!(lines.next(), Some("unit,p,outcome,output,file,size_bytes,blake3"));
    let first: Vec<&str> = lines.next().unwrap().split(',').collect();
    assert_eq!(first[..5], ["0", "2", "done", "result.txt", "000-result.txt"]);
    assert_eq!(lines.count() as u64, SHORT_UNITS - 1);
    assert_eq!(outputs["000-result.txt"], b"p=2 prime\n");
}
