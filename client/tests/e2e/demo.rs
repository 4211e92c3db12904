//! `manyhands demo`, run as a user runs it.

use std::process::Command;

use crate::process::{Process, stderr, stdout};

#[test]
fn stopped_demo_leaves_no_files() {
    let home = tempfile::tempdir().unwrap();
    let demo = Process::start_in(home.path(), &["demo"]);
    demo.wait_for(|line| line.contains("of 669 units"));
    assert_eq!(demo.terminate(), Some(1));
    // The folder is removed. Surviving child processes would have written to it again.
    assert_eq!(std::fs::read_dir(home.path()).unwrap().count(), 0);
}

#[test]
fn demo_finds_the_primes_and_catches_the_cheater() {
    let home = tempfile::tempdir().unwrap();
    let mut demo = Command::new(env!("CARGO_BIN_EXE_manyhands"));
    let output = demo.arg("demo").env("TMPDIR", home.path()).output().unwrap();
    let text = stdout(&output);
    assert!(output.status.success(), "{text}{}", stderr(&output));
    assert!(
        text.contains("2 3 5 7 13 17 19 31 61 89 107 127 521 607 1279 2203 2281 3217 4253 4423")
    );
    assert!(text.contains("found all 20 known Mersenne primes"), "{text}");
    assert!(text.contains("mallory returned") && text.contains("was caught"), "{text}");
    // Only the results remain, with `results.csv` and the marker that identifies their job.
    let remaining = crate::grid::files(home.path());
    assert_eq!(remaining.len(), 669 + 2);
    assert!(remaining.keys().all(|file| file.contains("/results/")));
}
