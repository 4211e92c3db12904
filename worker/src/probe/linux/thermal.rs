//! Reads temperatures and fan speeds from `/sys/class`, ignoring unreliable sensors.

use std::path::{Path, PathBuf};

use super::sysfs::{list, read_number, read_text};

/// Chips with reliable readings. Mainboard chips also report unconnected inputs, often as 127 °C.
const CHIPS: &[&str] = &[
    "amdgpu",
    "applesmc",
    "coretemp",
    "cpu_thermal",
    "k10temp",
    "nouveau",
    "nvme",
    "radeon",
    "soc_thermal",
    "thinkpad",
    "zenpower",
];

/// The CPU's zones in `/sys/class/thermal`, used if no listed chip has a reading.
const ZONES: &[&str] = &["x86_pkg_temp", "cpu", "soc"];

/// The plausible temperatures, in thousandths of a degree.
const PLAUSIBLE: std::ops::RangeInclusive<i64> = 1..=130_000;

/// Returns the highest temperature, in thousandths of a degree Celsius. `class` is `/sys/class`.
pub(super) fn temperature(class: &Path) -> Option<i64> {
    let chips = list(&class.join("hwmon"), |_| true).into_iter();
    let chips = chips.filter(|chip| CHIPS.contains(&read_text(&chip.join("name")).as_str()));
    let chip_values = chips.flat_map(|chip| {
        // AMD's "Tctl" controls fans, and reads up to 27 °C too high on CPUs that also have "Tdie".
        let has_tdie = inputs(&chip, "temp").any(|input| label(&input) == "Tdie");
        inputs(&chip, "temp")
            .filter(move |input| !has_tdie || label(input) != "Tctl")
            .filter_map(|input| read_number(&input))
    });
    let hottest = chip_values.filter(|value| PLAUSIBLE.contains(value)).max();
    hottest.or_else(|| {
        let zones = list(&class.join("thermal"), |_| true).into_iter().filter(|zone| {
            let kind = read_text(&zone.join("type"));
            ZONES.iter().any(|prefix| kind.starts_with(prefix))
        });
        let values = zones.filter_map(|zone| read_number(&zone.join("temp")));
        values.filter(|value| PLAUSIBLE.contains(value)).max()
    })
}

/// Returns the highest fan speed, in thousandths of an RPM.
pub(super) fn fan_speed(hwmon: &Path) -> Option<i64> {
    let fans = list(hwmon, |_| true).into_iter().flat_map(|chip| inputs(&chip, "fan"));
    fans.filter_map(|input| read_number(&input)).max().map(|rpm| rpm.saturating_mul(1_000))
}

/// Lists a chip's input files of one kind, such as `temp1_input`.
fn inputs(chip: &Path, kind: &str) -> impl Iterator<Item = PathBuf> + use<> {
    list(chip, |name| name.starts_with(kind) && name.ends_with("_input")).into_iter()
}

/// Returns an input's label, or an empty string if it has none.
fn label(input: &Path) -> String {
    read_text(Path::new(&input.to_str().unwrap_or_default().replace("_input", "_label")))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::probe::linux::sysfs::write;

    #[test]
    fn hottest_reliable_sensor_is_reported() {
        let folder = tempfile::tempdir().unwrap();
        let class = folder.path();
        assert_eq!(temperature(class), None);
        write(class, "thermal/thermal_zone0/type", "x86_pkg_temp\n");
        write(class, "thermal/thermal_zone0/temp", "41000\n");
        assert_eq!(temperature(class), Some(41_000));
        write(class, "hwmon/hwmon0/name", "coretemp\n");
        write(class, "hwmon/hwmon0/temp1_input", "52000\n");
        write(class, "hwmon/hwmon0/temp2_input", "56000\n");
        write(class, "hwmon/hwmon0/temp2_crit", "100000\n");
        write(class, "hwmon/hwmon1/name", "nct6775\n");
        write(class, "hwmon/hwmon1/temp7_input", "127000\n");
        write(class, "hwmon/hwmon1/fan2_input", "1200\n");
        assert_eq!(temperature(class), Some(56_000));
        assert_eq!(fan_speed(&class.join("hwmon")), Some(1_200_000));
        write(class, "hwmon/hwmon2/name", "k10temp\n");
        write(class, "hwmon/hwmon2/temp1_label", "Tctl\n");
        write(class, "hwmon/hwmon2/temp1_input", "70000\n");
        assert_eq!(temperature(class), Some(70_000));
        write(class, "hwmon/hwmon2/temp2_label", "Tdie\n");
        write(class, "hwmon/hwmon2/temp2_input", "50000\n");
        assert_eq!(temperature(class), Some(56_000));
        write(class, "hwmon/hwmon0/temp3_input", "-128000\n");
        write(class, "hwmon/hwmon0/temp4_input", "255000\n");
        assert_eq!(temperature(class), Some(56_000));
    }
}
