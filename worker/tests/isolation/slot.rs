//! Inspects real slot processes through `/proc` to verify their isolation and priority.

use std::collections::BTreeSet;
use std::fs;
use std::io::{self, Read as _};
use std::path::PathBuf;

use manyhands_test_support::slots::warm_slot;
use manyhands_worker::slots::{Priority, Slot};
use nix::fcntl::{FcntlArg, FdFlag, fcntl};

/// Starts a slot, and returns it with its folder.
async fn start_slot() -> (Slot, tempfile::TempDir) {
    warm_slot(Priority::Lowest, None).await
}

fn proc_path(slot: &Slot, name: &str) -> PathBuf {
    PathBuf::from(format!("/proc/{}/{name}", slot.process_id().unwrap()))
}

#[tokio::test]
async fn every_thread_is_isolated() {
    let (slot, _folder) = start_slot().await;
    let threads: Vec<_> = fs::read_dir(proc_path(&slot, "task")).unwrap().collect();
    assert_eq!(threads.len(), 2, "the control thread and the guest thread");
    for thread in threads {
        let status = fs::read_to_string(thread.unwrap().path().join("status")).unwrap();
        let assert_field = |name: &str, value: &str| {
            let line = status.lines().find_map(|line| line.strip_prefix(name));
            assert_eq!(line.map(str::trim), Some(value), "{name} in {status}");
        };
        assert_field("NoNewPrivs:", "1");
        assert_field("Seccomp:", "2");
        assert_field("Seccomp_filters:", "2");
    }
}

#[tokio::test]
async fn slot_reports_all_layers_as_active() {
    let (slot, _folder) = start_slot().await;
    let layers = slot.isolation().iter().map(|layer| (layer.name.as_str(), layer.is_active()));
    assert_eq!(
        layers.collect::<Vec<_>>(),
        [("privileges", true), ("limits", true), ("files", true), ("system calls", true)]
    );
}

/// The worker's own descriptors are close-on-exec, but those that it inherited may not be.
#[tokio::test]
async fn inherited_descriptors_are_closed() {
    let (mut reader, writer) = io::pipe().unwrap();
    fcntl(&writer, FcntlArg::F_SETFD(FdFlag::empty())).unwrap();
    let (slot, _folder) = start_slot().await;
    drop(writer);
    // End of file proves that no process holds the write end.
    assert_eq!(reader.read(&mut [0]).unwrap(), 0);
    assert!(slot.process_id().is_some());
}

/// Returns the nice values and scheduling classes of a process's threads.
fn thread_priorities(tasks: PathBuf) -> BTreeSet<(i32, i32)> {
    let threads = fs::read_dir(tasks).unwrap();
    let priority = |thread: io::Result<fs::DirEntry>| {
        // The thread may have exited since it was listed.
        let stat = fs::read_to_string(thread.unwrap().path().join("stat")).ok()?;
        let fields: Vec<_> = stat.rsplit_once(") ").unwrap().1.split(' ').collect();
        // proc(5) numbers fields from 1, and the first two were cut off.
        Some((fields[19 - 3].parse().unwrap(), fields[41 - 3].parse().unwrap()))
    };
    threads.filter_map(priority).collect()
}

#[tokio::test]
async fn every_thread_has_the_configured_priority() {
    let (slot, _folder) = start_slot().await;
    assert_eq!(thread_priorities(proc_path(&slot, "task")), [(19, nix::libc::SCHED_IDLE)].into());
    let parent = thread_priorities("/proc/self/task".into());
    let (other, _folder) = warm_slot(Priority::Inherited, None).await;
    let inherited = thread_priorities(proc_path(&other, "task"));
    assert!(inherited.is_subset(&parent), "{inherited:?} of {parent:?}");
}

#[tokio::test]
async fn limits_are_low_and_cannot_be_raised() {
    let (slot, _folder) = start_slot().await;
    let limits = fs::read_to_string(proc_path(&slot, "limits")).unwrap();
    for (name, limit) in [("Max open files", "64"), ("Max core file size", "0")] {
        let line = limits.lines().find_map(|line| line.strip_prefix(name)).unwrap();
        let soft_and_hard: Vec<_> = line.split_whitespace().take(2).collect();
        assert_eq!(soft_and_hard, [limit, limit], "{name}");
    }
}
