//! Estimates other programs' demand for CPU: the machine's busy time minus the worker's, plus one
//! core if another program had to wait.
//!
//! The extra core is needed because Linux treats a core with only idle-class tasks as free when a
//! process starts or wakes, but is then slow to rebalance. Two compilers may share one core while a
//! slot has the other to itself. Once the slots pause, the real demand becomes visible.

use std::collections::BTreeMap;
use std::path::Path;
use std::time::{Duration, Instant};

/// Measures other programs' CPU use between two samples.
#[derive(Debug, Default)]
pub(super) struct CpuLoad {
    /// The machine's ticks and the worker's ticks.
    previous: Option<(Ticks, u64)>,
}

/// Clock ticks from `/proc/stat`, summed over all cores.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
struct Ticks {
    total: u64,
    busy: u64,
    cores: u64,
}

impl CpuLoad {
    /// Returns the cores that other programs used since the previous sample, in thousandths.
    /// `worker_ticks` is the total CPU time of the worker and its slots.
    pub(super) fn other_load(&mut self, stat: &Path, worker_ticks: u64) -> Option<i64> {
        let now = Ticks::parse(&std::fs::read_to_string(stat).ok()?)?;
        let (before, worker_before) = self.previous.replace((now, worker_ticks))?;
        let total = now.total.checked_sub(before.total).filter(|total| *total > 0)?;
        let busy = now.busy.saturating_sub(before.busy);
        let others = busy.saturating_sub(worker_ticks.saturating_sub(worker_before));
        i64::try_from(u128::from(others) * 1_000 * u128::from(now.cores) / u128::from(total)).ok()
    }
}

/// The share of time, in thousandths, that programs normally spend waiting for each other.
const STALL_THRESHOLD: i64 = 100;

/// The demand that is added above that threshold, in thousandths of a core.
const EXTRA_CORE: i64 = 1_000;

/// Measures how long other programs wait for a core between two samples.
#[derive(Debug, Default)]
pub(super) struct CpuStalls {
    /// The time of the previous sample, the total wait, and each slot's wait.
    previous: Option<(Instant, Duration, BTreeMap<u32, Duration>)>,
}

impl CpuStalls {
    /// Returns other programs' unmet demand, in thousandths of a core. All times are cumulative,
    /// and `total` includes the waits of the slots, which `slots` lists by pid.
    pub(super) fn unmet_demand(
        &mut self,
        now: Instant,
        total: Duration,
        slots: BTreeMap<u32, Duration>,
    ) -> i64 {
        let others = self.other_stall_share(now, total, &slots);
        self.previous = Some((now, total, slots));
        if others > STALL_THRESHOLD { EXTRA_CORE } else { 0 }
    }

    /// Returns the share of time, in thousandths, that other programs waited since the last sample.
    /// Slots often wait simultaneously, so their longest wait is subtracted instead of the sum. At
    /// worst, this yields one core too many.
    fn other_stall_share(
        &self,
        now: Instant,
        total: Duration,
        slots: &BTreeMap<u32, Duration>,
    ) -> i64 {
        let Some((sampled_at, total_before, slots_before)) = &self.previous else { return 0 };
        // A slot without a previous sample started after that sample.
        let before = |pid| slots_before.get(pid).copied().unwrap_or_default();
        let slots = slots.iter().map(|(pid, wait)| wait.saturating_sub(before(pid)));
        let total = total.saturating_sub(*total_before);
        let others = total.saturating_sub(slots.max().unwrap_or_default());
        let elapsed = now.saturating_duration_since(*sampled_at).as_micros().max(1);
        i64::try_from(others.as_micros().min(elapsed) * 1_000 / elapsed).unwrap_or(0)
    }
}

impl Ticks {
    fn parse(stat: &str) -> Option<Self> {
        let fields = stat.lines().next()?.strip_prefix("cpu ")?.split_whitespace();
        // Stop after `steal`, because guest time is already included in `user`.
        let fields: Vec<u64> = fields.take(8).map(str::parse).collect::<Result<_, _>>().ok()?;
        let [user, nice, system, idle, iowait, irq, softirq, steal] = fields[..] else {
            return None;
        };
        let busy = user + nice + system + irq + softirq;
        let is_core = |line: &&str| line.starts_with("cpu") && !line.starts_with("cpu ");
        let cores = stat.lines().filter(is_core).count();
        let cores = u64::try_from(cores).ok().filter(|cores| *cores > 0)?;
        Some(Self { total: busy + idle + iowait + steal, busy, cores })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Returns the unmet demand for the given total wait and two slots' waits, in a 200 ms sample.
    fn demand(total: u64, slots: [u64; 2]) -> i64 {
        let (mut stalls, start) = (CpuStalls::default(), Instant::now());
        let slot_waits = |ms: [u64; 2]| {
            [(20, 5_000 + ms[0]), (21, 6_000 + ms[1])]
                .map(|(id, ms)| (id, Duration::from_millis(ms)))
        };
        let baseline = Duration::from_secs(9);
        let first = stalls.unmet_demand(start, baseline, slot_waits([0, 0]).into());
        assert_eq!(first, 0, "there is no previous sample");
        let now = start + Duration::from_millis(200);
        stalls.unmet_demand(now, baseline + Duration::from_millis(total), slot_waits(slots).into())
    }

    #[test]
    fn waits_of_other_programs_add_one_core() {
        assert_eq!(demand(100, [0, 0]), 1_000);
        assert_eq!(demand(20, [0, 0]), 0, "short waits are normal");
        assert_eq!(demand(100, [95, 100]), 0, "only the slots waited");
        assert_eq!(demand(170, [100, 100]), 1_000, "other programs waited too");
    }

    #[test]
    fn new_slots_and_counter_resets_are_handled() {
        let (mut stalls, start) = (CpuStalls::default(), Instant::now());
        let after = |ms| start + Duration::from_millis(ms);
        stalls.unmet_demand(start, Duration::from_secs(9), BTreeMap::new());
        let new = BTreeMap::from([(30, Duration::from_millis(90))]);
        assert_eq!(stalls.unmet_demand(after(200), Duration::from_millis(9_100), new), 0);
        let demand = stalls.unmet_demand(after(400), Duration::from_millis(9_200), BTreeMap::new());
        assert_eq!(demand, 1_000);
        assert_eq!(stalls.unmet_demand(after(600), Duration::from_secs(1), BTreeMap::new()), 0);
    }

    #[test]
    fn worker_time_is_excluded_from_the_load() {
        let folder = tempfile::tempdir().unwrap();
        let stat = folder.path().join("stat");
        let write = |user: u64, idle: u64| {
            let text = format!("cpu  {user} 0 0 {idle} 0 0 0 0 0 0\ncpu0 1 2\ncpu1 3 4\nintr 5\n");
            std::fs::write(&stat, text).unwrap();
        };
        let mut load = CpuLoad::default();
        write(1_000, 5_000);
        assert_eq!(load.other_load(&stat, 70), None, "there is no previous sample");
        write(1_600, 5_400);
        assert_eq!(load.other_load(&stat, 170), Some(1_000), "500 of 1000 ticks on two cores");
        write(1_700, 5_400);
        assert_eq!(load.other_load(&stat, 370), Some(0), "the load is never negative");
        assert_eq!(load.other_load(&stat, 370), None, "no time has passed");
    }
}
