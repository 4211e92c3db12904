//! LRU eviction in the cache of compiled modules and warm images (memory snapshots after warm-up).
//!
//! Modules and images have separate budgets: every Python function creates a new image in seconds,
//! which must not evict a module that took minutes to compile. Removing a file that is in use is
//! safe. Processes keep their mappings, and rebuild a file that is missing.

use std::fs::{self, File};
use std::io;
use std::path::{Path, PathBuf};
use std::time::SystemTime;

/// The file name extension of warm images.
pub const IMAGE_EXTENSION: &str = "warm";

#[derive(Clone, Copy)]
struct Budget {
    entries: usize,
    bytes: u64,
}

/// The budget for compiled and prepared modules, enough for about ten of the largest programs.
const MODULES: Budget = Budget { entries: 64, bytes: 2 << 30 };
const IMAGES: Budget = Budget { entries: 64, bytes: 1 << 30 };

/// Marks a file as recently used. The OS updates access times only once a day, if at all.
///
/// # Errors
/// If the file is missing or not writable.
pub fn touch(path: &Path) -> io::Result<()> {
    #[expect(clippy::disallowed_methods, reason = "guests cannot see this timestamp")]
    let now = SystemTime::now();
    File::options().append(true).open(path)?.set_modified(now)
}

/// Removes the least recently used files that exceed the budgets.
///
/// # Errors
/// If the folder cannot be read or a file cannot be removed.
pub fn sweep(folder: &Path) -> io::Result<()> {
    let (mut images, mut modules) = (Vec::new(), Vec::new());
    for entry in fs::read_dir(folder)? {
        let entry = entry?;
        let (path, Ok(metadata)) = (entry.path(), entry.metadata()) else { continue };
        let is_image = path.extension().is_some_and(|ext| ext == IMAGE_EXTENSION);
        let used_at = metadata.modified()?.max(metadata.accessed()?);
        if is_image { &mut images } else { &mut modules }.push((used_at, metadata.len(), path));
    }
    for path in select_victims(images, IMAGES).into_iter().chain(select_victims(modules, MODULES)) {
        match fs::remove_file(path) {
            // Windows cannot remove a mapped file. A later sweep will.
            Err(_in_use) if cfg!(windows) => {}
            // Another process may have removed it in the meantime.
            Err(error) if error.kind() != io::ErrorKind::NotFound => return Err(error),
            Ok(()) | Err(_) => {}
        }
    }
    Ok(())
}

/// Takes (last use, size, path) entries, and returns the paths to evict. The most recent entry is
/// always retained, whatever its size.
fn select_victims<T: Ord>(mut entries: Vec<(T, u64, PathBuf)>, budget: Budget) -> Vec<PathBuf> {
    entries.sort_by(|a, b| b.cmp(a));
    let mut free_bytes = budget.bytes;
    let candidates = entries.iter().take(budget.entries).enumerate();
    let retained = candidates.take_while(|(index, (_, bytes, _))| {
        let fits = *bytes <= free_bytes;
        free_bytes = free_bytes.saturating_sub(*bytes);
        fits || *index == 0
    });
    let retained_count = retained.count();
    entries.split_off(retained_count).into_iter().map(|(_, _, path)| path).collect()
}

#[cfg(test)]
mod tests {
    use std::fs::FileTimes;
    use std::time::Duration;

    use super::*;

    #[test]
    fn most_recent_entries_are_retained() {
        let retained = |sizes: &[u64]| {
            let entries =
                sizes.iter().zip(0..).map(|(bytes, time)| (time, *bytes, time.to_string().into()));
            sizes.len() - select_victims(entries.collect::<Vec<_>>(), MODULES).len()
        };
        assert_eq!(retained(&[1; 70]), MODULES.entries);
        assert_eq!(retained(&[MODULES.bytes / 2; 5]), 2);
        assert_eq!(retained(&[1, 1, MODULES.bytes + 1]), 1);
        assert_eq!(retained(&[]), 0);
    }

    #[test]
    fn images_evict_each_other_but_no_module() {
        let folder = tempfile::tempdir().unwrap();
        let images = (0..100).map(|index| format!("{index:02}.{IMAGE_EXTENSION}"));
        for (name, second) in ["module".to_owned()].into_iter().chain(images).zip(1..) {
            let file = File::create(folder.path().join(name)).unwrap();
            file.set_len(IMAGES.bytes / 4).unwrap();
            let time = SystemTime::UNIX_EPOCH + Duration::from_secs(second);
            file.set_times(FileTimes::new().set_accessed(time).set_modified(time)).unwrap();
        }
        touch(&folder.path().join("07.warm")).unwrap();
        sweep(folder.path()).unwrap();
        let entries = fs::read_dir(folder.path()).unwrap();
        let mut retained: Vec<_> = entries.map(|entry| entry.unwrap().file_name()).collect();
        retained.sort();
        assert_eq!(retained, ["07.warm", "97.warm", "98.warm", "99.warm", "module"]);
    }
}
