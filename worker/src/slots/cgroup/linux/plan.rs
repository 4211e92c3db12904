//! Decides whether a cgroup is usable, and which settings to write. This module does no I/O.

use std::collections::BTreeSet;
use std::path::PathBuf;

use crate::internal::ThreadedCgroup;
use crate::slots::Priority;
use crate::slots::cgroup::types::{CgroupError, CgroupLimits, DelegatedCgroup};

/// The controllers to enable for the child cgroups, where available.
const CONTROLLERS: [&str; 3] = ["cpu", "memory", "io"];
/// The minimum weight, which is also the value that turns on `cpu.idle`.
const MINIMUM: &str = "1";

/// The memory of a container's init, and the kernel's memory for its processes.
const UNIT_OVERHEAD_BYTES: u64 = 64 << 20;

/// Name prefixes of the child cgroups. The worker's pid follows, since workers can share a parent.
const PREFIXES: [&str; 2] = ["manyhands-worker-", "manyhands-slots-"];

/// A snapshot of a cgroup's files.
#[derive(Clone, Debug)]
pub(super) struct CgroupState {
    pub(super) folder: PathBuf,
    /// Whether this process may move processes, create children and enable controllers.
    pub(super) is_writable: bool,
    /// The contents of `cgroup.procs`, `cgroup.type` and `cgroup.controllers`.
    pub(super) processes: String,
    pub(super) kind: Option<String>,
    pub(super) controllers: String,
}

/// Checks that the cgroup is writable, is a domain cgroup, and contains only `pid`.
pub(super) fn check_delegated(
    state: CgroupState,
    pid: u32,
) -> Result<DelegatedCgroup, CgroupError> {
    let CgroupState { folder, is_writable, processes, kind, controllers } = state;
    if !is_writable {
        return Err(CgroupError::NotDelegated(folder));
    }
    // The root cgroup has no type file.
    let kind = kind.map_or_else(|| "domain".to_owned(), |kind| kind.trim().to_owned());
    if kind != "domain" {
        return Err(ThreadedCgroup { folder, kind });
    }
    if processes.split_whitespace().ne([pid.to_string()]) {
        return Err(CgroupError::Shared(folder)); // it contains other processes
    }
    let controllers = controllers.split_whitespace().map(str::to_owned).collect();
    Ok(DelegatedCgroup { folder, controllers })
}

/// Returns the controllers that the limits need, and that are available but not yet enabled.
pub(super) fn controllers_to_enable(
    limits: CgroupLimits,
    available: &[String],
    enabled: &str,
) -> Vec<&'static str> {
    if limits.priority == Priority::Inherited {
        return Vec::new();
    }
    let is_available = |name: &&str| available.iter().any(|other| other == name);
    let is_enabled = |name: &&str| enabled.split_whitespace().any(|other| other == *name);
    CONTROLLERS.into_iter().filter(is_available).filter(|name| !is_enabled(name)).collect()
}

/// Returns the values to write to the slots' cgroup, skipping settings that `files` lacks.
pub(super) fn settings(
    limits: CgroupLimits,
    files: &BTreeSet<String>,
) -> Vec<(&'static str, String)> {
    if limits.priority == Priority::Inherited {
        return Vec::new();
    }
    // `cpu.idle` needs Linux 5.15. An idle cgroup has no weight to set.
    let cpu_file = if files.contains("cpu.idle") { "cpu.idle" } else { "cpu.weight" };
    let settings = [
        (cpu_file, MINIMUM.to_owned()),
        ("io.weight", MINIMUM.to_owned()),
        ("io.bfq.weight", MINIMUM.to_owned()),
        // `memory.max` would kill slots that can be throttled instead. `memory.oom.group` stays
        // off, so that an OOM kill of one slot spares the others.
        ("memory.high", limits.memory_bytes.to_string()),
    ];
    settings.into_iter().filter(|(file, _)| files.contains(*file)).collect()
}

/// Returns the controllers for native units that are available but not yet enabled.
pub(super) fn unit_controllers(available: &str, enabled: &str) -> Vec<&'static str> {
    let has = |list: &str, name: &str| list.split_whitespace().any(|other| other == name);
    ["memory", "pids"].into_iter().filter(|it| has(available, it) && !has(enabled, it)).collect()
}

/// Returns the values to write to a native unit's cgroup, skipping settings that `files` lacks.
pub(super) fn unit_settings(
    limits: CgroupLimits,
    tasks_max: u64,
    files: &BTreeSet<String>,
) -> Vec<(&'static str, String)> {
    let hard = [
        ("memory.max", limits.memory_bytes.saturating_add(UNIT_OVERHEAD_BYTES).to_string()),
        // Otherwise a script might go on without the process that was killed.
        ("memory.oom.group", "1".to_owned()),
        ("pids.max", tasks_max.to_string()),
    ];
    let weights = settings(limits, files).into_iter().filter(|(file, _)| *file != "memory.high");
    weights.chain(hard).filter(|(file, _)| files.contains(*file)).collect()
}

/// The start of the names of native units' cgroups, which are siblings of the slots' cgroup.
pub(super) fn unit_prefix(slots: &str) -> String {
    format!("{slots}-unit-")
}

/// Returns the names of the worker's cgroup and of its slots' cgroup.
pub(super) fn names(pid: u32) -> [String; 2] {
    PREFIXES.map(|prefix| format!("{prefix}{pid}"))
}

/// Parses the worker's pid from a cgroup name, if a worker created that cgroup.
pub(super) fn worker_pid(name: &str) -> Option<u32> {
    PREFIXES.into_iter().find_map(|prefix| name.strip_prefix(prefix)?.parse().ok())
}

#[cfg(test)]
mod tests {
    use super::*;

    fn state_with(processes: &str) -> CgroupState {
        CgroupState {
            folder: "/groups/own".into(),
            is_writable: true,
            processes: processes.to_owned(),
            kind: Some("domain\n".to_owned()),
            controllers: "cpuset cpu io memory pids\n".to_owned(),
        }
    }

    fn limits(priority: Priority) -> CgroupLimits {
        CgroupLimits { priority, memory_bytes: 5 << 30 }
    }

    fn files(names: &[&str]) -> BTreeSet<String> {
        names.iter().map(|name| (*name).to_owned()).collect()
    }

    #[test]
    fn cgroup_with_only_this_process_is_usable() {
        let cgroup = check_delegated(state_with("4711\n"), 4711).unwrap();
        assert_eq!(cgroup.folder, PathBuf::from("/groups/own"));
        assert_eq!(cgroup.controllers, ["cpuset", "cpu", "io", "memory", "pids"]);
        let root = CgroupState { kind: None, ..state_with("4711\n") };
        assert!(check_delegated(root, 4711).is_ok(), "a container's root cgroup has no type");
    }

    #[test]
    fn shared_read_only_or_threaded_cgroup_is_rejected() {
        let folder = || PathBuf::from("/groups/own");
        // A process outside this pid namespace is listed as 0.
        for processes in ["12\n4711\n", "4711\n4712\n", "0\n4711\n", "47\n", ""] {
            let result = check_delegated(state_with(processes), 4711);
            assert_eq!(result, Err(CgroupError::Shared(folder())), "{processes}");
        }
        let read_only = CgroupState { is_writable: false, ..state_with("4711\n") };
        assert_eq!(check_delegated(read_only, 4711), Err(CgroupError::NotDelegated(folder())));
        let threaded =
            CgroupState { kind: Some("domain threaded\n".to_owned()), ..state_with("4711\n") };
        let kind = "domain threaded".to_owned();
        let error = ThreadedCgroup { folder: folder(), kind };
        assert_eq!(check_delegated(threaded, 4711), Err(error));
    }

    #[test]
    fn only_available_controllers_are_enabled_once() {
        let available = ["cpuset", "cpu", "io", "pids"].map(str::to_owned);
        let lowest = limits(Priority::Lowest);
        assert_eq!(controllers_to_enable(lowest, &available, ""), ["cpu", "io"]);
        assert_eq!(controllers_to_enable(lowest, &available, "cpuset cpu\n"), ["io"]);
        assert_eq!(controllers_to_enable(lowest, &[], ""), Vec::<&str>::new());
        assert!(controllers_to_enable(limits(Priority::Inherited), &available, "").is_empty());
    }

    #[test]
    fn lowest_priority_sets_idle_cpu_and_minimum_weights() {
        let all = ["cpu.idle", "cpu.weight", "io.weight", "memory.high", "memory.max"];
        let actual = settings(limits(Priority::Lowest), &files(&all));
        let memory = (5_u64 << 30).to_string();
        let expected = [("cpu.idle", "1"), ("io.weight", "1"), ("memory.high", &memory)];
        assert_eq!(actual, expected.map(|(file, text)| (file, text.to_owned())));
        assert_eq!(settings(limits(Priority::Inherited), &files(&all)), []);
    }

    #[test]
    fn native_unit_has_hard_limits_at_any_priority() {
        let all = files(&["cpu.idle", "memory.high", "memory.max", "memory.oom.group", "pids.max"]);
        let memory = ((5_u64 << 30) + UNIT_OVERHEAD_BYTES).to_string();
        let expected = [
            ("cpu.idle", "1"),
            ("memory.max", &memory),
            ("memory.oom.group", "1"),
            ("pids.max", "9"),
        ];
        let expected = expected.map(|(file, text)| (file, text.to_owned()));
        assert_eq!(unit_settings(limits(Priority::Lowest), 9, &all), expected);
        assert_eq!(unit_settings(limits(Priority::Inherited), 9, &all), expected[1..]);
        assert_eq!(unit_controllers("cpu memory pids\n", "memory\n"), ["pids"]);
    }

    #[test]
    fn older_kernel_falls_back_to_weights() {
        let old = files(&["cpu.weight", "io.bfq.weight", "cgroup.procs"]);
        let actual = settings(limits(Priority::Lowest), &old);
        let expected = [("cpu.weight", "1"), ("io.bfq.weight", "1")];
        assert_eq!(actual, expected.map(|(file, text)| (file, text.to_owned())));
        assert_eq!(settings(limits(Priority::Lowest), &files(&["cgroup.procs"])), []);
    }

    #[test]
    fn cgroup_names_contain_the_worker_pid() {
        let [worker, slots] = names(4711);
        assert_ne!(worker, slots);
        assert_eq!([&worker, &slots].map(|name| worker_pid(name)), [Some(4711); 2]);
        for other in ["manyhands-slots-", "manyhands-slots-x", "slots-4711", "init.scope", ""] {
            assert_eq!(worker_pid(other), None, "{other}");
        }
    }
}
