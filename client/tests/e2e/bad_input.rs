//! Invalid input causes a specific error and exit code 2, and changes nothing.

use std::fs;
use std::process::Output;

use crate::examples::short_mersenne;
use crate::grid::{Grid, graphs_job};
use crate::process::{assert_fails, run, stderr, stdout};

/// Asserts that a command was refused as invalid input, with `message` in its error.
#[track_caller]
pub(crate) fn refused(output: &Output, message: &str) {
    let error = stderr(output);
    assert_eq!(output.status.code(), Some(2), "{error}");
    assert!(error.starts_with("error: ") && error.contains(message), "{error}");
    assert!(!error.contains("os error"), "raw OS error code in the message: {error}");
    assert_eq!(stdout(output), "");
}

#[test]
fn wrong_job_files_are_refused_before_anything_is_sent() {
    let dir = tempfile::tempdir().unwrap();
    let write = |name: &str, bytes: &[u8]| fs::write(dir.path().join(name), bytes).unwrap();
    let command = r#"(module (memory (export "memory") 1) (func (export "_start")))"#;
    let imports = command.replace("(memory", r#"(import "env" "system" (func)) (memory"#);
    let threads = command.replace("1)", "1 1 shared)");
    write("good.wasm", &wat::parse_str(command).unwrap());
    write("imports.wasm", &wat::parse_str(imports).unwrap());
    write("threads.wasm", &wat::parse_str(threads).unwrap());
    let with_function =
        |function: &str| wat::parse_str(command.replace("(memory", &format!("{function} (memory")));
    let step = command.replace("_start\")", "manyhands_step\") (result i32) i32.const 1");
    let table = "(table 1 funcref) (func $grow (table.set (i32.const 0) (ref.null func))) (memory";
    let locals = "f64 ".repeat(50_000);
    let wide =
        format!("(func $wide (local {locals}) (f64.store (i32.const 0) (f64.sqrt (local.get 0))))");
    write(
        "racy.wasm",
        &with_function("(func $racy (drop (i32.atomic.load (i32.const 0))))").unwrap(),
    );
    write("tables.wasm", &wat::parse_str(step.replacen("(memory", table, 1)).unwrap());
    write("wide.wasm", &with_function(&wide).unwrap());
    write("script.wasm", b"#!/bin/sh\n");
    let check = |module: &str, rest: &str, message: &str| {
        let text = format!("name = \"bad\"\nmodule = \"{module}.wasm\"\n{rest}\n");
        write("job.toml", text.as_bytes());
        // The profile has joined no grid, so these errors show that the job file is checked first.
        let job_file = dir.path().join("job.toml");
        let job_file = job_file.to_string_lossy();
        refused(&run(dir.path(), &["submit", &job_file]), message);
        refused(&run(dir.path(), &["check", &job_file]), message);
    };
    check("script", "", "is not a WebAssembly module");
    check("imports", "", "`env.system`");
    check("imports", "", "at byte 0x");
    check("threads", "", "threads");
    check("racy", "", "`I32AtomicLoad` in function 0 (`racy`) at byte 0x");
    check("tables", "", "`TableSet` in function 0 (`grow`) at byte 0x");
    check("wide", "", "50000 locals in function 0 (`wide`) at byte 0x");
    check("gone", "", "gone.wasm: not found; check the path");
    check("good", "argz = []", "job.toml:3: unknown field `argz`");
    check("good", "[[input]]\nfile = \"gone.dat\"", "job.toml:4: input.file: ");
    check("good", "[[axis]]\nname = \"p\"\nvalues = []", "axis \"p\" has no values");
    let sweep = "[[axis]]\nname = \"p\"\nrange = { start = 1, end = 10000001 }";
    check("good", sweep, "10000001 units; the limit is 10000000");
}

#[test]
fn unreadable_files_are_reported_with_advice() {
    let dir = tempfile::tempdir().unwrap();
    let (folder, gone) = (dir.path().to_string_lossy(), dir.path().join("gone"));
    for words in [
        &["check"][..],
        &["submit"],
        &["verify"],
        &["ledger", "verify"],
        &["evidence", "--verify"],
        &["project", "show"],
        &["worker", "--config"],
        &["coordinator", "--config"],
    ] {
        let run = |file: &str| run(dir.path(), &[words, &[file]].concat());
        refused(&run(&gone.to_string_lossy()), "gone: not found; check the path");
        refused(&run(&folder), "this is a folder; specify a file");
    }
}

#[test]
fn commands_without_a_coordinator_give_advice() {
    let dir = tempfile::tempdir().unwrap();
    refused(&run(dir.path(), &["jobs"]), "run `manyhands join INVITE`");
    let data = dir.path().to_string_lossy();
    refused(&run(dir.path(), &["invite", "--data", &data]), "no coordinator has used this folder");
    let gone = "manyhands://127.0.0.1:1/#743ykupumuvphleiehavf6xwz3czpt4dexkvmbsxltgeky55mfkq";
    let output = run(dir.path(), &["join", gone]);
    assert_fails(&output, 1, "cannot reach 127.0.0.1:1");
}

#[test]
fn wrong_usage_is_refused_like_bad_input() {
    let dir = tempfile::tempdir().unwrap();
    for args in [&["watch", "x"][..], &["join", "http://x"], &["why", "x"], &["frobnicate"]] {
        assert_eq!(run(dir.path(), args).status.code(), Some(2), "{args:?}");
    }
}

#[test]
fn coordinator_deduplicates_jobs_and_refuses_bad_invites() {
    let grid = Grid::start();
    // Submitting the same manifest again returns the existing job.
    let job_file = graphs_job();
    let first = grid.submit(&job_file);
    let again = grid.json(&["submit", &job_file.to_string_lossy(), "--json"]);
    assert_eq!((&again["job"], &again["existed"]), (&first.0.into(), &true.into()));
    assert_eq!(again["uploaded_blobs"], 0);

    refused(&grid.run(&["jobs", "77"]), "job 77 does not exist");
    refused(&grid.run(&["why", "1/77"]), "77");

    // A token is valid for one role and one use.
    let outsider = tempfile::tempdir().unwrap();
    let worker = grid.invite(&["--role", "worker"]);
    let output = run(outsider.path(), &["join", &worker]);
    assert!(stderr(&output).contains("this invite is for a host"), "{}", stderr(&output));
    let mut forged = grid.invite(&["--role", "scientist"]);
    forged.pop();
    let output = run(outsider.path(), &["join", &forged]);
    assert!(stderr(&output).contains("does not recognise"), "{}", stderr(&output));

    // The client refuses a coordinator whose key differs from the invite's.
    let (address, _) = worker.split_once('#').unwrap();
    let wrong = format!("{address}#743ykupumuvphleiehavf6xwz3czpt4dexkvmbsxltgeky55mfkq");
    let output = run(outsider.path(), &["join", &wrong]);
    assert_fails(&output, 1, "but the invite expects");
}

#[test]
fn invalid_or_unreachable_confidence_is_refused() {
    let grid = Grid::start();
    let text = fs::read_to_string(short_mersenne(&grid)).unwrap();
    let submit_with = |confidence: &str, text: &str| {
        let path = grid.path("sure.toml");
        fs::write(&path, format!("confidence = {confidence:?}\n{text}")).unwrap();
        grid.run(&["submit", &path.to_string_lossy()])
    };
    let both = submit_with("1e-3 against 20 % colluding", &text);
    refused(&both, "quorum.size: cannot be combined with `confidence`");
    let text = text.replace("[quorum]\nsize = 2\n", "");
    let submit = |confidence: &str| submit_with(confidence, &text);
    refused(
        &submit("quite sure"),
        "sure.toml:1: confidence: `quite sure` is not a valid confidence",
    );
    refused(&submit("1e-10 against 20 % lying"), "a multiple of 1e-9");
    refused(&submit("1e-3 against 50 % lying"), "must be from 0.0001 % to 45 %");
    refused(&submit("1e-3 against 45 % colluding"), "must be from 0 % to 35 %");
    // The grid has no volunteers yet.
    let output = submit("1e-3 against 20 % colluding");
    let error = stderr(&output);
    assert!(error.contains("needs 4 different volunteers"), "{error}");
    assert!(error.contains("but the grid has 0;"), "{error}");
    assert_eq!(grid.json(&["jobs", "--json"]), serde_json::json!([]), "nothing was submitted");
}

#[test]
fn every_command_has_help_with_an_example() {
    let dir = tempfile::tempdir().unwrap();
    let mut pending: Vec<Vec<String>> = vec![Vec::new()];
    let mut seen = 0;
    while let Some(words) = pending.pop() {
        let args: Vec<&str> = words.iter().map(String::as_str).chain(["--help"]).collect();
        let help = stdout(&run(dir.path(), &args));
        let example = format!("Example: manyhands {}", words.join(" "));
        assert!(help.contains(&example), "{words:?}: {help}");
        pending.extend(commands(&help).map(|name| [&words[..], &[name.to_owned()]].concat()));
        seen += 1;
    }
    assert!(seen >= 30, "{seen} commands");
}

/// The commands that a help text lists.
fn commands(help: &str) -> impl Iterator<Item = &str> {
    let names = help.lines().filter_map(|line| Some(line.strip_prefix("  ")?.split_once("  ")?.0));
    names.filter(|name| {
        name.starts_with(|first: char| first.is_ascii_lowercase()) && *name != "help"
    })
}

#[test]
fn completions_are_printed_for_every_shell() {
    let dir = tempfile::tempdir().unwrap();
    for shell in ["bash", "zsh", "fish", "elvish", "powershell"] {
        let script = run(dir.path(), &["completions", shell]);
        assert!(script.status.success() && stdout(&script).contains("manyhands"), "{shell}");
    }
}

#[test]
fn invalid_coordinator_records_are_refused() {
    let dir = tempfile::tempdir().unwrap();
    let path = |name: &str| dir.path().join(name).to_string_lossy().into_owned();
    let (key, other, record) = (path("project.key"), path("other.key"), path("record"));
    let ok = |args: &[&str]| {
        let output = run(dir.path(), args);
        assert!(output.status.success(), "{}", stderr(&output));
        stdout(&output)
    };
    let address = "manyhands://127.0.0.1:1/#743ykupumuvphleiehavf6xwz3czpt4dexkvmbsxltgeky55mfkq";
    let sign = |key: &str, more: &[&str]| {
        let args = ["project", "sign", "--key", key, "--coordinator", address, &record];
        let args: Vec<&str> = args.into_iter().chain(more.iter().copied()).collect();
        run(dir.path(), &args)
    };
    refused(&sign(&key, &[]), "project.key: key file not found");
    assert_eq!(ok(&["project", "key", &key]), ok(&["project", "key", &key]), "the key is reused");
    ok(&["project", "key", &other]);
    refused(&sign(&key, &["--expires", "500d"]), "the list of coordinators expires in 500 d");
    let plain = ["--coordinator", "manyhands+plain://127.0.0.1:1/"];
    refused(&sign(&key, &plain), "a coordinator without TLS has no key");
    assert!(sign(&key, &["--seq", "5"]).status.success());
    refused(
        &sign(&key, &["--seq", "5"]),
        "version 5 of the list of coordinators is not newer than stored version 5",
    );
    refused(
        &sign(&key, &["--seq", "4"]),
        "version 4 of the list of coordinators is not newer than stored version 5",
    );
    refused(&sign(&other, &[]), "record belongs to another project");
    assert!(ok(&["project", "show", &record]).contains("record 5, valid for"));

    let forged = path("forged");
    let text = fs::read_to_string(&record).unwrap();
    fs::write(&forged, text.replace("127.0.0.1", "127.0.0.9")).unwrap();
    refused(&run(dir.path(), &["project", "show", &forged]), "record was changed or forged");
    // A coordinator that the record does not list exits before it listens.
    let data = path("data");
    let start = |record: &str| {
        let args = ["coordinator", "--listen", "127.0.0.1:0", "--data", &data, "--record", record];
        let output = run(dir.path(), &args);
        assert_eq!((output.status.code(), stdout(&output)), (Some(1), String::new()));
        stderr(&output)
    };
    assert!(start(&record).contains("does not list this coordinator's key"));
    assert!(start(&forged).contains("record was changed or forged"));
    assert!(start(&path("none")).contains("none: not found; check the path"));
}
