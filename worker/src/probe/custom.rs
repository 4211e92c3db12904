//! Reads the owner's custom sensors. Each is a file that contains one number.

use std::collections::BTreeMap;
use std::fs::File;
use std::io::Read as _;
use std::path::PathBuf;
use std::sync::Arc;

use manyhands_core::worker::governor::reading::{Gauge, Name, Readings};

use super::fake::parse_thousandths;

/// Content beyond this size is ignored.
const BYTES_MAX: u64 = 64;

/// Reads all custom sensors. A sensor is unknown if its file is unreadable or invalid.
pub(super) fn read(sensors: &BTreeMap<Name, PathBuf>) -> Readings {
    let mut readings = Readings::default();
    for (name, path) in sensors {
        let mut text = String::new();
        let result =
            File::open(path).and_then(|file| file.take(BYTES_MAX).read_to_string(&mut text));
        if let Some(value) = result.ok().and_then(|_length| parse_thousandths(text.trim())) {
            readings.set_gauge(Gauge::Sensor(Arc::clone(name)), value);
        }
    }
    readings
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_files_with_a_number_yield_readings() {
        let folder = tempfile::tempdir().unwrap();
        let [price, broken] = ["price", "broken"].map(|name| folder.path().join(name));
        std::fs::write(&price, "0.31\n").unwrap();
        std::fs::write(&broken, "expensive\n").unwrap();
        let missing = folder.path().join("none");
        let names = [("price", price), ("broken", broken), ("none", missing)];
        let readings = read(&names.map(|(name, path)| (name.into(), path)).into());
        let mut expected = Readings::default();
        expected.set_gauge(Gauge::Sensor("price".into()), 310);
        assert_eq!(readings, expected);
    }
}
