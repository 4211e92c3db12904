//! Assigns each start of a coordinator a sequence number for the records that it signs. Workers
//! ignore lower numbers, so it must increase even if the clock was ahead at an earlier start.

use std::io::Write as _;
use std::path::Path;
use std::{fs, io};

use manyhands_core::base::time::Timestamp;

/// Each start reserves this many numbers: one for each day that it may run.
const DAYS_MAX: u64 = 36_500;

/// Returns this start's number and stores it at `path`. The number is the start time, unless an
/// earlier start may have used that number.
pub(crate) fn number(path: &Path, started_at: Timestamp) -> io::Result<u64> {
    let last: Option<u64> = match fs::read(path) {
        Ok(text) => String::from_utf8_lossy(&text).trim().parse().ok(),
        Err(error) if error.kind() == io::ErrorKind::NotFound => None,
        Err(error) => return Err(error),
    };
    let next = last.map_or(0, |last| last.saturating_add(DAYS_MAX));
    let number = started_at.0.max(next);
    let folder = path.parent().unwrap_or_else(|| Path::new("."));
    let mut file = tempfile::NamedTempFile::new_in(folder)?;
    writeln!(file, "{number}")?;
    manyhands_os::disk::persist(file.into_temp_path(), path).map(|()| number)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn number_increases_even_if_the_clock_goes_back() {
        let dir = tempfile::tempdir().unwrap();
        let path = dir.path().join("starts");
        let number = |at| number(&path, Timestamp(at)).unwrap();
        assert_eq!(number(1_000_000), 1_000_000);
        assert_eq!(number(9_000_000), 9_000_000, "the clock is ahead");
        let later = number(1_000_500);
        assert!(later > 9_000_000 + 30_000, "{later}: the previous run may have lasted for years");
        assert!(number(1_000_600) > later);
        assert_eq!(number(20_000_000), 20_000_000);
    }
}
