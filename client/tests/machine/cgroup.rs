//! A worker that runs in its own delegated cgroup.

use std::ffi::OsStr;
use std::io::ErrorKind;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::time::Instant;
use std::{fs, thread};

use manyhands_test_support::idle;
use manyhands_worker::slots::{CgroupError, current_cgroup};
use serde_json::Value;

use crate::grid::Grid;
use crate::process::{Process, TIMEOUT, stdout};

/// An empty cgroup below the one that this test runs in.
struct TestCgroup(PathBuf);

impl TestCgroup {
    /// Creates the cgroup, or returns the reason why it cannot be created.
    fn create(name: &str) -> Result<Self, String> {
        let parent = match current_cgroup() {
            Ok(current) => current.folder,
            // The cgroup also contains the other tests and their runner.
            Err(CgroupError::Shared(folder)) => folder,
            Err(error) => return Err(error.to_string()),
        };
        let folder = parent.join(format!("manyhands-e2e-{}-{name}", std::process::id()));
        fs::create_dir(&folder).map_err(|error| format!("{}: {error}", folder.display()))?;
        Ok(Self(folder))
    }

    /// Finds the child cgroup whose name starts with `name`.
    fn group(&self, name: &str) -> Option<PathBuf> {
        let entries = fs::read_dir(&self.0).unwrap().map(|entry| entry.unwrap());
        let mut folders = entries.filter(|entry| entry.file_type().unwrap().is_dir());
        let entry = folders.find(|it| it.file_name().to_string_lossy().starts_with(name));
        entry.map(|entry| entry.path())
    }
}

impl Drop for TestCgroup {
    fn drop(&mut self) {
        // Only a failed test leaves child cgroups.
        for group in ["manyhands-slots-", "manyhands-worker-"] {
            drop(self.group(group).map(fs::remove_dir));
        }
        // A slot that `doctor` started may not have exited yet.
        let end = Instant::now() + TIMEOUT;
        while fs::remove_dir(&self.0).is_err_and(|error| error.kind() == ErrorKind::ResourceBusy) {
            if Instant::now() > end {
                return;
            }
            thread::yield_now();
        }
    }
}

/// A command that enters `group` before it executes `manyhands`.
fn in_group<S: AsRef<OsStr>>(group: &Path, args: &[S]) -> Command {
    let mut command = Command::new("sh");
    command.args(["-c", "echo $$ >\"$0\" && exec \"$@\""]).arg(group.join("cgroup.procs"));
    command.arg(env!("CARGO_BIN_EXE_manyhands")).args(args);
    command.stdin(Stdio::null()).stderr(Stdio::null());
    command
}

/// The process ids in a cgroup, one per line.
fn processes(group: &Path) -> String {
    fs::read_to_string(group.join("cgroup.procs")).unwrap_or_default()
}

pub(crate) fn worker_creates_child_cgroups_and_removes_them() -> Result<(), String> {
    let cgroup = TestCgroup::create("worker")?;
    let grid = Grid::start();
    let job = grid.submit(&grid.mersenne(3_217));
    let invite = grid.invite(&["--role", "worker"]);
    let [data, config] = ["ada", "ada.toml"].map(|name| grid.text(name));
    // Other load on this machine must not pause or starve the worker.
    let settings =
        "always = true\nslots = 1\npriority = \"inherited\"\nslot_memory = \"256 MiB\"\n";
    fs::write(&config, settings).unwrap();
    let args = ["worker", "--yes", "--config", &config, "--join", &invite, "--data", &data];
    let worker = Process::spawn(in_group(&cgroup.0, &args));
    worker.wait_for(|line| line.starts_with("connected"));
    grid.finish(job);
    let slots = cgroup.group("manyhands-slots-").unwrap();
    assert_eq!(processes(&slots).lines().count(), 1, "a slot stays when its unit has ended");
    let worker_group = cgroup.group("manyhands-worker-").unwrap();
    assert_eq!(processes(&worker_group).trim(), worker.id().to_string(), "the worker, and no slot");
    assert_eq!(processes(&cgroup.0), "");
    assert_eq!(worker.terminate(), Some(0));
    assert_eq!((cgroup.group("manyhands-slots-"), cgroup.group("manyhands-worker-")), (None, None));
    Ok(())
}

pub(crate) fn doctor_reports_whether_the_cgroup_is_delegated() -> Result<(), String> {
    let cgroup = TestCgroup::create("doctor")?;
    let data = cgroup.0.join("no-data");
    let args = ["worker", "doctor", "--json", "--data", data.to_str().unwrap()];
    let doctor_detail = |mut command: Command| {
        let output = command.output().unwrap();
        let entry: Value = serde_json::from_str(&stdout(&output)).unwrap();
        let entry = entry.as_array().unwrap();
        let entry = entry.iter().find(|it| it["name"] == "control group").unwrap();
        assert_eq!(entry["ok"], true, "a cgroup is optional");
        entry["detail"].as_str().unwrap().to_owned()
    };
    let alone = doctor_detail(in_group(&cgroup.0, &args));
    let managed = format!("the worker manages cgroup {};", cgroup.0.display());
    assert!(alone.contains(&managed), "{alone}");
    let other = idle::Process::start();
    other.enter(&cgroup.0);
    let shared = doctor_detail(in_group(&cgroup.0, &args));
    drop(other);
    assert!(shared.contains("other programs") && shared.contains("Delegate=yes"), "{shared}");
    Ok(())
}
