//! Failing programs: the scientist sees the cause, and the grid keeps working.

use std::fs;

use crate::grid::{Grid, graphs_job};
use crate::process::{assert_fails, stderr, stdout};

/// A program whose argument selects how it fails.
const MODULE: &str = include_str!("failing.wat");

#[test]
fn each_failed_unit_reports_its_cause() {
    let grid = Grid::with_workers(&["ada", "grace"]);
    fs::write(grid.path("failing.wasm"), wat::parse_str(MODULE).unwrap()).unwrap();
    let job_file = grid.path("job.toml");
    let text = "name = \"failing\"\nmodule = \"failing.wasm\"\nargs = [\"{mode}\"]\n\
        memory = \"1 MiB\"\n\
        [limits]\ncpu = \"1 s\"\noutput = \"1 KiB\"\n\
        [[axis]]\nname = \"mode\"\n\
        values = [\"ok\", \"trap\", \"exit\", \"write\", \"loop\", \"memory\"]\n";
    fs::write(&job_file, text).unwrap();
    let job = grid.submit(&job_file);

    // `watch` exits when the job ends, with code 1 because units failed.
    let watched = grid.run(&["watch", &job.0.to_string()]);
    assert_fails(&watched, 1, "5 failed");

    let table = String::from_utf8(grid.fetch(job)["results.csv"].clone()).unwrap();
    let line = |mode: &str| {
        let row = table.lines().find(|line| line.contains(&format!(",{mode},")));
        row.unwrap_or_else(|| panic!("no {mode} in {table}")).to_owned()
    };
    assert!(line("ok").contains(",done,stdout,"));
    assert!(line("trap").contains("unreachable"));
    assert!(line("exit").contains("exited with code 3"));
    assert!(line("write").contains("output bytes"));
    assert!(line("loop").contains("CPU time on 2 hosts"));
    assert!(line("memory").contains("unreachable"));

    // The workers are unaffected.
    let next = grid.submit(&graphs_job());
    let fetched = grid.finish(next);

    // A local file that differs from the coordinator's is replaced and reported.
    let changed = fetched.keys().find(|file| *file != "results.csv").unwrap();
    let dir = grid.path(&format!("results-{}", next.0));
    fs::write(dir.join(changed), "something else").unwrap();
    let again = grid.run(&["fetch", &next.0.to_string(), "--to", &dir.to_string_lossy()]);
    let printed = stdout(&again) + &stderr(&again);
    assert!(printed.contains("1 file changed"), "{printed}");
    assert!(printed.contains(&format!("{changed} has changed; the old version")), "{printed}");
    assert_eq!(grid.fetch(next), fetched);
}

#[test]
fn retry_raises_the_limits_of_failed_units_only() {
    let mut grid = Grid::with_workers(&["ada", "grace"]);
    fs::write(grid.path("failing.wasm"), wat::parse_str(MODULE).unwrap()).unwrap();
    let text = "name = 'hungry'\nmodule = 'failing.wasm'\nargs = ['{mode}']\nmemory = '1 MiB'\n\
                [[axis]]\nname = 'mode'\nvalues = ['ok', 'memory']\n";
    fs::write(grid.path("job.toml"), text).unwrap();
    let job = grid.submit(&grid.path("job.toml"));
    assert!(stderr(&grid.run(&["watch", "1"])).contains("1 failed"));

    let lower = stderr(&grid.run(&["retry", "1", "--cpu", "1 s"]));
    assert!(lower.contains("`--cpu` is 1 s; it must be between 1 day (the job's"), "{lower}");
    grid.stop_worker("ada");
    assert!(grid.ok(&["retry", "1", "--memory", "4 MiB"]).contains("1 unit of job 1"));
    grid.crash_coordinator();
    grid.restart_worker("ada");
    let results = grid.finish(job);
    assert_eq!(results.values().filter(|bytes| *bytes == b"ok\n").count(), 2);
    let hosts = grid.hosts();
    assert!(hosts.as_array().unwrap().iter().all(|host| host["valid"] == 3), "{hosts}");
}

#[test]
fn endless_recursion_fails_the_unit_without_a_vote() {
    let grid = Grid::with_workers(&["ada", "grace"]);
    let module = r#"(module (memory (export "memory") 1) (func $f (export "_start") (call $f)))"#;
    fs::write(grid.path("deep.wasm"), wat::parse_str(module).unwrap()).unwrap();
    fs::write(grid.path("job.toml"), "name = 'deep'\nmodule = 'deep.wasm'\n").unwrap();
    grid.submit(&grid.path("job.toml"));
    assert!(stderr(&grid.run(&["watch", "1"])).contains("1 failed"));
    let why = grid.ok(&["why", "1/0"]);
    assert!(why.contains("limit of nested calls on 2 hosts"), "{why}");
}

/// Writes a job whose program prints a byte, and writes 10,000 bytes to each name in `/out`.
fn write_job_with_outputs(grid: &Grid, names: &[String]) -> String {
    let data = |(index, name): (usize, &String)| {
        let (start, length, text) = (1024 + 64 * index, name.len(), name.replace('\\', "\\\\"));
        let call = format!("(call $file (i32.const {start}) (i32.const {length}))");
        (format!("(data (i32.const {start}) \"{text}\")"), call)
    };
    let (paths, calls): (String, String) = names.iter().enumerate().map(data).unzip();
    let module = format!(
        r#"(module
          (import "wasi_snapshot_preview1" "path_open"
            (func $open (param i32 i32 i32 i32 i32 i64 i64 i32 i32) (result i32)))
          (import "wasi_snapshot_preview1" "fd_write"
            (func $write (param i32 i32 i32 i32) (result i32)))
          (memory (export "memory") 1) {paths}
          (func $file (param $path i32) (param $length i32)
            (if (call $open (i32.const 4) (i32.const 0) (local.get $path) (local.get $length)
                  (i32.const 1) (i64.const 64) (i64.const 0) (i32.const 0) (i32.const 8))
              (then unreachable))
            (i32.store (i32.const 0) (local.get $path))
            (i32.store (i32.const 4) (i32.const 10000))
            (drop (call $write (i32.load (i32.const 8))
              (i32.const 0) (i32.const 1) (i32.const 12))))
          (func (export "_start") {calls}
            (i32.store (i32.const 4) (i32.const 1))
            (drop (call $write (i32.const 1) (i32.const 0) (i32.const 1) (i32.const 12)))))"#
    );
    fs::write(grid.path("writing.wasm"), wat::parse_str(module).unwrap()).unwrap();
    let text = "name = 'writing'\nmodule = 'writing.wasm'\noutputs = ['*']\nmemory = '1 MiB'\n";
    fs::write(grid.path("writing.toml"), text).unwrap();
    grid.text("writing.toml")
}

#[test]
fn output_with_a_refused_name_fails_its_unit_instead_of_stalling() {
    let grid = Grid::with_workers(&["ada", "grace"]);
    for name in ["12:00.csv", r"a\b.txt", "stdout"] {
        let job_file = write_job_with_outputs(&grid, &[name.to_owned()]);
        assert_fails(&grid.run(&["check", &job_file]), 1, "cannot be an output's name");
        let job = grid.submit(job_file.as_ref());
        assert_fails(&grid.run(&["watch", &job.0.to_string()]), 1, "1 failed");
        let table = String::from_utf8(grid.fetch(job)["results.csv"].clone()).unwrap();
        assert!(table.contains("cannot be an output's name"), "{table}");
    }
}

#[test]
fn more_small_outputs_than_fit_into_a_report_are_returned() {
    let grid = Grid::with_workers(&["ada", "grace"]);
    let names: Vec<String> = (0..40).map(|number| format!("{number}.txt")).collect();
    let fetched = grid.finish(grid.submit(write_job_with_outputs(&grid, &names).as_ref()));
    assert_eq!(fetched.values().filter(|bytes| bytes.len() == 10_000).count(), 40);
}

#[test]
fn untrusted_text_has_no_control_codes_and_no_formulas() {
    let grid = Grid::with_workers(&["ada", "grace"]);
    // Sets the window title, clears the screen with a C1 code, and fails if its argument says so.
    let module = MODULE
        .replace(r#""\00\08\00\00\03\00"#, r#""\00\08\00\00\10\00"#)
        .replace(r#""ok\n""#, r#""\1b]0;x\07\c2\9b2Jwords\n""#)
        .replace("(call $fd_write (i32.const 1)", "(call $fd_write (i32.const 2)")
        .replace("(then (call $proc_exit", "(then (call $write (i32.const 1032)) (call $proc_exit");
    fs::write(grid.path("failing.wasm"), wat::parse_str(module).unwrap()).unwrap();
    let text = "name = 'a\u{202e}b'\nmodule = 'failing.wasm'\nargs = ['{mode}']\n\
        axis = [{ name = 'mode', values = ['exit', '=1+1', '-1.5'] }]";
    fs::write(grid.path("job.toml"), text).unwrap();
    let (file, folder) = (grid.text("job.toml"), grid.text("results-1"));
    let commands: [&[&str]; 8] = [
        &["check", &file],
        &["submit", &file, "--watch"],
        &["why", "unit", "1/0"],
        &["jobs"],
        &["jobs", "1"],
        &["jobs", "--json"],
        &["receipt", "1"],
        &["fetch", "1", "--to", &folder],
    ];
    let outputs = commands.map(|args| grid.run(args)).map(|it| stdout(&it) + &stderr(&it));
    assert!(outputs[0].contains("words") && outputs[2].contains("words"), "{outputs:#?}");
    for text in &outputs {
        assert!(
            !text.contains(['\x1b', '\x07', '\u{9b}', '\u{202e}']) && !text.contains("Usage"),
            "{text:?}"
        );
    }
    let table = fs::read_to_string(grid.path("results-1/results.csv")).unwrap();
    assert!(table.contains("words") && !table.contains('\x1b'), "{table}");
    fs::write(grid.path("receipt.json"), grid.ok(&["receipt", "1", "--json"])).unwrap();
    grid.ok(&["verify", &grid.text("receipt.json"), "--outputs", &folder]);
    assert!(table.contains("\n1,'=1+1,done") && table.contains("\n2,-1.5,done"), "{table}");
}
