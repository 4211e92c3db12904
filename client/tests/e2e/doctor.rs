//! `manyhands worker doctor`, which checks whether a machine can run a worker.

use std::fs::{self, Permissions};
use std::os::unix::fs::PermissionsExt;
use std::path::Path;

use serde_json::Value;

use crate::process::{run, stderr, stdout};

/// Runs `doctor` on a data folder, and returns its findings and exit code.
fn run_doctor(profile: &Path, data: &Path, extra_args: &[&str]) -> (Vec<Value>, Option<i32>) {
    let data = data.to_string_lossy();
    let args: Vec<&str> = ["worker", "doctor", "--json", "--data", &data].into_iter().collect();
    let output = run(profile, &[&args, extra_args].concat());
    let json = stdout(&output);
    let findings: Vec<Value> = serde_json::from_str(&json).unwrap_or_else(|error| {
        panic!("{error}: {json}{}", stderr(&output));
    });
    (findings, output.status.code())
}

/// The names of failed checks, except isolation layers (`wall: …`), which vary by system.
fn failed_checks(findings: &[Value]) -> Vec<&str> {
    let failed = findings.iter().filter(|it| it["ok"] == false);
    failed.filter_map(|it| it["name"].as_str()).filter(|name| !name.starts_with("wall")).collect()
}

#[test]
fn doctor_lists_isolation_layers_and_failed_checks() {
    let dir = tempfile::tempdir().unwrap();
    let data = dir.path().join("worker");
    let (findings, code) = run_doctor(dir.path(), &data, &[]);
    assert_eq!(failed_checks(&findings), Vec::<&str>::new(), "{findings:?}");
    assert!(!data.exists(), "`doctor` must not create the folder");
    let layers = findings.iter().filter(|it| it["name"].as_str().unwrap().starts_with("wall: "));
    let active: Vec<bool> = layers.map(|it| it["ok"] == true).collect();
    assert_eq!(active.len(), 4, "{findings:?}");
    assert_eq!(code, Some(if active.iter().all(|it| *it) { 0 } else { 1 }));

    fs::create_dir(&data).unwrap();
    fs::set_permissions(&data, Permissions::from_mode(0o755)).unwrap();
    // Nothing listens on the discard port.
    let unreachable = ["--join", "manyhands+plain://127.0.0.1:9/"];
    let (findings, code) = run_doctor(dir.path(), &data, &unreachable);
    assert_eq!(failed_checks(&findings), ["data folder", "coordinator"], "{findings:?}");
    assert_eq!(code, Some(1));

    let (findings, code) = run_doctor(dir.path(), &data, &["--slot-command", "/bin/true"]);
    assert_eq!(failed_checks(&findings), ["slot", "data folder"], "{findings:?}");
    assert_eq!(code, Some(1));
}
