//! Workflows with real processes: stages, edits, retraction, receipts and temporary outputs.

use std::collections::BTreeMap;
use std::fs;
use std::path::PathBuf;

use crate::grid::{Grid, JobNumber, expire_grace};
use crate::process::{stderr, stdout};

/// `copy.wasm` prints its standard input, and `join.wasm` the files that its arguments name.
const WORKFLOW: &str = r#"
name = "study"
module = "copy.wasm"

[[stage]]
name = "join"
module = "join.wasm"
args = ["small.txt.part", "large.txt.part"]
input = [{ stage = "run", gather = true, at = { generation = "last" }, path = "{file}.part" }]

[[stage]]
name = "start"
stdin.axis = "file"
axis = [{ name = "file", files = ["small.txt", "large.txt"] }]

[[stage]]
name = "run"
stdin = { previous = "generation", first = { stage = "start" } }
axis = [{ name = "generation", range = { start = 1, end = 20 } }]
temporary = ["stdout"]
"#;

const SMALL: &str = "small\n";

fn large() -> String {
    "a line of a file that travels as a blob\n".repeat(4_000)
}

fn write(grid: &Grid, text: &str) -> PathBuf {
    // These tests have hundreds of units, and none needs them to take time.
    let copy = include_str!("copy.wat").replace("200000000", "1");
    for (name, program) in [("copy.wasm", &*copy), ("join.wasm", include_str!("join.wat"))] {
        fs::write(grid.path(name), wat::parse_str(program).unwrap()).unwrap();
    }
    for (name, content) in [("small.txt", SMALL), ("large.txt", &large()), ("job.toml", text)] {
        fs::write(grid.path(name), content).unwrap();
    }
    grid.path("job.toml")
}

fn joined(files: &BTreeMap<String, Vec<u8>>) -> String {
    String::from_utf8_lossy(&files["join/0-stdout"]).into_owned()
}

#[test]
fn stages_run_as_one_job_and_an_edit_recomputes_only_what_it_changes() {
    let mut grid = Grid::with_workers(&["ada", "grace"]);
    let job = grid.submit(&write(&grid, WORKFLOW));
    grid.wait_until(|grid| grid.job(JobNumber(2))["units"]["done"].as_u64() > Some(0));
    grid.crash_coordinator();
    let files = grid.finish(job);
    assert_eq!((job.0, joined(&files)), (4, format!("{SMALL}{}", large())));
    assert_eq!(
        files.keys().filter(|name| name.starts_with("run/") && name.ends_with("stdout")).count(),
        0
    );

    let edited =
        WORKFLOW.replace(r#"["small.txt.part", "large.txt.part"]"#, r#"["small.txt.part"]"#);
    write(&grid, &edited);
    let printed = grid.ok(&["submit", &grid.text("job.toml"), "--watch"]);
    assert_eq!(printed.matches("unchanged, not recomputed").count(), 2, "{printed}");
    assert_eq!(joined(&grid.fetch(JobNumber(6))), SMALL);
    assert_eq!(grid.paid(JobNumber(2)), 2 * 40);

    assert!(
        grid.fails(2, &["delete", "2", "--yes"]).contains("job 2 is an input or a stage of job 4")
    );
    grid.ok(&["delete", "4", "--yes"]);
    assert_eq!(grid.job(JobNumber(2))["state"], "finished");
    grid.ok(&["delete", "6", "--yes"]);
    assert_eq!(grid.json(&["jobs", "--json"]).as_array().unwrap().len(), 0);
    write(&grid, "name = 'late'\nmodule = 'copy.wasm'\nstdin.job = 1");
    let refused = grid.run(&["submit", &grid.text("job.toml")]);
    assert!(stderr(&refused).contains("job 1 and its results were deleted"));
}

#[test]
fn wrong_generation_is_recomputed_when_colluders_are_caught_later() {
    let mut grid = Grid::start();
    // The colluders follow this script: one wrong result, in generation 3 of `large.txt`.
    let truths = [(1, 2), (2, 40), (3, 1)]
        .into_iter()
        .flat_map(|(job, units)| (0..units).map(move |unit| format!("{job}/{unit} truth\n")));
    let ring: String = truths.chain((0..3).map(|unit| format!("5/{unit} lie\n"))).collect();
    fs::write(grid.path("ring"), ring.replace("2/5 truth", "2/5 lie")).unwrap();
    for name in ["mallory", "trudy"] {
        grid.add_worker(name, name, &format!("fault = {{ collude = {:?} }}", grid.path("ring")));
    }
    let (job, honest) = (grid.submit(&write(&grid, WORKFLOW)), format!("{SMALL}{}", large()));
    assert!(joined(&grid.finish(job)) != honest, "the lie reaches the last stage");

    grid.stop_worker("trudy");
    grid.submit_text(
        "name = 'trap'\nmodule = 'copy.wasm'\nstdin.file = 'small.txt'\n\
         axis = [{ name = 'n', values = [1, 2, 3] }]",
    );
    grid.wait_until(|grid| {
        grid.receipt(JobNumber(5))["replicas"]["leased"] == 3 && grid.host("mallory")["leases"] == 0
    });
    ["ada", "grace"].iter().for_each(|name| grid.add_worker(name, name, ""));
    grid.wait_until(|grid| grid.host("mallory")["suspended"] == true);
    grid.crash_coordinator();
    grid.wait_until(|grid| joined(&grid.finish(job)) == honest);
    assert!(["ada", "grace"].iter().all(|name| grid.host(name)["invalid"] == 0));
}

#[test]
fn one_receipt_links_outputs_to_inputs_offline() {
    let mut grid = Grid::with_workers(&["ada", "grace"]);
    grid.finish(grid.submit(&write(&grid, WORKFLOW)));
    let [receipt, results, job_file] =
        ["receipt.json", "results", "job.toml"].map(|it| grid.text(it));
    grid.ok(&["fetch", "4", "--to", &results]);
    let original = grid.receipt(JobNumber(4));
    let document = grid.ok(&["receipt", "4", "--json"]);
    grid.terminate_coordinator();
    let verify = ["verify", &receipt, "--outputs", &results, "--inputs", &job_file];
    fs::write(&receipt, &document).unwrap();
    let printed = grid.ok(&verify);
    assert!(
        printed.contains("that 42 inputs came") && printed.contains("not fetched: 40"),
        "{printed}"
    );

    let digest = original["stages"][1]["units"][0][1][0][1].as_str().unwrap();
    fs::write(&receipt, document.replace(digest, &"0".repeat(64))).unwrap();
    assert!(grid.fails(2, &verify).contains("its outputs do not match its signature"));
    let stages = &original["stages"];
    let without_start = format!(
        r#"{{"document":{},"stages":[{},{}]}}"#,
        original["document"], stages[1], stages[2]
    );
    fs::write(&receipt, without_start).unwrap();
    assert!(grid.fails(2, &verify).contains("its input job is not in the receipt"));
    fs::write(&receipt, &document).unwrap();
    fs::write(grid.path("results/join/0-stdout"), "edited").unwrap();
    assert!(grid.fails(2, &verify).contains("0-stdout"));
    fs::write(grid.path("small.txt"), "edited").unwrap();
    assert!(grid.fails(2, &verify).contains("different input files: `small.txt` differs"));
}

#[test]
fn temporary_blobs_are_removed_and_come_back_for_an_edited_stage() {
    let mut grid = Grid::start_with("blobs = { grace = '1 min', sweep = '1 s' }");
    ["ada", "grace"].iter().for_each(|name| grid.add_worker(name, name, ""));
    let text = "name = 'study'\nmodule = 'join.wasm'\n\
        [[stage]]\nname = 'twice'\nargs = ['large.txt', 'large.txt']\n\
        input = [{ file = 'large.txt' }]\ntemporary = ['stdout']\n\
        [[stage]]\nname = 'join'\nargs = ['a', 'a']\ninput = [{ stage = 'twice', path = 'a' }]";
    assert!(joined(&grid.finish(grid.submit(&write(&grid, text)))) == large().repeat(4));
    let blob = grid.blob(large().repeat(2).as_bytes());
    expire_grace(&blob);
    grid.wait_until(|_| !blob.exists());
    grid.crash_coordinator();
    assert!(!grid.ok(&["why", "job", "1"]).contains("warning"));
    let job = grid.submit(&write(&grid, &text.replace("['a', 'a']", "['a', 'a', 'a']")));
    assert!(joined(&grid.finish(job)) == large().repeat(6));
}

#[test]
fn one_cancel_and_one_retry_cover_all_stages() {
    let mut grid = Grid::start();
    let job = grid.submit(&write(&grid, WORKFLOW));
    assert!(grid.ok(&["cancel", "4"]).contains("units done: 0 of 43"));
    assert!((1..=3).all(|job| grid.job(JobNumber(job))["state"] == "cancelled"));
    write(&grid, "name = 'late'\nmodule = 'copy.wasm'\nstdin.job = 1");
    assert!(
        grid.fails(1, &["submit", &grid.text("job.toml")]).contains("job 1, which was cancelled")
    );
    ["ada", "grace"].iter().for_each(|name| grid.add_worker(name, name, ""));
    assert!(grid.ok(&["retry", "4"]).contains("43 units"));
    assert!(joined(&grid.finish(job)) == format!("{SMALL}{}", large()));
}

#[test]
fn later_workflow_version_does_not_cancel_discard_or_delete_an_earlier_one() {
    let mut grid = Grid::start();
    let first =
        "name = 'study'\nmodule = 'copy.wasm'\n[[stage]]\nname = 'a'\nstdin.file = 'small.txt'";
    let earlier = grid.submit(&write(&grid, first));
    write(
        &grid,
        &format!("{first}\ntemporary = ['stdout']\n[[stage]]\nname = 'b'\nstdin.stage = 'a'"),
    );
    let printed = stderr(&grid.run(&["submit", &grid.text("job.toml")]));
    assert!(printed.contains("job 1 will not discard the output stdout"), "{printed}");
    grid.ok(&["cancel", "3"]);
    ["ada", "grace"].iter().for_each(|name| grid.add_worker(name, name, ""));
    assert_eq!(grid.finish(earlier)["0-stdout"], SMALL.as_bytes());
    grid.ok(&["delete", "3", "--yes"]);
    assert_eq!(grid.job(earlier)["state"], "finished");
}

/// With no workers, the stage that job 3 shares with job 1 stays open after the cancellation.
#[test]
fn cancelled_workflow_is_deleted_while_a_shared_stage_runs() {
    let grid = Grid::start();
    let first =
        "name = 'study'\nmodule = 'copy.wasm'\n[[stage]]\nname = 'a'\nstdin.file = 'small.txt'";
    grid.submit(&write(&grid, first));
    grid.submit(&write(&grid, &format!("{first}\n[[stage]]\nname = 'b'\nstdin.stage = 'a'")));
    let delete = ["delete", "3", "--yes"];
    assert!(grid.fails(1, &delete).contains("`manyhands cancel 3`"));

    grid.ok(&["cancel", "3"]);
    let printed = stderr(&grid.run(&delete));
    assert!(printed.contains("kept stage a (job 1)"), "{printed}");
    let jobs = grid.json(&["jobs", "--json"]);
    assert_eq!((jobs.as_array().unwrap().len(), &jobs[0]["state"]), (1, &"open".into()));
}

#[test]
fn unit_gathers_more_inputs_than_a_lease_carries() {
    let grid = Grid::with_workers(&["ada", "grace"]);
    let text = "name = 'wide'\n[[stage]]\nname = 'copy'\nmodule = 'copy.wasm'\n\
        stdin.file = 'part.txt'\n\
        axis = [{ name = 'n', range = { start = 1, end = 300 } }]\n\
        [[stage]]\nname = 'join'\nmodule = 'join.wasm'\n\
        args = ['copy/000/stdout', 'copy/299/stdout']\n\
        input = [{ stage = 'copy', gather = true }]";
    let part = "0123456789".repeat(1_000);
    fs::write(grid.path("part.txt"), &part).unwrap();
    assert!(joined(&grid.finish(grid.submit(&write(&grid, text)))) == part.repeat(2));
}

#[test]
fn check_runs_one_path_and_reports_errors_with_their_line() {
    let grid = Grid::stopped("");
    let check = ["check", &grid.text("job.toml")];
    write(&grid, &WORKFLOW.replace(r#", "large.txt.part""#, ""));
    let output = grid.run(&check);
    assert!(output.status.success() && stdout(&output).contains("study/join"), "{output:?}");
    write(&grid, WORKFLOW);
    let output = grid.run(&check);
    assert!(output.status.success(), "{output:?}");
    assert!(stderr(&output).contains("could not check stage `join`"), "{output:?}");
    for (right, wrong, message) in [
        (r#"stage = "start""#, r#"stage = "join""#, "cycle: `join` reads `run` reads `join`"),
        (
            r#"stage = "start""#,
            r#"stage = "strat""#,
            ":18: input.stage: there is no stage \"strat\"",
        ),
        (
            "gather = true",
            "gather = true, output = 'stdot'",
            ":9: input.output: stage `run` has no output \"stdot\"",
        ),
        ("gather = true", "group_by = ['files']", "stage `run` has no axis \"files\""),
        (r#""last""#, "21", "axis \"generation\" has no value \"21\""),
        ("{file}.part", "{generation}.part", "`path` cannot use `{generation}`"),
        (r#"previous = "generation""#, r#"previous = "gen""#, "has no axis \"gen\""),
        (r#"["stdout"]"#, r#"["state"]"#, "no later unit reads \"state\""),
        (
            "name = \"run\"",
            "name = \"run\"\nconfidence = '1e-3 against 20 % colluding'",
            "one undetected error would spread",
        ),
        ("name = \"run\"", "name = \"../run\"", "must consist of letters"),
        ("name = \"study\"", "name = \"study\"\nargs = ['1']", "`args` must be set in a stage"),
    ] {
        write(&grid, &WORKFLOW.replace(right, wrong));
        let printed = grid.fails(2, &check);
        assert!(printed.contains(message), "{wrong}: {printed}");
    }
    write(
        &grid,
        &WORKFLOW
            .replace("end = 20", "end = 20000")
            .replace(r#"at = { generation = "last" }, "#, ""),
    );
    assert!(grid.fails(2, &check).contains("would read 40000 files; the limit is 20000"));
}
