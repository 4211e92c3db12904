//! A test harness that reports a test as ignored if the machine lacks what it needs.

use std::process::{Command, ExitCode};
use std::sync::OnceLock;

use libtest_mimic::{Arguments, Completion, Trial};

use crate::campaign_size;

/// A test. It returns `Err` with the missing prerequisite to be skipped, and panics on failure.
pub type Test = fn() -> Result<(), String>;

/// Runs the listed test functions under their own names.
#[macro_export]
macro_rules! run_trials {
    ($($test:path),+ $(,)?) => { $crate::trial::all($crate::trials!($($test),+)) };
}

/// Pairs each test function with its name.
#[macro_export]
macro_rules! trials {
    ($($test:path),+ $(,)?) => { &[$((stringify!($test), $test)),+] };
}

/// Runs the tests with the same options and output as `cargo test`.
pub fn all(tests: &[(&str, Test)]) -> ExitCode {
    run(tests.iter().map(|&(name, test)| new(name, test)).collect())
}

/// Like [`all`], for a list that is generated.
pub fn run(trials: Vec<Trial>) -> ExitCode {
    libtest_mimic::run(&Arguments::from_args(), trials).exit_code()
}

/// Names a closure that behaves like a [`Test`].
pub fn new(name: &str, test: impl FnOnce() -> Result<(), String> + Send + 'static) -> Trial {
    let run = move || test().map_or_else(Completion::ignored_with, |()| Completion::Completed);
    Trial::ignorable_test(name, move || Ok(run()))
}

/// Skips a long test unless `MANYHANDS_TEST_FULL` is set. A quick test of its kind must remain.
pub fn needs_full_run() -> Result<(), String> {
    campaign_size(Err("long: run .ci/full campaigns".to_owned()), Ok(()))
}

/// Skips a test unless all of the space-separated `programs` are installed.
pub fn needs_programs(programs: &str) -> Result<(), String> {
    let is_installed = |name: &str| {
        let found = Command::new("sh").args(["-c", "command -v \"$0\"", name]).output();
        found.is_ok_and(|it| it.status.success())
    };
    let missing = programs.split(' ').find(|it| !is_installed(it));
    missing.map_or(Ok(()), |it| Err(format!("{it} is not installed")))
}

/// Returns the path of a file from `deploy/sources/pins.txt`. Tests download these files only if
/// `MANYHANDS_SOURCES` names a folder for them.
pub fn pinned_source(name: &str) -> Result<String, String> {
    std::env::var_os("MANYHANDS_SOURCES").ok_or("MANYHANDS_SOURCES names no folder for sources")?;
    let script = concat!(env!("CARGO_MANIFEST_DIR"), "/../../deploy/sources/fetch.sh");
    let output = Command::new(script).arg(name).output().unwrap();
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
    Ok(String::from_utf8(output.stdout).unwrap().trim_end().to_owned())
}

/// Installs the 64-bit sysroot for `manyhands`, or says why that is impossible here. It is built
/// from source only if `MANYHANDS_SOURCES` allows downloads.
pub fn needs_sysroot(manyhands: &str) -> Result<(), String> {
    static RESULT: OnceLock<Result<(), String>> = OnceLock::new();
    RESULT.get_or_init(|| install_sysroot(manyhands)).clone()
}

fn install_sysroot(manyhands: &str) -> Result<(), String> {
    let may_download = std::env::var_os("MANYHANDS_SOURCES").is_some();
    let mut install = Command::new(manyhands);
    install.args(["cc", "--install", "sysroot"]).args((!may_download).then_some("--from=none"));
    let output = install.output().unwrap();
    assert!(
        output.status.success() || !may_download,
        "{}",
        String::from_utf8_lossy(&output.stderr)
    );
    let reason = "the sysroot is not installed, and MANYHANDS_SOURCES names no folder for sources";
    output.status.success().then_some(()).ok_or_else(|| reason.to_owned())
}

/// Installs the parts of libc++ that `-m32` downloads, or says why that is impossible here.
pub fn needs_libcxx(manyhands: &str) -> Result<(), String> {
    let supplied = pinned_source("libcxx").map(|wheel| format!("--from={wheel}"));
    let mut install = Command::new(manyhands);
    let output = install.args(["cc", "--install", "libc++"]).args(supplied).output().unwrap();
    let errors = String::from_utf8_lossy(&output.stderr);
    if ["cannot download", "needs clang"].iter().any(|it| errors.contains(it)) {
        return Err("the sources of libc++ 22 cannot be downloaded or used".to_owned());
    }
    assert!(output.status.success(), "{errors}");
    Ok(())
}
