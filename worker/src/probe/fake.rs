//! Reads fake sensor values from a file, for tests and for trying out rules. Each line sets one
//! sensor, and all other sensors are unknown.
//!
//! ```text
//! idle = 600 s
//! temperature = 81
//! on battery = no
//! program "blender" runs = yes
//! sensor "price" = 0.3
//! ```

use std::path::{Path, PathBuf};
use std::sync::Arc;

use manyhands_core::worker::governor::reading::{Fact, Gauge, Readings};

use super::context::{Context, FAST, SensorThread};

/// Content beyond this size is ignored.
const BYTES_MAX: usize = 64 << 10;

/// Starts a thread that polls the file and signals its changes.
pub(super) fn start(context: &Arc<Context>, path: PathBuf) -> Vec<SensorThread> {
    let thread = context.spawn("probe-faked", move |context, wakeups| {
        let mut previous = read(&path);
        while context.wait(wakeups, FAST) {
            let current = read(&path);
            if current != previous {
                previous = current;
                context.sensors.notify();
            }
        }
    });
    thread.into_iter().collect()
}

/// Parses the file, skipping invalid lines. A missing file has no readings.
pub(super) fn read(path: &Path) -> Readings {
    let text = std::fs::read_to_string(path).unwrap_or_default();
    let mut readings = Readings::default();
    for line in text.get(..BYTES_MAX.min(text.len())).unwrap_or_default().lines() {
        let Some((name, value)) = line.split_once('=') else { continue };
        parse_line(&mut readings, name.trim(), value.trim());
    }
    readings
}

fn parse_line(readings: &mut Readings, name: &str, value: &str) {
    let is_true = match value {
        "yes" => true,
        "no" => false,
        number => {
            let number = number.split_once(' ').map_or(number, |(number, _unit)| number);
            if let (Some(gauge), Some(value)) = (gauge(name), parse_thousandths(number)) {
                readings.set_gauge(gauge, value);
            }
            return;
        }
    };
    if let Some(fact) = fact(name) {
        readings.set_fact(fact, is_true);
    }
}

fn gauge(name: &str) -> Option<Gauge> {
    let sensor = name.strip_prefix("sensor \"").and_then(|rest| rest.strip_suffix('"'));
    let builtin = || Gauge::ALL.into_iter().find(|gauge| gauge.to_string() == name);
    sensor.map(|sensor| Gauge::Sensor(sensor.into())).or_else(builtin)
}

fn fact(name: &str) -> Option<Fact> {
    let program = name.strip_prefix("program \"").and_then(|rest| rest.strip_suffix("\" runs"));
    let builtin = || Fact::ALL.into_iter().find(|fact| fact.to_string() == name);
    program.map(|program| Fact::Program(program.into())).or_else(builtin)
}

/// Parses a decimal number into thousandths, truncating further digits.
pub(super) fn parse_thousandths(text: &str) -> Option<i64> {
    let (integer, fraction) = text.split_once('.').unwrap_or((text, ""));
    let digits = integer.strip_prefix('-').unwrap_or(integer);
    let is_number = !digits.is_empty()
        && digits.len() <= 12
        && digits.bytes().chain(fraction.bytes()).all(|byte| byte.is_ascii_digit());
    if !is_number {
        return None;
    }
    let scaled = format!("{integer}{:0<3}", fraction.get(..3.min(fraction.len()))?);
    scaled.parse().ok()
}

#[cfg(test)]
mod tests {
    use manyhands_core::base::time::Span;

    use super::*;

    #[test]
    fn valid_lines_become_readings() {
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("sensors");
        assert_eq!(read(&path), Readings::default());
        let text = "idle = 600 s\ntemperature = 81.25\n\non battery = no\nnonsense\nfan = fast\n\
                    program \"blender\" runs = yes\nsensor \"price\" = -0.3\nunknown = yes\n";
        std::fs::write(&path, text).unwrap();
        let mut expected = Readings::default();
        expected.untouched_for(Span::minutes(10));
        expected.set_gauge(Gauge::Temperature, 81_250);
        expected.set_fact(Fact::OnBattery, false);
        expected.set_fact(Fact::Program("blender".into()), true);
        expected.set_gauge(Gauge::Sensor("price".into()), -300);
        assert_eq!(read(&path), expected);
    }

    #[test]
    fn numbers_are_parsed_to_thousandths() {
        for (text, expected) in [
            ("0", Some(0)),
            ("1.5", Some(1_500)),
            ("-0.0019", Some(-1)),
            ("", None),
            (".5", None),
            ("1e3", None),
            ("9999999999999", None),
            ("1.é", None),
        ] {
            assert_eq!(parse_thousandths(text), expected, "{text}");
        }
    }
}
