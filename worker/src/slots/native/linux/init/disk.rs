//! Measures the unit's scratch space. That can take seconds, so it has a thread of its own.

use std::collections::BTreeSet;
use std::fs::{self, Metadata, Permissions};
use std::io;
use std::os::unix::fs::{MetadataExt as _, PermissionsExt as _};
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex, PoisonError};
use std::thread;
use std::time::{Duration, Instant};

use super::processes;
use crate::slots::native::linux::layout::SCRATCH;
use crate::slots::native::linux::messages::{End, Launch, Resource};

const FILES_MAX: usize = 1_000_000;

/// With less free space, a write may have failed, which many programs do not notice.
const FREE_BYTES_MIN: u64 = 32 << 20;

/// The time between two measurements: a hundred times as long as the last took, within this range.
const INTERVAL_MIN: Duration = Duration::from_millis(250);
const INTERVAL_MAX: Duration = Duration::from_secs(60);

/// Visits everything below `root` except folders, and follows no link. It opens folders that the
/// unit has locked. Returns `false` if there are too many files, or a path is too long to open.
pub(super) fn walk(root: &Path, mut visit: impl FnMut(PathBuf, &Metadata)) -> bool {
    let (mut folders, mut count) = (vec![root.to_owned()], 0);
    while let Some(folder) = folders.pop() {
        if let Some(metadata) =
            folder.symlink_metadata().ok().filter(|it| it.mode() & 0o500 != 0o500)
        {
            drop(fs::set_permissions(&folder, Permissions::from_mode(metadata.mode() | 0o700)));
        }
        let entries = match fs::read_dir(&folder) {
            Err(error) if error.kind() == io::ErrorKind::InvalidFilename => return false,
            entries => entries.into_iter().flatten().flatten(),
        };
        for entry in entries {
            count += 1;
            match entry.metadata() {
                _ if count > FILES_MAX => return false,
                Ok(metadata) if metadata.is_dir() => folders.push(entry.path()),
                Ok(metadata) => visit(entry.path(), &metadata),
                Err(_removed) => {}
            }
        }
    }
    true
}

/// The unit's end, if the disk is almost full.
pub(super) fn check_free_space() -> Option<End> {
    let space = rustix::fs::statvfs(SCRATCH).ok()?;
    let has_no_inode = space.f_files > 0 && space.f_favail == 0;
    let is_full = space.f_bavail.saturating_mul(space.f_frsize) < FREE_BYTES_MIN || has_no_inode;
    is_full.then_some(End::DiskFull)
}

/// The result of one measurement.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Space {
    pub(super) exceeded: Option<Resource>,
    /// Memory that no process need map: anonymous files and System V segments.
    pub(super) shared_memory_bytes: u64,
}

/// Measures the scratch space. A file counts by its blocks, also while it is deleted but open.
pub(super) fn measure(scratch_bytes_max: u64) -> Space {
    let device = Path::new(SCRATCH).metadata().map_or(0, |it| it.dev());
    let (mut bytes, mut linked, mut is_huge) = (0, BTreeSet::new(), false);
    let is_complete = walk(SCRATCH.as_ref(), |_, file| {
        if file.nlink() == 1 || linked.insert(file.ino()) {
            bytes += file.blocks() * 512;
        }
        is_huge |= file.len() > scratch_bytes_max;
    });
    let mut shared_memory_bytes = processes::segment_bytes();
    for (_, file) in processes::open_files().iter().filter(|(_, it)| it.metadata.nlink() == 0) {
        let total =
            if file.metadata.dev() == device { &mut bytes } else { &mut shared_memory_bytes };
        *total += file.metadata.blocks() * 512;
    }
    let is_too_large = bytes > scratch_bytes_max || is_huge;
    let exceeded = is_too_large.then_some(Resource::Scratch);
    Space {
        exceeded: if is_complete { exceeded } else { Some(Resource::Files) },
        shared_memory_bytes,
    }
}

/// The latest measurement, which a thread renews until this is dropped.
pub(super) struct SpaceWatch(Arc<Mutex<Space>>);

impl SpaceWatch {
    pub(super) fn start(launch: &Launch) -> io::Result<Self> {
        let latest = Arc::new(Mutex::default());
        let (shared, limit) = (Arc::downgrade(&latest), launch.limits.scratch_bytes);
        let watch = move || {
            thread::sleep(INTERVAL_MIN);
            while let Some(latest) = shared.upgrade() {
                let start = Instant::now();
                let space = measure(limit);
                *Mutex::lock(&latest).unwrap_or_else(PoisonError::into_inner) = space;
                drop(latest);
                thread::sleep((start.elapsed() * 100).clamp(INTERVAL_MIN, INTERVAL_MAX));
            }
        };
        thread::Builder::new().name("scratch".to_owned()).spawn(watch)?;
        Ok(Self(latest))
    }

    pub(super) fn latest(&self) -> Space {
        *self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}
