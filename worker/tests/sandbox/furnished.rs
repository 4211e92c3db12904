//! What programs find around them from profile 3 on: what they find on Linux.

use manyhands_worker::sandbox::{GuestEnvironment, Input, Limits, Program, RunReport, Unit};

use crate::workbench::{app_error, load, outputs, run_plain, text, unit};

/// C with wasi-libc: `guests/home.c`.
const HOME: &[u8] = include_bytes!("../guests/home.wasm");

fn furnished() -> Unit {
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

fn random(report: &RunReport) -> String {
    let stdout = text(report, "stdout");
    stdout.lines().find(|line| line.starts_with("random ")).unwrap().to_owned()
}

#[test]
fn a_program_finds_the_world_that_it_expects() {
    let program = load(HOME);
    let report = run_plain(&program, furnished());
    let stdout = text(&report, "stdout");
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
    assert_eq!(
        (text(&report, "out/input.txt"), text(&report, "out/latest")),
        ("42".to_owned(), "plot\n".to_owned())
    );
    assert_eq!(report.left, ["scratch.txt"]);
}

#[test]
fn units_differ_and_replicas_agree() {
    let program = load(HOME);
    let run = |seed| run_plain(&program, Unit { seed: [seed; 32], ..furnished() });
    assert_eq!(outputs(&run(1)), outputs(&run(1)));
    assert_ne!(random(&run(1)), random(&run(2)));
}

/// The first profile stays what it was: the program ends where it looks for its input.
#[test]
fn nothing_of_it_is_there_in_the_first_profile() {
    let report = run_plain(&load(HOME), Unit { furniture: None, ..furnished() });
    assert_eq!(app_error(&report).message, "input.txt: No such file or directory\n");
}

/// 100,000 calls inside each other, which a program on Linux has room for.
#[test]
fn recursions_may_go_as_deep_as_on_linux() {
    let program: Program = crate::workbench::command(
        r#"(func $f (param i64) (result i64)
            (if (result i64) (i64.eqz (local.get 0))
                (then (i64.const 0))
                (else (i64.add (call $f (i64.sub (local.get 0) (i64.const 1))) (local.get 0)))))"#,
        "(if (i64.ne (call $f (i64.const 100000)) (i64.const 5000050000)) (then unreachable))",
    );
    assert!(outputs(&run_plain(&program, unit())).is_empty());
}
