//! Reads the owner's custom sensors. Each is a file that contains one number.

use std::collections::BTreeMap;
use std::fs::File;
use std::io::{self, Read as _};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use manyhands_core::base::text::decode;
use manyhands_core::base::time::Span;
use manyhands_core::internal::{expand_home, parse_sensor_text};
use manyhands_core::worker::governor::reading::{Gauge, Name, Readings};
use manyhands_os::advice;

const BYTES_MAX: u64 = 4 << 10;

/// A file that is older is reported as stale. Its value still applies.
const AGE_MAX: Duration = Duration::from_hours(2);

/// Reads all custom sensors, and describes each that is unreadable or stale.
pub(super) fn read(sensors: &BTreeMap<Name, PathBuf>) -> (Readings, Vec<String>) {
    let (mut readings, mut problems) = (Readings::default(), Vec::new());
    for (name, path) in sensors {
        let path = expand_home(path.clone(), std::env::home_dir());
        let file = path.display();
        match read_value(&path) {
            Ok(value) => {
                readings.set_gauge(Gauge::Sensor(Arc::clone(name)), value);
                problems.extend(stale_for(&path).map(|age| {
                    format!("sensor `{name}` is stale: {file} was last written {age} ago")
                }));
            }
            Err(cause) => {
                problems.push(format!("cannot read sensor `{name}` from {file}: {cause}"))
            }
        }
    }
    (readings, problems)
}

fn read_value(path: &Path) -> Result<i64, String> {
    let mut bytes = Vec::new();
    let mut read = || {
        // Opening a pipe would block.
        if !path.metadata()?.is_file() {
            return Err(io::Error::other("it is not a file"));
        }
        match File::open(path)?.take(BYTES_MAX + 1).read_to_end(&mut bytes)? as u64 {
            ..=BYTES_MAX => Ok(()),
            _ => Err(io::Error::other("it is too long for one number")),
        }
    };
    read().map_err(|error| advice::file(&error))?;
    // The unit may be in a legacy encoding.
    let text = decode(bytes.clone()).unwrap_or_else(|_| String::from_utf8_lossy(&bytes).into());
    // So may the whole file be in UTF-16 without a byte order mark.
    parse_sensor_text(&text.replace('\0', "")).map_err(|error| error.to_string())
}

/// The kernel's files are always current, whatever their times say.
fn stale_for(path: &Path) -> Option<Span> {
    let path = path.canonicalize().ok()?;
    let age = path.metadata().ok()?.modified().ok()?.elapsed().ok()?;
    let is_virtual = path.starts_with("/sys") || path.starts_with("/proc");
    (age > AGE_MAX && !is_virtual).then(|| Span(age.as_secs() / 3_600 * 3_600_000))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn read_one(path: &Path) -> (Option<i64>, String) {
        let (readings, problems) = read(&[("price".into(), path.to_owned())].into());
        (readings.gauge(&Gauge::Sensor("price".into())), problems.concat())
    }

    #[test]
    fn any_usual_encoding_is_read() {
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("price");
        let utf16: Vec<u8> =
            "\u{feff}0,31 €\r\n".encode_utf16().flat_map(u16::to_le_bytes).collect();
        for content in [&b"0.31\n"[..], b"\xef\xbb\xbf0,31", b"0,31 \x80", &utf16, &utf16[2..10]] {
            std::fs::write(&path, content).unwrap();
            assert_eq!(read_one(&path), (Some(310), String::new()), "{content:?}");
        }
    }

    #[test]
    fn unreadable_or_stale_file_is_reported() {
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("price");
        for path in [&path, folder.path()] {
            let (value, problem) = read_one(path);
            assert!(
                value.is_none() && problem.starts_with("cannot read sensor `price`"),
                "{problem}"
            );
        }
        std::fs::write(&path, "expensive\n").unwrap();
        assert!(read_one(&path).1.ends_with("such as 0.41 or 0,41 EUR"));
        std::fs::write(&path, "0.31").unwrap();
        let file = File::options().write(true).open(&path).unwrap();
        file.set_modified(path.metadata().unwrap().modified().unwrap() - Duration::from_hours(5))
            .unwrap();
        let (value, problem) = read_one(&path);
        assert!(value == Some(310) && problem.ends_with("last written 5 h ago"), "{problem}");
    }
}
