//! A test harness that reports a test as ignored if the machine lacks what it needs.

use std::process::ExitCode;

use libtest_mimic::{Arguments, Completion, Trial};

/// Ends well, or says what this machine lacks for it. What is wrong panics.
pub type Test = fn() -> Result<(), String>;

/// Runs tests by their names.
#[macro_export]
macro_rules! run_trials {
    ($($test:path),+ $(,)?) => { $crate::trial::all(&[$((stringify!($test), $test)),+]) };
}

/// Runs them as `cargo test` runs others, with the same options.
pub fn all(tests: &[(&str, Test)]) -> ExitCode {
    let trial = |&(name, test): &(&str, Test)| {
        let ended =
            move || test().map_or_else(Completion::ignored_with, |()| Completion::Completed);
        Trial::ignorable_test(name, move || Ok(ended()))
    };
    libtest_mimic::run(&Arguments::from_args(), tests.iter().map(trial).collect()).exit_code()
}
