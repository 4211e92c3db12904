//! Tests the slots' cgroup in a real hierarchy. The available controllers depend on the machine, so
//! their settings are covered by unit tests instead.

use std::fs;
use std::os::unix::process::ExitStatusExt as _;

use manyhands_test_support::slots::warm_slot;
use manyhands_worker::slots::{CgroupError, CgroupLimits, Priority, WorkerCgroups, inspect_cgroup};

use crate::fixture::{Process, TestCgroup, read_cgroup};

const LIMITS: CgroupLimits = CgroupLimits { priority: Priority::Lowest, memory_bytes: 8 << 30 };

/// Creates the child cgroups for a process that stands in for a worker.
fn create_cgroups(parent: &TestCgroup, worker: &Process) -> WorkerCgroups {
    worker.enter(parent.folder());
    let delegated = inspect_cgroup(parent.folder(), worker.id()).unwrap();
    WorkerCgroups::create(&delegated, worker.id(), LIMITS).unwrap()
}

#[tokio::main(flavor = "current_thread")]
pub(crate) async fn slots_run_in_their_own_cgroup() -> Result<(), String> {
    let parent = TestCgroup::create()?;
    let worker = Process::start();
    let cgroups = create_cgroups(&parent, &worker);
    // Inherit the priority, so that other load on the machine cannot starve the test.
    let (slot, _folder) = warm_slot(Priority::Inherited, Some(cgroups.slots())).await;
    let id = slot.process_id().unwrap();
    let name = cgroups.slots().file_name().unwrap().to_str().unwrap();
    for thread in fs::read_dir(format!("/proc/{id}/task")).unwrap() {
        let cgroup = read_cgroup(&thread.unwrap().path());
        assert!(cgroup.ends_with(name), "{cgroup} is not {name}");
    }
    let members = fs::read_to_string(cgroups.slots().join("cgroup.procs")).unwrap();
    assert_eq!(members.trim(), id.to_string());
    assert!(!read_cgroup(&worker.proc_path()).ends_with(name));
    Ok(())
}

pub(crate) fn dropping_the_cgroups_kills_the_slots() -> Result<(), String> {
    let parent = TestCgroup::create()?;
    let (worker, mut slot) = (Process::start(), Process::start());
    let before = read_cgroup(&worker.proc_path());
    let cgroups = create_cgroups(&parent, &worker);
    let during = read_cgroup(&worker.proc_path());
    assert_ne!(during, before, "the worker has moved");
    slot.enter(cgroups.slots());
    // Stop the slot as the governor would: a stopped process must be killed too.
    slot.stop();
    drop(cgroups);
    assert_eq!(slot.end().signal(), Some(nix::libc::SIGKILL));
    assert_eq!(parent.children(), Vec::<String>::new());
    let after = read_cgroup(&worker.proc_path());
    assert!(during.starts_with(&after) && during != after, "the worker moved to {after}");
    Ok(())
}

pub(crate) fn shared_cgroup_is_rejected() -> Result<(), String> {
    let parent = TestCgroup::create()?;
    let (worker, other) = (Process::start(), Process::start());
    worker.enter(parent.folder());
    other.enter(parent.folder());
    let folder = parent.folder().to_owned();
    assert_eq!(inspect_cgroup(&folder, worker.id()), Err(CgroupError::Shared(folder)));
    Ok(())
}

pub(crate) fn next_worker_cleans_up_after_a_killed_worker() -> Result<(), String> {
    let parent = TestCgroup::create()?;
    let (killed, mut orphan) = (Process::start(), Process::start());
    let cgroups = parent.require_no_controllers(create_cgroups(&parent, &killed))?;
    orphan.enter(cgroups.slots());
    // A killed worker does not clean up.
    std::mem::forget(cgroups);
    drop(killed);
    assert_eq!(parent.children().len(), 2);
    let worker = Process::start();
    let cgroups = create_cgroups(&parent, &worker);
    assert_eq!(orphan.end().signal(), Some(nix::libc::SIGKILL));
    assert_eq!(parent.children().len(), 2, "only the new worker's cgroups remain");
    drop(cgroups);
    assert_eq!(parent.children(), Vec::<String>::new());
    Ok(())
}

pub(crate) fn workers_sharing_a_parent_do_not_interfere() -> Result<(), String> {
    let parent = TestCgroup::create()?;
    let [first, second, mut slot] = [(); 3].map(|()| Process::start());
    let first_cgroups = parent.require_no_controllers(create_cgroups(&parent, &first))?;
    slot.enter(first_cgroups.slots());
    let second_cgroups = create_cgroups(&parent, &second);
    assert_ne!(first_cgroups.slots(), second_cgroups.slots());
    assert_eq!(parent.children().len(), 4);
    drop(second_cgroups);
    assert_eq!(parent.children().len(), 2);
    assert!(
        read_cgroup(&slot.proc_path()).contains("manyhands-slots-"),
        "the slot is still running"
    );
    drop(first_cgroups);
    assert_eq!(slot.end().signal(), Some(nix::libc::SIGKILL));
    Ok(())
}
