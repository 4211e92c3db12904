//! A confidential workflow on a group of two hosts, with a marker in everything that it has.

mod outsider;

use std::collections::BTreeSet;
use std::fs;

use manyhands_core::base::digest::Digest;

use self::outsider::Outsider;
use crate::grid::{Grid, JobNumber, files};
use crate::process::{run, stderr};
use crate::sharing::is_reachable;

const MARKER: &str = "zqx7patient";

/// The marker of an ordinary copy of the workflow, which shows that the search finds things.
const CONTROL: &str = "zqx7control";

/// `@` stands for the marker. Its large input travels between peers, and one unit fails.
const WORKFLOW: &str = r#"
name = "@-study"
description = "about @"
module = "@.wasm"
memory = "2 MiB"
env = { SUBJECT = "@" }

[[stage]]
name = "@-read"
args = ["cat", "@.in", "write", "@.out", "{@}"]
input = [{ path = "@.in", file = "@-large.txt" }, { path = "@.small", file = "@-small.txt" }]
outputs = ["@.out"]
axis = [{ name = "@", values = ["@-a", "@-b"] }]

[[stage]]
name = "@-judge"
args = ["cat", "@.part", "fail", "{@}", "@-b"]
input = [{ stage = "@-read", path = "@.part" }]
"#;

const LAB: [&str; 2] = ["ada", "grace"];

fn submit(grid: &Grid, marker: &str, keys: &str) -> JobNumber {
    // The program has the marker too, and prints it as its error.
    let error = "(then (call $line (i32.const 2) (i32.const 40000)) (call $exit (i32.const 1)))";
    let program = include_str!("script.wat")
        .replace("(then (call $exit (i32.const 1)))", error)
        .replace("(global $at", &format!("(data (i32.const 40000) \"{marker}\") (global $at"));
    fs::write(grid.path(&format!("{marker}.wasm")), wat::parse_str(program).unwrap()).unwrap();
    fs::write(grid.path(&format!("{marker}-large.txt")), marker.repeat(400_000)).unwrap();
    fs::write(grid.path(&format!("{marker}-small.txt")), marker).unwrap();
    grid.submit_text(&format!("hosts = 'lab'\n{keys}\n{}", WORKFLOW.replace('@', marker)))
}

fn add_worker(grid: &mut Grid, name: &str, flags: &[&str]) {
    let invite = grid.invite(&[&["--role", "worker"], flags].concat());
    grid.start_worker(name, &invite, "always = true").wait_for(|it| it.starts_with("connected"));
}

fn contains(bytes: &[u8], marker: &str) -> bool {
    bytes.windows(marker.len()).any(|window| window == marker.as_bytes())
}

/// The digest and size of each file with the marker that the group's hosts have.
fn blobs_with(grid: &Grid, marker: &str) -> BTreeSet<(Digest, u64)> {
    let folders = LAB.map(|host| fs::read_dir(grid.path(&format!("{host}/blobs/whole"))));
    let cached = folders.into_iter().flatten().flatten().flatten();
    let marked = cached.flat_map(|it| fs::read(it.path())).filter(|it| contains(it, marker));
    marked.map(|bytes| (Digest::of(&bytes), bytes.len() as u64)).collect()
}

/// The requests whose responses have the marker.
fn leaks(grid: &Grid, outsider: &Outsider, marker: &str) -> BTreeSet<String> {
    let responses = outsider.collect(grid, &blobs_with(grid, marker));
    responses.into_iter().filter(|(_, bytes)| contains(bytes, marker)).map(|it| it.0).collect()
}

/// A third host, two scientists, of whom one has the role `look`, and a visitor.
fn outsiders(grid: &Grid) -> [Outsider; 4] {
    let [other, viewer] = ["other", "viewer"].map(|name| {
        let invite = grid.invite(&["--role", "scientist"]);
        let joined = run(&grid.path(name), &["join", &invite, "--name", name]);
        assert!(joined.status.success(), "{}", stderr(&joined));
        Outsider::new(grid, &format!("{name}/identity.key"))
    });
    grid.ok(&["scientist", "viewer", "--role", "look", "--data", &grid.text("coordinator")]);
    [Outsider::new(grid, "eve/key"), other, viewer, Outsider::new(grid, "visitor.key")]
}

pub(crate) fn run_workflow_and_search_for_marker(storage: &str) {
    let mut grid = Grid::start_with(&format!("{storage}\nsite.listen = '127.0.0.1:0'"));
    add_worker(&mut grid, "eve", &[]);
    add_worker(&mut grid, LAB[0], &["--group", "lab"]);
    let outsiders = outsiders(&grid);
    let assert_no_leaks = |grid: &Grid| {
        for outsider in &outsiders {
            assert_eq!(leaks(grid, outsider, MARKER), BTreeSet::new(), "{}", outsider.name);
        }
    };

    // One host is not a quorum, so the workflow stays open.
    let job = submit(&grid, MARKER, "confidential = true");
    grid.wait_until(|grid| blobs_with(grid, MARKER).len() >= 3 && is_reachable(grid, LAB[0]));
    add_worker(&mut grid, LAB[1], &[]);
    assert!(grid.ok(&["why", "1"]).contains("group `lab`"));
    assert_no_leaks(&grid);

    grid.crash_coordinator();
    let (second, data) = (grid.host(LAB[1])["id"].to_string(), grid.text("coordinator"));
    grid.ok(&["host", "group", &second, "--to", "lab", "--data", &data]);
    let control = submit(&grid, CONTROL, "");
    grid.wait_until(|grid| [job, control].iter().all(|it| grid.job(*it)["state"] == "finished"));
    assert_no_leaks(&grid);
    let own = files(&grid.path("eve")).into_values().chain(fs::read(grid.path("eve.log")));
    assert!(!own.into_iter().any(|bytes| contains(&bytes, MARKER)));

    let found = leaks(&grid, &outsiders[0], CONTROL);
    for request in ["Jobs/List", "Jobs/Why", "Jobs/Receipt", "Blobs/Get", "peer", "/jobs"] {
        assert!(found.contains(request), "the search misses {request}: {found:?}");
    }
    let own = leaks(&grid, &Outsider::new(&grid, "profile/identity.key"), MARKER);
    for request in ["Jobs/Why", "Jobs/Outputs", "Confidentiality/Recipients", "Blobs/Get", "/jobs"]
    {
        assert!(own.contains(request), "the submitter gets no {request}: {own:?}");
    }
    let recipients = grid.json(&["recipients", &job.0.to_string(), "--json"]);
    let recipients = recipients.as_array().unwrap();
    let hosts: BTreeSet<_> = recipients.iter().map(|it| it["nickname"].as_str().unwrap()).collect();
    assert_eq!((hosts, recipients.len()), (LAB.into(), 8));
    assert!(recipients[0]["inputs"].to_string().contains(&format!("{MARKER}.in")));
}

#[test]
fn confidential_workflow_shows_nothing_to_outsiders() {
    run_workflow_and_search_for_marker("");
}

#[test]
fn operator_can_make_confidential_the_default() {
    let mut grid = Grid::start_with("confidential = true\nsite.listen = '127.0.0.1:0'");
    for name in LAB {
        add_worker(&mut grid, name, &["--group", "lab"]);
    }
    add_worker(&mut grid, "eve", &[]);
    let jobs = [submit(&grid, MARKER, ""), submit(&grid, CONTROL, "confidential = false")];
    grid.wait_until(|grid| jobs.iter().all(|job| grid.job(*job)["state"] == "finished"));
    let outsider = Outsider::new(&grid, "eve/key");
    assert_eq!(leaks(&grid, &outsider, MARKER), BTreeSet::new());
    assert!(leaks(&grid, &outsider, CONTROL).contains("Blobs/Get"));

    let reader = format!("name = 'reader'\nmodule = '{CONTROL}.wasm'\ninput = [{{ job = 1 }}]");
    fs::write(grid.path("job.toml"), reader).unwrap();
    let refusal = grid.fails(2, &["submit", &grid.text("job.toml"), "--dry-run"]);
    assert!(refusal.contains("reads job 1, which runs only on the group `lab`"), "{refusal}");
}
