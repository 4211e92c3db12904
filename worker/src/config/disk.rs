//! Divides the disk limit among the blob caches, native jobs and everything else.

use std::num::NonZeroU32;

use super::bounds::require;
use super::error::ConfigError;
use super::project::ProjectConfig;

/// By default, the caches get four parts, and programs, checkpoints and results three.
const CACHE_BYTES: u64 = 4 << 30;
const OTHER_BYTES: u64 = 3 << 30;

const DISK_BYTES_MIN: u64 = 32 << 20;

/// The space for native jobs: each project's images, and a scratch folder for each slot.
pub(super) fn native_bytes(projects: &[ProjectConfig], slots: NonZeroU32) -> u64 {
    let native = || projects.iter().filter_map(|project| project.native.as_ref());
    let scratch = native().map(|it| it.scratch_bytes).max().unwrap_or(0);
    native()
        .map(|it| it.image_bytes)
        .fold(scratch.saturating_mul(slots.get().into()), u64::saturating_add)
}

/// Returns the limits of the caches and of the whole data folder.
pub(super) fn resolve(
    cache_max: Option<u64>,
    disk_max: Option<u64>,
    native_bytes: u64,
) -> Result<(u64, u64), ConfigError> {
    let Some(disk_max) = disk_max else {
        let cache_max = cache_max.unwrap_or(CACHE_BYTES);
        return Ok((cache_max, cache_max.saturating_add(OTHER_BYTES).saturating_add(native_bytes)));
    };
    require("disk_max", disk_max >= DISK_BYTES_MIN, "must be at least 32 MiB")?;
    let shared = disk_max.saturating_sub(native_bytes);
    let requirement = "must leave 32 MiB beside `native.images` and each slot's `native.scratch`";
    require("disk_max", shared >= DISK_BYTES_MIN, requirement)?;
    let cache_max = cache_max.unwrap_or(shared / 7 * 4);
    require("cache_max", cache_max < shared, "must be less than `disk_max`")?;
    Ok((cache_max, disk_max))
}

#[cfg(test)]
mod tests {
    use super::*;

    const GIB: u64 = 1 << 30;

    #[test]
    fn each_limit_defaults_to_a_part_of_the_other() {
        assert_eq!(resolve(None, None, 0).unwrap(), (4 * GIB, 7 * GIB));
        assert_eq!(resolve(Some(GIB), None, 10 * GIB).unwrap(), (GIB, 14 * GIB));
        assert_eq!(resolve(None, Some(24 * GIB), 10 * GIB).unwrap(), (8 * GIB, 24 * GIB));
        for (cache, disk, native) in [(None, 1 << 20, 0), (Some(GIB), GIB, 0), (None, GIB, GIB)] {
            assert!(resolve(cache, Some(disk), native).is_err(), "{cache:?} {disk} {native}");
        }
    }
}
