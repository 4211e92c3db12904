//! Tests the Linux-like guest environment of sandbox profile 3 and later.

use manyhands_sandbox::{GuestEnvironment, Input, Limits, RunReport, Unit};

use crate::fixtures::{app_error, command, load, output_text, outputs, run_default, unit};

/// A C command that uses a working folder, links and devices; see `guests/home.c`.
const HOME: &[u8] = include_bytes!("../../../guests/home.wasm");

fn home_unit() -> Unit {
    let env = ["HOME=/home", "LANG=C.UTF-8", "RUN=7", "TMPDIR=/tmp", "TZ=UTC"];
    Unit {
        inputs: vec![Input::new("input.txt", "41")],
        stdin: "x".into(),
        limits: Limits { files: 10_000, ..unit().limits },
        furniture: Some(GuestEnvironment {
            env: env.map(str::to_owned).to_vec(),
            outputs: ["input.txt", "plots", "latest"].map(str::to_owned).to_vec(),
        }),
        ..unit()
    }
}

fn random_line(report: &RunReport) -> String {
    let stdout = output_text(report, "stdout");
    stdout.lines().find(|line| line.starts_with("random ")).unwrap().to_owned()
}

#[test]
fn program_has_variables_working_folder_links_and_devices() {
    let program = load(HOME);
    let report = run_default(&program, home_unit());
    let stdout = output_text(&report, "stdout");
    let lines: Vec<&str> = stdout.lines().filter(|line| !line.starts_with("random ")).collect();
    assert_eq!(
        lines[..9],
        [
            "HOME=/home",
            "TMPDIR=/tmp",
            "LANG=C.UTF-8",
            "TZ=UTC",
            "RUN=7",
            "42, and as it came 41",
            "plots/a.txt is the same, with 2 names",
            "changed at 7",
            "6000 files",
        ]
    );
    let year: u32 = lines[9].strip_prefix("year ").unwrap().parse().unwrap();
    assert!((2018..=2026).contains(&year), "{year}");
    let names: Vec<&str> = outputs(&report).iter().map(|output| output.name.as_str()).collect();
    assert_eq!(
        names,
        ["out/input.txt", "out/latest", "out/plots/a.txt", "out/plots/b.txt", "stdout"]
    );
    assert_eq!(output_text(&report, "out/input.txt"), "42");
    assert_eq!(output_text(&report, "out/latest"), "plot\n");
    assert_eq!(report.left, ["scratch.txt"], "unmatched files are discarded");
}

#[test]
fn urandom_depends_only_on_the_seed() {
    let program = load(HOME);
    let run = |seed| run_default(&program, Unit { seed: [seed; 32], ..home_unit() });
    assert_eq!(outputs(&run(1)), outputs(&run(1)));
    assert_ne!(random_line(&run(1)), random_line(&run(2)));
}

/// Profile 2 has no working folder, so the program fails when it opens its input.
#[test]
fn profile_2_has_no_working_folder() {
    let report = run_default(&load(HOME), Unit { furniture: None, ..home_unit() });
    assert_eq!(app_error(&report).message, "input.txt: No such file or directory\n");
}

/// 100,000 nested calls fit into the default stack on Linux.
#[test]
fn recursion_can_go_as_deep_as_on_linux() {
    let program = command(
        r#"(func $f (param i64) (result i64)
            (if (result i64) (i64.eqz (local.get 0))
                (then (i64.const 0))
                (else (i64.add (call $f (i64.sub (local.get 0) (i64.const 1))) (local.get 0)))))"#,
        "(if (i64.ne (call $f (i64.const 100000)) (i64.const 5000050000)) (then unreachable))",
    );
    assert!(outputs(&run_default(&program, unit())).is_empty());
}
