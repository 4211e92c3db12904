//! Reads pressure stall information (PSI): how long tasks waited for the CPU, memory or I/O.

use std::path::Path;
use std::time::Duration;

use crate::probe::fake::parse_thousandths;

/// Returns the share of the last 10 s in which any task waited, in thousandths of a percent.
pub(super) fn average(folder: &Path, resource: &str) -> Option<i64> {
    let text = std::fs::read_to_string(folder.join(resource)).ok()?;
    let some = text.lines().find_map(|line| line.strip_prefix("some avg10="))?;
    parse_thousandths(some.split(' ').next()?)
}

/// Returns the total time since boot in which any task waited for `resource`.
pub(super) fn total_stall(folder: &Path, resource: &str) -> Option<Duration> {
    let text = std::fs::read_to_string(folder.join(resource)).ok()?;
    let some = text.lines().find(|line| line.starts_with("some "))?;
    let (_, total) = some.split_once(" total=")?;
    total.trim().parse().ok().map(Duration::from_micros)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn average_and_total_are_read_from_the_some_line() {
        let folder = tempfile::tempdir().unwrap();
        let text = "some avg10=12.34 avg60=5.00 avg300=1.00 total=9\nfull avg10=1.00 avg60=0.00\n";
        std::fs::write(folder.path().join("memory"), text).unwrap();
        assert_eq!(average(folder.path(), "memory"), Some(12_340));
        assert_eq!(average(folder.path(), "cpu"), None);
        assert_eq!(total_stall(folder.path(), "memory"), Some(Duration::from_micros(9)));
        assert_eq!(total_stall(folder.path(), "cpu"), None);
    }
}
