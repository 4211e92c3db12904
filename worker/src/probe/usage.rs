//! Measures the memory and CPU time of the worker's own processes.

use std::time::Duration;

use manyhands_core::base::time::Span;
use sysinfo::{Pid, ProcessRefreshKind, ProcessesToUpdate, System};

/// The time between measurements of memory. Only Linux reads a process without listing all.
pub(crate) const INTERVAL: Duration =
    Duration::from_millis(if cfg!(target_os = "linux") { 100 } else { 1_000 });

/// The memory of each process, or 0 if it has exited. Files that several map do not count.
#[cfg(target_os = "linux")]
pub(crate) fn memory_bytes(processes: &[u32]) -> Vec<u64> {
    let status = |id| std::fs::read_to_string(format!("/proc/{id}/status")).unwrap_or_default();
    processes.iter().map(|id| private_bytes(&status(id))).collect()
}

#[cfg(target_os = "linux")]
fn private_bytes(status: &str) -> u64 {
    let kibibytes = |line: &str| {
        let (name, value) = line.split_once(':')?;
        let is_private = matches!(name, "RssAnon" | "RssShmem" | "VmSwap");
        value.trim().strip_suffix(" kB").filter(|_| is_private)?.parse::<u64>().ok()
    };
    status.lines().filter_map(kibibytes).sum::<u64>() << 10
}

/// The resident memory of each process, or 0 if it has exited.
#[cfg(not(target_os = "linux"))]
pub(crate) fn memory_bytes(processes: &[u32]) -> Vec<u64> {
    let ids: Vec<Pid> = processes.iter().copied().map(Pid::from_u32).collect();
    let system = read(&ids, ProcessRefreshKind::nothing().with_memory());
    let bytes = |id: &Pid| Some(system.as_ref()?.process(*id)?.memory());
    ids.iter().map(|id| bytes(id).unwrap_or(0)).collect()
}

/// The CPU time of this process, without its children.
pub(crate) fn own_cpu_time() -> Span {
    let id = Pid::from_u32(std::process::id());
    let system = read(&[id], ProcessRefreshKind::nothing().with_cpu());
    Span(system.and_then(|it| Some(it.process(id)?.accumulated_cpu_time())).unwrap_or(0))
}

fn read(ids: &[Pid], kind: ProcessRefreshKind) -> Option<System> {
    let mut system = System::new().ok()?;
    system.refresh_processes_specifics(ProcessesToUpdate::Some(ids), true, kind.without_tasks());
    Some(system)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn own_process_is_measured() {
        let touched = std::hint::black_box(vec![1_u8; 32 << 20]);
        let [own, missing] = memory_bytes(&[std::process::id(), i32::MAX.cast_unsigned()])[..]
        else {
            panic!("one value for each process");
        };
        assert!(own >= touched.len() as u64, "{own}");
        assert_eq!(missing, 0);
        assert!((0..100_000).any(|_| own_cpu_time() > Span(0)));
    }
}
