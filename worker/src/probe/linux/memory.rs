//! Reads free memory and free disk space, in thousandths of a MiB.

use std::path::Path;

/// Returns the memory that is available without swapping.
pub(super) fn free_memory(meminfo: &Path) -> Option<i64> {
    let text = std::fs::read_to_string(meminfo).ok()?;
    let available = text.lines().find_map(|line| line.strip_prefix("MemAvailable:"))?;
    let kibibytes: i64 = available.trim().strip_suffix(" kB")?.trim().parse().ok()?;
    Some(kibibytes.checked_mul(1_000)? / 1_024)
}

/// Returns the space that unprivileged users can use on the disk that holds `folder`.
pub(super) fn free_disk(folder: &Path) -> Option<i64> {
    let bytes = u128::from(fs4::available_space(folder).ok()?);
    i64::try_from((bytes * 1_000) >> 20).ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn free_memory_is_read_from_mem_available() {
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("meminfo");
        std::fs::write(&path, "MemTotal:  8192 kB\nMemFree:  1 kB\nMemAvailable:   1536 kB\n")
            .unwrap();
        assert_eq!(free_memory(&path), Some(1_500));
        std::fs::write(&path, "MemAvailable: much\n").unwrap();
        assert_eq!(free_memory(&path), None);
        assert_eq!(free_memory(&folder.path().join("none")), None);
    }

    #[test]
    fn free_disk_needs_an_existing_folder() {
        assert!(free_disk(&std::env::temp_dir()).is_some_and(|space| space >= 0));
        assert_eq!(free_disk(Path::new("/no/such/folder")), None);
    }
}
