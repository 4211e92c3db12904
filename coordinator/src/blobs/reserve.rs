//! Free disk space that uploads must leave, so that the database can still be written.

use std::io;
use std::sync::atomic::Ordering;

use super::{BlobError, Blobs};

/// The default reserve is a twentieth of the disk, and at most this.
const DEFAULT_MAX: u64 = 1 << 30;

impl Blobs {
    /// From now on, uploads leave `bytes` free, or the default for this disk.
    pub(crate) fn set_reserve(&self, bytes: Option<u64>) -> io::Result<()> {
        let default = (fs4::total_space(self.incoming_dir())? / 20).min(DEFAULT_MAX);
        self.shared.reserve.get_or_init(|| bytes.unwrap_or(default));
        self.measure_room();
        Ok(())
    }

    /// Looks at the disk, for [`Blobs::outage`].
    pub(crate) fn measure_room(&self) {
        let is_at_reserve = matches!(self.check_room(0), Err(BlobError::Reserve));
        self.shared.is_at_reserve.store(is_at_reserve, Ordering::Relaxed);
    }

    /// Refuses to write so many bytes if they would use the reserve.
    pub(super) fn check_room(&self, bytes: u64) -> Result<(), BlobError> {
        self.check_room_leaving(1, bytes)
    }

    /// Strangers leave twice as much, so that scientists can still submit jobs.
    pub(crate) fn check_room_for_stranger(&self, bytes: u64) -> Result<(), BlobError> {
        self.check_room_leaving(2, bytes)
    }

    fn check_room_leaving(&self, reserves: u64, bytes: u64) -> Result<(), BlobError> {
        let Some(reserve) = self.shared.reserve.get() else { return Ok(()) };
        let needed = reserve.saturating_mul(reserves).saturating_add(bytes);
        let has_room = || fs4::available_space(self.incoming_dir()).map(|free| free >= needed);
        if has_room()? {
            return Ok(());
        }
        self.backend().empty_cache();
        if has_room()? { Ok(()) } else { Err(BlobError::Reserve) }
    }
}
