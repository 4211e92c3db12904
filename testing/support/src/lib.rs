//! Fixtures that several test suites and benchmarks share. Only for `[dev-dependencies]`.
#![expect(missing_docs, missing_debug_implementations, reason = "only tests use this crate")]
#![expect(clippy::unwrap_used, reason = "a fixture that fails ends its test")]

#[cfg(unix)]
pub mod bench_grid;
#[cfg(unix)]
pub mod browser;
#[cfg(unix)]
pub mod clock;
#[cfg(unix)]
pub mod governed;
#[cfg(unix)]
pub mod grid;
#[cfg(feature = "grpc")]
pub mod grpc;
#[cfg(unix)]
pub mod http;
#[cfg(unix)]
pub mod idle;
pub mod job;
pub mod messages;
#[cfg(unix)]
pub mod process;
pub mod random;
#[cfg(all(unix, feature = "release"))]
pub mod release;
pub mod servers;
#[cfg(feature = "worker")]
pub mod slots;
pub mod trial;

/// The size of a randomised test: `short`, or `full` if `MANYHANDS_TEST_FULL` is set.
pub fn campaign_size<T>(short: T, full: T) -> T {
    if std::env::var_os("MANYHANDS_TEST_FULL").is_some() { full } else { short }
}

/// The path of a program of the workspace that Cargo has built for this test or benchmark.
pub fn program(name: &str) -> std::path::PathBuf {
    // Tests are in `build/PACKAGE/HASH/out`, below the programs' folder.
    let built = || std::env::current_exe().unwrap().ancestors().nth(5).unwrap().join(name);
    std::env::var_os(format!("CARGO_BIN_EXE_{name}")).map_or_else(built, Into::into)
}
