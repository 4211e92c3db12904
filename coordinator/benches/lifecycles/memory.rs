//! Measures the memory, disk space and restart time that a million unstarted units cost.

use std::time::{Duration, Instant};

use manyhands_proto::v1::coordinator_message::Message as In;

use crate::grid::Grid;
use crate::load::Stream;

pub(crate) struct WaitingCost {
    pub(crate) memory_bytes: u64,
    pub(crate) disk_bytes: u64,
    /// The time from the coordinator's start until a host receives a lease.
    pub(crate) restart: Duration,
}

/// Submits `units` units, measures the memory, and restarts the coordinator.
pub(crate) async fn waiting(units: u32) -> WaitingCost {
    let grid = Grid::start(tempfile::tempdir().unwrap()).await;
    // A warm-up job triggers all one-time allocations.
    grid.submit(1).await;
    let before = resident_bytes();
    grid.submit(units).await;
    let memory_bytes = resident_bytes().saturating_sub(before);
    let dir = grid.stop().await;
    let disk_bytes = std::fs::metadata(dir.path().join("coordinator.db")).unwrap().len();

    let started_at = Instant::now();
    let grid = Grid::start(dir).await;
    let mut stream = Stream::attach(0, grid.channel().await).await;
    stream.round(1, Vec::new()).await;
    assert!(matches!(stream.next().await, Some(In::Leases(_))));
    let restart = started_at.elapsed();
    drop(stream);
    grid.stop().await;
    WaitingCost { memory_bytes, disk_bytes, restart }
}

/// The resident memory of this process on Linux, or 0 elsewhere.
pub(crate) fn resident_bytes() -> u64 {
    let status = std::fs::read_to_string("/proc/self/status").unwrap_or_default();
    let line = status.lines().find_map(|line| line.strip_prefix("VmRSS:"));
    let kib = line.and_then(|line| line.split_whitespace().next()).and_then(|n| n.parse().ok());
    kib.unwrap_or(0) * 1_024_u64
}
