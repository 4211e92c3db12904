//! Sample sheets, folders, optional inputs, fan-outs, populations and stops.

use std::fs;

use super::script::{contents, printed, submit, verify, write};
use crate::grid::Grid;

const SHEET: &str = r#"
private = true

[[stage]]
name = "index"
args = ["mkdir", "index", "write", "index/a", "A", "write", "index/b", "B"]
outputs = ["index/"]
temporary = ["index/"]

[[stage]]
name = "align"
args = [
    "append", "{sample}.bam", "index/b", "append", "{sample}.bam", "left", "list", "{input:right}",
]
outputs = ["{sample}.bam"]
axis = [{ table = "data/samples.csv" }]
input = [
    { stage = "index" },
    { axis = "left", path = "left" },
    { axis = "right", path = "right", optional = true },
]

[[stage]]
name = "merge"
args = ["print", "{patient}", "list", "{input:bams/*.bam}"]
input = [{ stage = "align", group_by = ["patient"], path = "bams/{sample}.bam" }]

[[stage]]
name = "compare"
args = ["cat", "control.bam", "cat", "{sample}.bam"]
input = [
    { stage = "align" },
    { stage = "align", at = { sample = "{control}" }, path = "control.bam" },
]
"#;

#[test]
fn sample_sheet_gives_each_unit_its_files_and_groups_by_a_column() {
    let grid = Grid::with_workers(&["ada", "grace"]);
    let sheet =
        "Sample;Patient;Left;Right;Control\r\na;p;a1;a2;b\r\nb;q;b1;;b\r\nc;p;data/c1;;a\r\n";
    fs::create_dir(grid.path("data")).unwrap();
    fs::write(grid.path("data/samples.csv"), sheet).unwrap();
    for name in ["a1", "a2", "b1", "c1"] {
        fs::write(grid.path(&format!("data/{name}")), format!("{name}\n")).unwrap();
    }
    grid.ok(&["check", &write(&grid, SHEET)]);
    let job = submit(&grid, SHEET, &[]);
    let files = grid.finish(job);
    assert_eq!(contents(&files, "align/"), "B\na1\na2\nB\nb1\nB\nc1\n");
    assert_eq!(contents(&files, "merge/"), "p\nB\na1\nB\nc1\nq\nB\nb1\n");
    assert_eq!(contents(&files, "compare/2"), "B\na1\nB\nc1\n");
    assert_eq!(contents(&files, "index/"), "");
    verify(&grid, job);
}

const GAPS: &str = r#"
[[stage]]
name = "search"
args = [
    "fail", "{s}", "bad", "quit", "{s}", "empty", "write", "hits", "{s}", "only", "{s}", "b",
    "write", "log", "-",
]
outputs = ["hits", "log"]
optional = ["hits"]
axis = [{ name = "s", values = ["a", "empty", "bad", "b"] }]

[[stage]]
name = "refine"
args = ["cat", "hits"]
input = [{ stage = "search", output = "hits" }]

[[stage]]
name = "report"
args = ["list", "{input:search}"]
input = [{ stage = "search", output = "hits", gather = true, optional = true }]
"#;

#[test]
fn gaps_are_gathered_around_and_named() {
    let grid = Grid::with_workers(&["ada", "grace"]);
    let job = submit(&grid, GAPS, &[]);
    let watched = grid.fails(1, &["watch", "4"]);
    assert!(watched.contains("6 of 9 units done, 1 skipped, 2 failed"), "{watched}");
    let fetched = printed(&grid, &["fetch", "4", "--to", &grid.text("results-4")]);
    assert!(fetched.contains("unit 0 and 1 more did not write `log`"), "{fetched}");
    assert!(!fetched.contains("did not write `hits`"), "{fetched}");
    let files = grid.fetch(job);
    assert_eq!([contents(&files, "report/"), contents(&files, "refine/")], ["a\nb\n"; 2]);
    let table = String::from_utf8_lossy(&files["search/results.csv"]);
    assert!(
        table.contains("\n1,empty,missing,log,,,\n") && !table.contains("missing,hits"),
        "{table}"
    );
    let verified = verify(&grid, job);
    for gap in ["of unit 1/1, which did not write it", "of unit 1/2, which failed"] {
        assert!(verified.contains(gap), "{verified}");
    }
}

const FAN_OUT: &str = r#"
[[stage]]
name = "split"
args = [
    "quit", "{s}", "none", "write", "part-1", "{s}1", "only", "{s}", "two", "write", "part-2",
    "{s}2",
]
outputs = ["part-*"]
optional = ["part-*"]
temporary = ["part-*"]
axis = [{ name = "s", values = ["one", "none", "two"] }]

[[stage]]
name = "plan"
args = [
    "write", "plan.csv", "k,note", "write", "plan.csv", "1,x", "write", "plan.csv", "2,y", "append",
    "copy", "piece",
]
outputs = ["plan.csv", "copy"]
axis = [{ name = "piece", stage = "split", files = "part-*" }]
input = [{ axis = "piece", path = "piece" }]

[[stage]]
name = "solve"
args = ["cat", "copy", "print", "{k}"]
axis = [{ stage = "plan", table = "plan.csv", columns = ["k"] }]
input = [{ stage = "plan", output = "copy" }]

[[stage]]
name = "never"
args = ["print", "{line}"]
axis = [{ name = "line", stage = "split", lines = "stdout" }]

[[stage]]
name = "merge"
args = ["list", "{input:solve}", "{input:never}"]
input = [{ stage = "solve", group_by = ["s"] }, { stage = "never", gather = true }]
"#;

#[test]
fn stages_fan_out_over_files_and_rows_across_a_crash() {
    let mut grid = Grid::with_workers(&["ada", "grace"]);
    let checked = printed(&grid, &["check", &write(&grid, FAN_OUT)]);
    assert!(
        checked.contains("study/solve") && checked.contains("could not check stage `never`"),
        "{checked}"
    );
    let job = submit(&grid, FAN_OUT, &[]);
    grid.wait_until_ended(job, 3);
    grid.crash_coordinator();
    let files = grid.finish(job);
    assert_eq!(
        contents(&files, "merge/"),
        "one1\n1\none1\n2\ntwo1\n1\ntwo1\n2\ntwo2\n1\ntwo2\n2\n"
    );
    verify(&grid, job);
    let graph = grid.ok(&["graph", "6", "--format", "dot"]);
    assert!(graph.contains(r#"n2 [label="solve\n6 of 6 done"]"#), "{graph}");
    assert!(graph.contains(r#"n1 -> n2 [label=" fan-out: plan.csv", style=dashed]"#), "{graph}");
    assert!(
        grid.ok(&["graph", &grid.text("job.toml")]).contains(r#"n2 -->|"gather#58; stdout"| n4"#)
    );

    assert_eq!(grid.ok(&["jobs"]).lines().count(), 2, "a title and one workflow");
    grid.ok(&["delete", "6", "--yes"]);
    assert_eq!(grid.json(&["jobs", "--json"]), serde_json::json!([]));
}

const POPULATION: &str = r#"
[[stage]]
name = "start"
args = ["write", "state", "start {r}"]
outputs = ["state"]
axis = [{ name = "r", values = [1, 2] }]

[[stage]]
name = "evolve"
args = [
    "append", "state", "s{other}", "write", "state", "{g}.{r}", "only", "{g}.{r}", "3.2", "write",
    "done", "-",
]
outputs = ["state", "done"]
temporary = ["state"]
stop.output = "done"
axis = [{ name = "g", range = { start = 1, end = 50 } }, { table = "pairs.csv" }]
input = [{ previous = "g", gather = true, output = "state", path = "s{r}", first.stage = "start" }]

[[stage]]
name = "last"
args = ["cat", "state"]
input = [{ stage = "evolve", output = "state", at.g = "last" }]
"#;

#[test]
fn population_stops_on_convergence_and_its_last_generation_is_read() {
    let grid = Grid::with_workers(&["ada", "grace"]);
    fs::write(grid.path("pairs.csv"), "r,other\n1,2\n2,1\n").unwrap();
    for keys in ["at.g = 50", "at.g = 'last', path = 's{g}'"] {
        let file = write(&grid, &POPULATION.replace(r#"at.g = "last""#, keys));
        assert!(grid.fails(2, &["submit", &file]).contains("may stop early"), "{keys}");
    }
    grid.ok(&["check", &write(&grid, POPULATION)]);
    let job = submit(&grid, POPULATION, &[]);
    let files = grid.finish(job);
    assert_eq!(contents(&files, "last/"), "start 2\n1.1\n2.2\n3.1\nstart 1\n1.2\n2.1\n3.2\n");
    assert_eq!(grid.job(job)["units"]["skipped"], 94);
    verify(&grid, job);
}

#[test]
fn job_stops_at_a_hit_or_after_failures() {
    let grid = Grid::with_workers(&["ada", "grace"]);
    let axis = "axis = [{ name = 'n', range = { start = 1, end = 100000 } }]";
    let search = "args = ['only', '{n}', '5', 'write', 'hit', '{n}']\n\
                  outputs = ['hit']\nstop.output = 'hit'";
    let job = submit(&grid, &format!("{search}\n{axis}"), &[]);
    assert_eq!(contents(&grid.finish(job), "0"), "5\n");
    assert!(grid.job(job)["units"]["skipped"].as_u64() > Some(90_000));
    assert!(grid.ok(&["why", "1/99999"]).contains("skipped"));
    fs::write(grid.path("receipt.json"), grid.ok(&["receipt", "1", "--json"])).unwrap();
    grid.ok(&["verify", &grid.text("receipt.json"), "--outputs", &grid.text("results-1")]);

    submit(&grid, &format!("args = ['fail', 'x', 'x']\nstop.failures = 3\n{axis}"), &[]);
    assert!(grid.fails(1, &["watch", "2"]).contains("skipped"));
    assert!(grid.ok(&["why", "2"]).contains("after too many failures"));
}
