//! Tests against a fake cgroup made of plain files. `worker/tests/group` uses real cgroups.

use tempfile::TempDir;

use super::*;
use crate::slots::Priority;

const LIMITS: CgroupLimits = CgroupLimits { priority: Priority::Lowest, memory_bytes: 3 << 30 };

/// Creates a folder that looks like the cgroup of process 4711.
fn fake_cgroup() -> TempDir {
    let cgroup = tempfile::tempdir().unwrap();
    let files = [
        (PROCESSES, "4711\n"),
        (SUBTREE_CONTROL, "memory\n"),
        ("cgroup.type", "domain\n"),
        ("cgroup.controllers", "cpu io memory pids\n"),
    ];
    for (file, text) in files {
        fs::write(cgroup.path().join(file), text).unwrap();
    }
    cgroup
}

fn count_children(cgroup: &TempDir) -> usize {
    let entries = fs::read_dir(cgroup).unwrap().map(Result::unwrap);
    entries.filter(|entry| entry.file_type().unwrap().is_dir()).count()
}

#[test]
fn inspection_changes_nothing() {
    let cgroup = fake_cgroup();
    let folder = cgroup.path().to_owned();
    let delegated = inspect_cgroup(&folder, 4711).unwrap();
    assert_eq!(delegated.controllers, ["cpu", "io", "memory", "pids"]);
    assert_eq!(inspect_cgroup(&folder, 4712), Err(CgroupError::Shared(folder.clone())));
    assert_eq!(count_children(&cgroup), 0);
    // Tests may run as root, so a missing file stands in for a read-only file.
    for file in [SUBTREE_CONTROL, PROCESSES] {
        fs::remove_file(folder.join(file)).unwrap();
        assert_eq!(inspect_cgroup(&folder, 4711), Err(CgroupError::NotDelegated(folder.clone())));
    }
}

#[test]
fn failed_setup_is_rolled_back() {
    let cgroup = fake_cgroup();
    let delegated = inspect_cgroup(cgroup.path(), 4711).unwrap();
    // A new plain folder has no `cgroup.procs`, so moving the process fails.
    let error = WorkerCgroups::create(&delegated, 4711, LIMITS).unwrap_err();
    assert!(matches!(&error, CgroupError::Refused { what, .. } if what.contains(PROCESSES)));
    assert_eq!(count_children(&cgroup), 0);
}

#[test]
fn only_cgroups_of_dead_workers_are_removed() {
    let cgroup = fake_cgroup();
    let stale = ["manyhands-worker-12", "manyhands-slots-12"];
    let others = ["init.scope", "manyhands-slots-", "manyhands-worker-13", "manyhands-slots-13"];
    for name in stale.into_iter().chain(others) {
        fs::create_dir(cgroup.path().join(name)).unwrap();
    }
    let events = cgroup.path().join("manyhands-worker-13/cgroup.events");
    fs::write(events, "populated 1\nfrozen 0\n").unwrap();
    files::remove_stale(cgroup.path());
    let exists = |name: &&str| cgroup.path().join(name).exists();
    let remaining = files::list(cgroup.path());
    assert!(!stale.iter().any(exists) && others.iter().all(exists), "{remaining:?}");
}

#[test]
fn failed_setting_does_not_block_the_others() {
    let cgroup = fake_cgroup();
    let [worker, slots] = plan::names(4711).map(|name| cgroup.path().join(name));
    fs::create_dir(&slots).unwrap();
    for file in ["io.weight", "memory.high"] {
        fs::write(slots.join(file), "").unwrap();
    }
    // Writing to a folder fails.
    fs::create_dir(slots.join("cpu.idle")).unwrap();
    let delegated = inspect_cgroup(cgroup.path(), 4711).unwrap();
    let parent = delegated.folder.clone();
    let mut cgroups = WorkerCgroups { parent, worker, slots, pid: 4711, enabled: Vec::new() };
    cgroups.apply_limits(&delegated, LIMITS);
    let read = |file: &str| fs::read_to_string(cgroups.slots().join(file)).unwrap();
    assert_eq!(["io.weight", "memory.high"].map(read), ["1", "3221225472"]);
    assert_eq!(cgroups.enabled, ["cpu", "io"], "memory was already enabled");
}
