//! Reuse after edits, versions that still run, and folders of earlier versions.

use std::fs;

use super::script::{computed, contents, printed, submit, verify, write};
use crate::grid::{Grid, JobNumber, files};

const STUDY: &str = r#"
[[stage]]
name = "align"
args = ["print", "{sample}"]
axis = [{ name = "sample", values = ["a", "b", "c"] }]

[[stage]]
name = "measure"
args = ["cat", "stdout", "print", "-"]
input = [{ stage = "align" }]

[[stage]]
name = "report"
args = ["list", "{input:measure}"]
input = [{ stage = "measure", gather = true }]
"#;

/// Runs a version to its end. Returns its number, and how many units were computed for it.
fn run(grid: &Grid, body: &str, flags: &[&str]) -> (JobNumber, u64) {
    let (before, job) = (computed(grid), submit(grid, body, flags));
    grid.finish(job);
    (job, computed(grid) - before)
}

#[test]
fn only_changed_units_are_computed() {
    let mut grid = Grid::with_workers(&["ada", "grace"]);
    assert_eq!(run(&grid, STUDY, &[]).1, 7);
    grid.crash_coordinator();
    let added = STUDY.replace(r#""a", "#, r#""a", "new", "#);
    let preview = grid.ok(&["submit", &write(&grid, &added), "--dry-run"]);
    for line in [
        "align: 4 units: 1 to compute, 3 reused",
        "unit 1 sample=new",
        "1 to compute if inputs change, 3 reused",
    ] {
        assert!(preview.contains(line), "{preview}");
    }
    let (job, count) = run(&grid, &added, &[]);
    assert_eq!((job.0, count), (8, 3));
    grid.ok(&["delete", "4", "--yes"]);
    assert_eq!(contents(&grid.fetch(job), "report/"), "a\n-\nnew\n-\nb\n-\nc\n-\n");
    verify(&grid, job);
    assert!(grid.ok(&["receipt", "5"]).contains("reused"));

    let cosmetic = format!(
        "description = 'x'\npriority = 3\nmemory = '300 MiB'\nlimits.cpu = '2 days'\n\
         seed = 1\n{added}"
    );
    assert_eq!(run(&grid, &cosmetic, &[]).1, 0);
    let same_bytes = added.replace(r#"["print", "#, r#"["quit", "x", "y", "print", "#);
    assert!(
        grid.ok(&["submit", &write(&grid, &same_bytes), "--dry-run"]).contains("`args` changed")
    );
    assert_eq!(run(&grid, &same_bytes, &[]).1, 4);
    assert_eq!(run(&grid, &same_bytes, &["--fresh"]).1, 9);
    let stricter =
        grid.ok(&["submit", &write(&grid, &format!("quorum.size = 3\n{added}")), "--dry-run"]);
    assert!(
        stricter.contains("4 units: the earlier result was verified less strictly"),
        "{stricter}"
    );
}

#[test]
fn random_results_are_reused_only_with_a_seed() {
    let grid = Grid::with_workers(&["ada", "grace"]);
    let job = |keys: &str, end: u32| {
        format!(
            "args = ['quit', '{{n}}', '1', 'random']\nenv.A = 1\n{keys}\
             axis = [{{ name = 'n', range = {{ start = 1, end = {end} }} }}]"
        )
    };
    run(&grid, &job("", 3), &[]);
    let hint = printed(&grid, &["submit", &write(&grid, &job("", 4)), "--watch"]);
    assert!(hint.contains("reused 1 of 4 units") && hint.contains("`seed = 1`"), "{hint}");
    assert_eq!(run(&grid, &job("seed = 1\n", 3), &[]).1, 2);
    let (extended, count) = run(&grid, &job("seed = 1\n", 5), &[]);
    assert_eq!(count, 2);
    let (fresh, _) = run(&grid, &job("seed = 1\n", 5), &["--fresh"]);
    assert_eq!(grid.fetch(extended), grid.fetch(fresh));
    assert_eq!(run(&grid, &job("seed = 2\n", 3), &[]).1, 2);
}

#[test]
fn running_version_is_named_and_can_be_replaced() {
    let mut grid = Grid::start();
    let old = submit(&grid, STUDY, &[]);
    let edited = write(&grid, &STUDY.replace(r#""-""#, r#""+""#));
    let told = printed(&grid, &["submit", &edited]);
    assert!(told.contains("job 4 has the same name and is still running"), "{told}");
    assert!(printed(&grid, &["submit", &edited, "--replace"]).contains("cancelled job 4"));
    let states = [1, 2, 4, 7].map(|job| grid.job(JobNumber(job))["state"].clone());
    assert_eq!(states, ["open", "cancelled", "cancelled", "open"]);
    assert!(grid.ok(&["why", "7"]).contains("open stages: align (job 1), measure (job 5)"));

    for name in ["ada", "grace"] {
        grid.add_worker(name, name, "");
    }
    grid.finish(JobNumber(7));
    assert!(grid.fails(1, &["cancel", "7"]).contains("already finished"));
    grid.ok(&["retry", "4"]);
    assert_eq!(contents(&grid.finish(old), "report/"), "a\n-\nb\n-\nc\n-\n");
    assert_eq!(computed(&grid), 11);
}

#[test]
fn refused_stage_leaves_no_part_of_its_workflow() {
    let grid = Grid::start();
    let scientists = grid.json(&["scientists", "--json", "--data", &grid.text("coordinator")]);
    let key =
        scientists.as_array().unwrap().iter().find(|it| it["name"] != "operator").unwrap()["key"]
            .as_str()
            .unwrap();
    grid.ok(&["scientist", key, "--jobs", "2", "--data", &grid.text("coordinator")]);
    grid.fails(1, &["submit", &write(&grid, STUDY)]);
    assert_eq!(grid.json(&["jobs", "--json"]), serde_json::json!([]));
}

#[test]
fn two_scientists_get_their_own_jobs_and_results() {
    let grid = Grid::with_workers(&["ada", "grace"]);
    run(&grid, STUDY, &[]);
    let profile = grid.text("colleague");
    grid.ok(&["--profile", &profile, "join", &grid.invite(&["--role", "scientist"])]);
    let watched = grid.ok(&["--profile", &profile, "submit", &grid.text("job.toml"), "--watch"]);
    assert!(watched.contains("job 8 is finished: 7 of 7 units done\n"), "{watched}");
    grid.ok(&["--profile", &profile, "fetch", "8", "--to", &grid.text("theirs")]);
}

#[test]
fn fetch_updates_a_folder_completely_or_not_at_all() {
    let mut grid = Grid::with_workers(&["ada", "grace"]);
    let (folder, path) = (grid.text("results"), grid.path("results"));
    run(&grid, STUDY, &[]);
    grid.ok(&["fetch", "4", "--to", &folder]);
    fs::write(path.join("measure/notes.txt"), "mine").unwrap();
    let before = files(&path);

    grid.stop_worker("grace");
    submit(&grid, &STUDY.replace("measure", "count").replace(r#""c""#, r#""d""#), &[]);
    assert!(grid.fails(1, &["fetch", "8", "--to", &folder]).contains("has not ended"));
    assert_eq!(files(&path), before);
    grid.restart_worker("grace");
    let mut expected = grid.finish(JobNumber(8));
    grid.ok(&["fetch", "8", "--to", &folder]);
    expected
        .extend(before.into_iter().map(|(name, bytes)| (format!(".previous.~1~/{name}"), bytes)));
    assert_eq!(files(&path), expected);

    let unrelated = fs::read_to_string(write(&grid, STUDY)).unwrap().replace("'study'", "'other'");
    let other = grid.submit_text(&unrelated);
    grid.finish(other);
    assert!(
        grid.fails(2, &["fetch", &other.0.to_string(), "--to", &folder]).contains("another job")
    );
    assert_eq!(files(&path), expected);
}

#[test]
fn dry_run_counts_discarded_and_cancelled_units() {
    let mut grid = Grid::with_workers(&["ada", "grace"]);
    let trajectory = |end: u32| {
        format!(
            "[[stage]]\nname = 'run'\nargs = ['write', 'state', '{{g}}']\noutputs = ['state']\n\
             temporary = ['state']\ninput = [{{ previous = 'g', path = 'old' }}]\n\
             axis = [{{ name = 'g', range = {{ start = 1, end = {end} }} }}]\n\
             [[stage]]\nname = 'last'\ninput = [{{ stage = 'run', at.g = 'last' }}]"
        )
    };
    run(&grid, &trajectory(3), &[]);
    let preview = grid.ok(&["submit", &write(&grid, &trajectory(4)), "--dry-run"]);
    assert!(preview.contains("run: 4 units: 1 to compute, 3 reused\n"), "{preview}");
    assert_eq!(run(&grid, &trajectory(4), &[]).1, 2, "the last generation was kept");

    let preview = grid.ok(&["submit", &write(&grid, &trajectory(2)), "--dry-run"]);
    assert!(preview.contains("run: 2 units: 2 to compute\n"), "{preview}");
    assert!(preview.contains("2 units: the earlier result's temporary outputs are gone"));
    assert_eq!(run(&grid, &trajectory(2), &[]).1, 3);

    grid.stop_worker("grace");
    let job = submit(&grid, STUDY, &[]);
    grid.ok(&["cancel", &job.0.to_string()]);
    assert!(grid.ok(&["submit", &write(&grid, STUDY), "--dry-run"]).contains(": 3 unfinished"));
}
