//! `manyhands demo`, run as a user runs it.

use std::path::Path;
use std::process::Command;

use crate::http::Address;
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

/// The test of `--site` makes the same checks.
#[test]
#[ignore = "long: run .ci/full campaigns"]
fn demo_finds_the_primes_and_catches_the_cheater() {
    let home = tempfile::tempdir().unwrap();
    let mut demo = Command::new(env!("CARGO_BIN_EXE_manyhands"));
    let output = demo.arg("demo").env("TMPDIR", home.path()).output().unwrap();
    let text = stdout(&output);
    assert!(output.status.success(), "{text}{}", stderr(&output));
    assert_succeeded(&text, home.path());
}

/// Checks what a demo has printed, and the files that it has left in `home`.
fn assert_succeeded(text: &str, home: &Path) {
    assert!(
        text.contains("2 3 5 7 13 17 19 31 61 89 107 127 521 607 1279 2203 2281 3217 4253 4423")
    );
    assert!(text.contains("found all 20 known Mersenne primes"), "{text}");
    assert!(text.contains("mallory returned") && text.contains("was caught"), "{text}");
    // Only the results remain, with `results.csv` and the marker that identifies their job.
    let remaining = crate::grid::files(home);
    assert_eq!(remaining.len(), 669 + 2);
    assert!(remaining.keys().all(|file| file.contains("/results/")));
}

#[test]
fn demo_site_publishes_results_and_admits_a_real_worker() {
    let home = tempfile::tempdir().unwrap();
    let demo = Process::start_in(home.path(), &["demo", "--site"]);
    // Each line of progress renews the timeout.
    let mut text = String::new();
    while !text.contains("http://") {
        text += &(demo.wait_for(|_| true) + "\n");
    }
    let authority = text.split("http://").nth(1).unwrap().split(['/', ';']).next().unwrap();
    let site = Address { authority: authority.to_owned(), token: String::new() };
    let page = |path| site.request("GET", path, "", "").body;
    let jobs = page("/jobs");
    assert!(jobs.contains("public results") && page("/").contains("villin headpiece"), "{jobs}");
    let join = page("/join");
    let invite = join.split("--join '").nth(1).unwrap().split('\'').next().unwrap();
    let data = tempfile::tempdir().unwrap();
    let data = data.path().to_str().unwrap();
    let worker = Process::start(&["worker", "--yes", "--join", invite, "--data", data]);
    worker.wait_for(|line| line.contains("connected to"));
    assert_eq!((worker.terminate(), demo.terminate()), (Some(0), Some(0)));
    assert_succeeded(&text, home.path());
}
