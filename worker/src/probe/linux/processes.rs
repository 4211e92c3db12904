//! Reads from `/proc` which programs are running, and the CPU usage of the worker and its slots.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;
use std::time::Duration;

/// The kernel truncates process names to this length.
const COMM_BYTES: usize = 15;

const PROCESSES_MAX: usize = 1 << 15;

/// A snapshot of all processes.
#[derive(Debug, Default)]
pub(super) struct Processes {
    /// The names of other programs, or `None` if other users' processes are hidden.
    names: Option<BTreeSet<String>>,
    /// Has only the CPU time, because a scan does not read wait times.
    pub(super) worker_usage: WorkerUsage,
}

impl Processes {
    /// Whether a program with this name is running, if known. Compares the truncated name.
    pub(super) fn is_running(&self, name: &str) -> Option<bool> {
        let ends = name.char_indices().map(|(index, char)| index + char.len_utf8());
        let length = ends.take_while(|end| *end <= COMM_BYTES).last().unwrap_or(0);
        self.names.as_ref().map(|names| names.contains(&name[..length]))
    }
}

/// Scans all processes in `/proc`.
pub(super) fn scan(proc: &Path, worker_pid: u32) -> Processes {
    let mut processes = Processes::default();
    let mut others = Vec::new();
    let mut is_init_visible = false;
    let entries = std::fs::read_dir(proc).into_iter().flatten().take(PROCESSES_MAX);
    for entry in entries.filter_map(Result::ok) {
        let name = entry.file_name();
        let Some(id) = name.to_str().and_then(|name| name.parse::<u32>().ok()) else { continue };
        let stat = read_lossy(&entry.path().join("stat"));
        let Some(process) = Process::parse(&stat) else { continue };
        // Pid 1 is hidden whenever other users' processes are hidden.
        is_init_visible |= id == 1;
        if id == worker_pid {
            processes.worker_usage.ticks += process.ticks + process.child_ticks;
        } else {
            let ticks = process.ticks + process.child_ticks;
            others.push((id, process.parent, process.name.to_owned(), ticks));
        }
    }
    // A native unit is a tree of processes.
    let mut parents = BTreeSet::from([worker_pid]);
    while !parents.is_empty() {
        let children: Vec<_> = others.extract_if(.., |it| parents.contains(&it.1)).collect();
        processes.worker_usage.ticks += children.iter().map(|(.., ticks)| ticks).sum::<u64>();
        parents = children.into_iter().map(|(id, ..)| id).collect();
    }
    let names = others.into_iter().map(|(_, _, name, _)| name);
    processes.names = is_init_visible.then(|| names.collect());
    processes
}

/// The CPU usage of the worker and its slots, including slots that have exited.
#[derive(Debug, Default, PartialEq, Eq)]
pub(super) struct WorkerUsage {
    /// The total CPU time, in clock ticks.
    pub(super) ticks: u64,
    /// The total time that each process of a slot has waited for a core, by pid.
    pub(super) slot_waits: BTreeMap<u32, Duration>,
}

/// Reads the worker's usage without a full scan, if the kernel lists children.
pub(super) fn worker_usage(proc: &Path, worker_pid: u32) -> Option<WorkerUsage> {
    let worker = proc.join(worker_pid.to_string());
    let stat = std::fs::read_to_string(worker.join("stat")).ok()?;
    let process = Process::parse(&stat)?;
    let mut usage =
        WorkerUsage { ticks: process.ticks + process.child_ticks, slot_waits: BTreeMap::new() };
    let mut pending = children(&worker)?;
    while let Some(id) = pending.pop().filter(|_| usage.slot_waits.len() < PROCESSES_MAX) {
        let folder = proc.join(id.to_string());
        // A process that has just exited is counted with its parent's exited children next time.
        let stat = read_lossy(&folder.join("stat"));
        usage.ticks += Process::parse(&stat).map_or(0, |it| it.ticks + it.child_ticks);
        usage.slot_waits.insert(id, wait_time(&folder));
        pending.extend(children(&folder).unwrap_or_default());
    }
    Some(usage)
}

/// The ids of a process's children, if the kernel lists them.
fn children(process: &Path) -> Option<Vec<u32>> {
    let mut ids = Vec::new();
    for thread in std::fs::read_dir(process.join("task")).ok()?.filter_map(Result::ok) {
        match std::fs::read_to_string(thread.path().join("children")) {
            Ok(text) => ids.extend(text.split_whitespace().filter_map(|id| id.parse::<u32>().ok())),
            // Skip a thread that has just exited. Otherwise, the kernel lacks `children` files.
            Err(_) if !thread.path().exists() => {}
            Err(_) => return None,
        }
    }
    Some(ids)
}

/// A process's name need not be UTF-8.
fn read_lossy(path: &Path) -> String {
    String::from_utf8_lossy(&std::fs::read(path).unwrap_or_default()).into_owned()
}

/// Returns the time that a process's threads were runnable but not running, or zero if unknown.
fn wait_time(process: &Path) -> Duration {
    let threads = std::fs::read_dir(process.join("task")).into_iter().flatten();
    let thread_wait = |thread: std::fs::DirEntry| -> Option<u64> {
        let text = std::fs::read_to_string(thread.path().join("schedstat")).ok()?;
        text.split_whitespace().nth(1)?.parse().ok()
    };
    Duration::from_nanos(threads.filter_map(Result::ok).filter_map(thread_wait).sum())
}

struct Process<'a> {
    name: &'a str,
    parent: u32,
    ticks: u64,
    /// The CPU time of the children that have exited.
    child_ticks: u64,
}

impl<'a> Process<'a> {
    /// Parses `/proc/PID/stat`, whose second field (the name) may contain any character.
    fn parse(stat: &'a str) -> Option<Self> {
        let (head, rest) = stat.rsplit_once(") ")?;
        let (_, name) = head.split_once(" (")?;
        let fields: Vec<&str> = rest.split(' ').collect();
        // Fields are numbered as in proc_pid_stat(5), so `fields[0]` is field 3.
        let number = |field: usize| fields.get(field - 3)?.parse::<u64>().ok();
        let parent = u32::try_from(number(4)?).ok()?;
        let (ticks, child_ticks) = (number(14)? + number(15)?, number(16)? + number(17)?);
        Some(Self { name, parent, ticks, child_ticks })
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::probe::linux::sysfs::write;

    fn write_process(proc: &Path, id: u32, name: &str, parent: u32) {
        let stat = format!("{id} ({name}) S {parent} 1 1 0 -1 4 0 0 0 0 {id} 1 2 3 20 0 1 0 9 9\n");
        write(&proc.join(id.to_string()), "stat", &stat);
    }

    #[test]
    fn scan_finds_programs_by_name_and_slots_by_parent() {
        let folder = tempfile::tempdir().unwrap();
        let proc = folder.path();
        write_process(proc, 10, "manyhands", 1);
        write_process(proc, 20, "manyhands", 10);
        write_process(proc, 21, "init", 20);
        write_process(proc, 22, "blender", 21);
        write_process(proc, 30, "a) b (c", 1);
        write_process(proc, 40, "gnome-system-mo", 1);
        std::fs::create_dir(proc.join("self")).unwrap();
        assert_eq!(scan(proc, 10).is_running("a) b (c"), None, "processes may be hidden");
        write_process(proc, 1, "init", 0);
        let processes = scan(proc, 10);
        assert_eq!(processes.worker_usage.ticks, 10 + 20 + 21 + 22 + 4 * (1 + 2 + 3));
        let names = ["a) b (c", "gnome-system-monitor", "blender", "manyhands"];
        let running = names.map(|name| processes.is_running(name));
        assert_eq!(running, [true, true, false, false].map(Some));
    }

    #[test]
    fn worker_usage_matches_a_full_scan() {
        let folder = tempfile::tempdir().unwrap();
        let proc = folder.path();
        write_process(proc, 10, "manyhands", 1);
        write_process(proc, 20, "slot", 10);
        write_process(proc, 30, "slot", 10);
        write_process(proc, 31, "R", 30);
        write_process(proc, 40, "other", 1);
        assert_eq!(worker_usage(proc, 10), None, "there are no `children` files");
        write(proc, "10/task/10/children", "20 30 ");
        write(proc, "10/task/11/children", "50 ");
        write(proc, "30/task/30/children", "31 ");
        write(proc, "20/task/20/schedstat", "900 7 3\n");
        write(proc, "20/task/21/schedstat", "900 2000 3\n");
        let usage = worker_usage(proc, 10).unwrap();
        assert_eq!(usage.ticks, scan(proc, 10).worker_usage.ticks);
        let slot_waits =
            [(20, 2_007), (30, 0), (31, 0), (50, 0)].map(|(id, ns)| (id, Duration::from_nanos(ns)));
        assert_eq!(usage.slot_waits, slot_waits.into());
    }

    #[test]
    fn real_stat_file_parses() {
        let stat = std::fs::read_to_string("/proc/self/stat").unwrap();
        assert!(Process::parse(&stat).is_some(), "{stat}");
    }
}
