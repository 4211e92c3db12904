//! Images that are built from conda environments.

use std::fs;

use manyhands_test_support::trial::{needs_full_run, needs_programs};

use super::{Lab, text_of};
use crate::grid::{JobNumber, example};
use crate::process::stderr;

/// These tests download packages, as others download pinned sources.
fn start() -> Result<Lab, String> {
    std::env::var_os("MANYHANDS_SOURCES").ok_or("MANYHANDS_SOURCES names no folder for sources")?;
    needs_programs("micromamba")?;
    Lab::start()
}

/// `file` has the path of its database compiled in, so it fails in an environment that has moved.
pub(crate) fn environment_is_reproducible_and_has_its_own_prefix_and_glibc() -> Result<(), String> {
    let lab = start()?;
    fs::write(lab.path("environment.yml"), "channels: [conda-forge]\ndependencies: [file]")
        .unwrap();
    let digest = |flags: &[&str]| {
        let reply = lab.succeed(&[&["image", "environment.yml", "--json"], flags].concat());
        serde_json::from_str::<serde_json::Value>(&reply).unwrap()["blake3"].take()
    };
    let first = digest(&[]);
    assert!(first.is_string());
    fs::remove_dir_all(lab.path("cache/manyhands/images")).unwrap();
    assert_eq!(digest(&["--fresh"]), first);
    let script = "echo {} | gzip | /usr/bin/file -b --mime-type -; echo $CONDA_PREFIX; \
                  grep -c 'GNU C Library.* 2[.]34' $(grep -m 1 -o '/.*/libc.so.6' /proc/self/maps)";
    let printed = lab.succeed(&["run", "--hosts", "lab", script, ":::", "1"]);
    assert_eq!(printed, "application/gzip\n/opt/env\n1\n");
    fs::write(lab.path("tabs.yml"), "dependencies:\n\t- file").unwrap();
    let error = stderr(&lab.command(&["image", "tabs.yml"]));
    assert!(error.contains("line 2") && error.lines().count() < 10, "{error}");
    Ok(())
}

/// The expected line is what R 4.5 prints when the scripts run by hand.
pub(crate) fn bootstrap_example_gives_rs_own_interval() -> Result<(), String> {
    needs_full_run()?;
    let lab = start()?;
    lab.succeed(&["submit", &example("bootstrap/job.toml").to_string_lossy()]);
    let interval = text_of(&lab.finish(JobNumber(2)), "stdout");
    assert_eq!(interval, "20000 samples: -6.973 to -4.162 mpg per 1000 lb\n");
    Ok(())
}
