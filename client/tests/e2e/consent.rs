//! A worker's first run: it does nothing until its owner consents.

use std::fs::{self, File};
use std::io::{Read as _, Write as _};
use std::path::Path;

use serde_json::Value;

use crate::grid::Grid;
use crate::process::{Process, assert_fails, run, stderr, stdout};

/// Reads the consent records of a data folder.
fn records(data: &Path) -> Vec<Value> {
    let text = fs::read_to_string(data.join("consent.jsonl")).unwrap();
    text.lines().map(|line| serde_json::from_str(line).unwrap()).collect()
}

/// A process whose prompt was answered, and its terminal, which must outlive it.
pub(crate) struct Prompted {
    pub(crate) process: Process,
    pub(crate) screen: String,
    pub(crate) _terminal: File,
}

/// Runs a command in a terminal, records the screen up to the prompt, and types `answer`.
pub(crate) fn answer(args: &[&str], answer: &str) -> Prompted {
    let (process, mut terminal) = Process::at_terminal(args);
    let mut screen = Vec::new();
    while !screen.ends_with(b"[y/N] ") {
        let mut buffer = [0; 1024];
        let count = terminal.read(&mut buffer).expect("the prompt appears");
        screen.extend_from_slice(&buffer[..count]);
    }
    terminal.write_all(answer.as_bytes()).unwrap();
    Prompted { process, screen: String::from_utf8(screen).unwrap(), _terminal: terminal }
}

#[test]
fn worker_does_nothing_before_consent() {
    let grid = Grid::start();
    let invite = grid.invite(&["--role", "worker"]);
    let folder = grid.path("worker");
    let data = folder.to_string_lossy();
    let args = ["worker", "--join", &invite, "--data", &data, "--slots", "1"];

    // Without a terminal, the worker cannot ask for consent.
    let output = run(&grid.path("volunteer"), &args);
    assert_fails(&output, 2, "--yes");
    assert!(!folder.exists() && !grid.path("volunteer").exists());

    // The owner declines.
    let Prompted { process, screen, _terminal } = answer(&args, "n\n");
    let unwrapped = screen.split_whitespace().collect::<Vec<_>>().join(" ");
    for phrase in ["sandbox", "W more", "kWh", "network address", "Ctrl-C", "worker leave"] {
        assert!(unwrapped.contains(phrase), "{phrase}: {screen}");
    }
    assert!(screen.lines().count() < 24, "{screen}");
    assert_eq!(process.end(), Some(1));
    assert!(!folder.exists());
    assert_eq!(grid.hosts(), serde_json::json!([]), "no host has joined");

    // The invite is still valid, and the owner now consents.
    let Prompted { process, _terminal, .. } = answer(&args, "y\nall\noff\n");
    process.wait_for(|line| line.starts_with("connected"));
    assert_eq!(process.terminate(), Some(0));
    let stored = records(&folder);
    assert_eq!(
        (stored.len(), &stored[0]["how"], &stored[0]["version"]),
        (1, &"asked".into(), &2.into())
    );
    let key = invite.split(['#', '.']).find(|part| part.len() == 52).unwrap();
    assert_eq!(stored[0]["project"], key);
    // The question about file sharing was repeated until the answer was valid.
    let settings = fs::read_to_string(folder.join("settings.toml")).unwrap();
    assert!(settings.contains("[peers]\nmode = \"off\""), "{settings}");

    // Later starts need no new consent.
    let process = Process::start(&args);
    process.wait_for(|line| line.starts_with("connected"));
    assert_eq!(process.terminate(), Some(0));
    assert_eq!(records(&folder), stored);
}

#[test]
fn yes_flag_cannot_override_withdrawn_consent() {
    let grid = Grid::start();
    let invite = grid.invite(&["--role", "worker"]);
    let folder = grid.path("worker");
    let data = folder.to_string_lossy();
    let start = ["worker", "--yes", "--join", &invite, "--data", &data, "--slots", "1"];
    let leave = || run(&grid.path("volunteer"), &["worker", "leave", "--data", &data]);
    assert_eq!(leave().status.code(), Some(2), "there is nothing to leave");

    let process = Process::start(&start);
    process.wait_for(|line| line.starts_with("connected"));
    assert_eq!(records(&folder)[0]["how"], "--yes");
    let output = leave();
    assert_eq!(process.end(), Some(0), "leaving stops the worker");
    assert!(output.status.success(), "{}", stderr(&output));
    assert!(stdout(&output).starts_with("withdrew consent for "), "{}", stdout(&output));
    let stored = records(&folder);
    assert_eq!((stored.len(), &stored[1]["event"]), (2, &"withdrawn".into()));
    assert!(stdout(&leave()).starts_with("there is no consent to withdraw"));

    let output = run(&grid.path("volunteer"), &start);
    assert_fails(&output, 2, "was withdrawn");
    let Prompted { process, _terminal, .. } = answer(&start, "yes\n\n");
    process.wait_for(|line| line.starts_with("connected"));
    assert_eq!(process.terminate(), Some(0));
    assert_eq!(records(&folder)[2]["how"], "asked");
}

#[test]
fn old_data_folder_needs_consent_and_corrupt_record_is_reported() {
    let dir = tempfile::tempdir().unwrap();
    let unreachable = "manyhands+plain://127.0.0.1:9/";
    let data = dir.path().to_string_lossy();
    fs::write(dir.path().join("key"), "of an earlier version").unwrap();
    let args = ["worker", "--join", unreachable, "--data", &data];
    let output = run(dir.path(), &args);
    assert_fails(&output, 2, "to ask for your consent");

    fs::write(dir.path().join("consent.jsonl"), "yes\n").unwrap();
    for args in [&args[..], &["worker", "leave", "--data", &data]] {
        let output = run(dir.path(), args);
        assert_fails(&output, 2, "consent.jsonl:1: invalid consent record");
    }
    assert_eq!(fs::read_dir(dir.path()).unwrap().count(), 2, "nothing was written");
}
