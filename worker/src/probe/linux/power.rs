//! Reads whether the machine runs on battery, and the battery's charge.

use std::path::Path;

use manyhands_core::worker::governor::reading::{Fact, Gauge, Readings};

use super::sysfs::{read_number, read_text};

/// Reads `/sys/class/power_supply`. If it lists no battery, the machine is not on battery.
pub(super) fn read(folder: &Path, readings: &mut Readings) {
    let Ok(entries) = std::fs::read_dir(folder) else { return };
    let (mut charges, mut is_discharging, mut is_plugged) = (Vec::new(), false, false);
    for supply in entries.filter_map(|entry| Some(entry.ok()?.path())) {
        let attribute = |name| read_text(&supply.join(name));
        // Mice and pens have batteries too.
        if attribute("scope") == "Device" {
            continue;
        }
        match attribute("type").as_str() {
            "Battery" => {
                is_discharging |= attribute("status") == "Discharging";
                charges.extend(read_number(&supply.join("capacity")));
            }
            // A USB supply may deliver too little power, so there the battery status decides.
            "Mains" => is_plugged |= attribute("online") == "1",
            _ => {}
        }
    }
    // Mains power takes precedence, because a full or charge-limited battery may discharge slightly
    // while plugged in.
    readings.set_fact(Fact::OnBattery, is_discharging && !is_plugged);
    if let Some(lowest) = charges.into_iter().min() {
        readings.set_gauge(Gauge::Battery, lowest.saturating_mul(1_000));
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::probe::linux::sysfs::write;

    fn write_supply(folder: &Path, name: &str, files: &[(&str, &str)]) {
        for (file, text) in files {
            write(&folder.join(name), file, &format!("{text}\n"));
        }
    }

    fn battery_state(folder: &Path) -> (Option<bool>, Option<i64>) {
        let mut readings = Readings::default();
        read(folder, &mut readings);
        (readings.fact(&Fact::OnBattery), readings.gauge(&Gauge::Battery))
    }

    #[test]
    fn mains_power_overrides_a_discharging_battery() {
        let folder = tempfile::tempdir().unwrap();
        let folder = folder.path();
        assert_eq!(battery_state(&folder.join("none")), (None, None));
        assert_eq!(battery_state(folder), (Some(false), None), "a desktop");
        let battery = [("type", "Battery"), ("status", "Discharging"), ("capacity", "71")];
        write_supply(folder, "BAT0", &battery);
        assert_eq!(battery_state(folder), (Some(true), Some(71_000)));
        write_supply(folder, "AC", &[("type", "Mains"), ("online", "1")]);
        assert_eq!(battery_state(folder), (Some(false), Some(71_000)));
        write_supply(folder, "AC", &[("type", "Mains"), ("online", "0")]);
        assert_eq!(battery_state(folder), (Some(true), Some(71_000)));
    }

    #[test]
    fn weak_usb_charger_does_not_count_as_mains() {
        let folder = tempfile::tempdir().unwrap();
        let folder = folder.path();
        write_supply(folder, "ucsi-source-psy-1", &[("type", "USB"), ("online", "1")]);
        write_supply(folder, "BAT0", &[("type", "Battery"), ("status", "Discharging")]);
        assert_eq!(battery_state(folder), (Some(true), None));
        write_supply(folder, "BAT0", &[("type", "Battery"), ("status", "Charging")]);
        assert_eq!(battery_state(folder), (Some(false), None));
    }

    #[test]
    fn peripheral_batteries_are_ignored() {
        let folder = tempfile::tempdir().unwrap();
        let mouse = [("type", "Battery"), ("scope", "Device"), ("status", "Discharging")];
        write_supply(folder.path(), "mouse", &mouse);
        assert_eq!(battery_state(folder.path()), (Some(false), None));
    }
}
