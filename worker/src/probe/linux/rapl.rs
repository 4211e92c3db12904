//! Measures CPU power with the RAPL energy counters in `/sys/class/powercap`. Many systems allow
//! only root to read them, because they are a side channel.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::time::Instant;

use super::sysfs::{list, read_number, read_text};

/// Computes the power from the previous and the current counter values.
#[derive(Debug, Default)]
pub(super) struct PowerMeter {
    previous: Option<(Instant, Vec<Counter>)>,
}

/// The energy counter of one CPU package, in microjoules. It wraps to zero at `max`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
struct Counter {
    energy: u64,
    max: u64,
}

impl PowerMeter {
    /// Returns the average milliwatts since the previous call. `powercap` is `/sys/class/powercap`.
    pub(super) fn power(&mut self, powercap: &Path, now: Instant) -> Option<i64> {
        let counters = counters(powercap);
        if counters.is_empty() {
            return None;
        }
        let (sampled_at, previous) = self.previous.replace((now, counters.clone()))?;
        if previous.len() != counters.len() {
            return None;
        }
        let micros = now.checked_duration_since(sampled_at)?.as_micros();
        let pairs = previous.iter().zip(&counters);
        let microjoules: u64 = pairs.map(|(previous, now)| now.since(*previous)).sum();
        i64::try_from(u128::from(microjoules) * 1_000 / micros.max(1)).ok()
    }
}

impl Counter {
    fn since(self, previous: Self) -> u64 {
        let wrapped = self.max.saturating_sub(previous.energy).saturating_add(self.energy);
        self.energy.checked_sub(previous.energy).unwrap_or(wrapped)
    }
}

/// Reads one counter per package, which already includes its sub-zones. Counters are deduplicated
/// by name, because `intel-rapl:0` and `intel-rapl-mmio:0` are both `package-0`.
fn counters(powercap: &Path) -> Vec<Counter> {
    let mut zones = list(powercap, |_| true);
    zones.sort();
    let counter = |zone: &PathBuf| {
        let name = read_text(&zone.join("name"));
        if !name.starts_with("package") {
            return None;
        }
        let value =
            |file| read_number(&zone.join(file)).and_then(|value| u64::try_from(value).ok());
        let max = value("max_energy_range_uj").unwrap_or(0);
        Some((name, Counter { energy: value("energy_uj")?, max }))
    };
    let by_name: BTreeMap<String, Counter> = zones.iter().filter_map(counter).collect();
    by_name.into_values().collect()
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use super::*;
    use crate::probe::linux::sysfs::write;

    fn zone(powercap: &Path, folder: &str, name: &str, energy: u64) {
        let zone = powercap.join(folder);
        write(&zone, "name", &format!("{name}\n"));
        write(&zone, "energy_uj", &format!("{energy}\n"));
        write(&zone, "max_energy_range_uj", "1000000000\n");
    }

    #[test]
    fn power_is_summed_over_packages_between_samples() {
        let folder = tempfile::tempdir().unwrap();
        let powercap = folder.path();
        let (mut meter, start) = (PowerMeter::default(), Instant::now());
        assert_eq!(meter.power(powercap, start), None, "there is no meter");
        zone(powercap, "intel-rapl:0", "package-0", 5_000_000);
        zone(powercap, "intel-rapl:1", "package-1", 999_000_000);
        zone(powercap, "intel-rapl:0:0", "core", 1);
        zone(powercap, "intel-rapl-mmio:0", "package-0", 5_000_000);
        assert_eq!(meter.power(powercap, start), None, "there is no previous sample");
        zone(powercap, "intel-rapl-mmio:0", "package-0", 105_000_000);
        zone(powercap, "intel-rapl:0", "package-0", 105_000_000);
        zone(powercap, "intel-rapl:1", "package-1", 49_000_000);
        let later = start + Duration::from_secs(5);
        assert_eq!(meter.power(powercap, later), Some(30_000), "100 J, plus 50 J across a wrap");
        assert_eq!(meter.power(&powercap.join("gone"), later), None);
    }
}
