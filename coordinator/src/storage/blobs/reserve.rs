//! Free disk space that uploads must leave, so that the database can still be written.

use std::io;
use std::sync::atomic::Ordering;

use super::error::BlobError;
use super::store::Blobs;

/// The default reserve is a twentieth of the disk, and at most this.
const DEFAULT_MAX: u64 = 1 << 30;

impl Blobs {
    /// Makes uploads leave `bytes` free, or the default for this disk.
    pub(crate) fn set_reserve(&self, bytes: Option<u64>) -> io::Result<()> {
        let default = (fs4::total_space(self.incoming_dir())? / 20).min(DEFAULT_MAX);
        self.inner.reserve.get_or_init(|| bytes.unwrap_or(default));
        self.measure_space();
        Ok(())
    }

    /// Measures the free space, for [`Blobs::outage`].
    pub(crate) fn measure_space(&self) {
        let is_at_reserve = matches!(self.check_space(0), Err(BlobError::Reserve));
        self.inner.is_at_reserve.store(is_at_reserve, Ordering::Relaxed);
    }

    /// Fails if writing `bytes` would use the reserve.
    pub(super) fn check_space(&self, bytes: u64) -> Result<(), BlobError> {
        self.check_space_leaving(1, bytes)
    }

    /// Untrusted hosts must leave twice the reserve, so that scientists can still submit jobs.
    pub(crate) fn check_space_for_untrusted(&self, bytes: u64) -> Result<(), BlobError> {
        self.check_space_leaving(2, bytes)
    }

    fn check_space_leaving(&self, reserves: u64, bytes: u64) -> Result<(), BlobError> {
        let Some(reserve) = self.inner.reserve.get() else { return Ok(()) };
        let needed = reserve.saturating_mul(reserves).saturating_add(bytes);
        let has_space = || fs4::available_space(self.incoming_dir()).map(|free| free >= needed);
        if has_space()? {
            return Ok(());
        }
        self.backend().empty_cache();
        if has_space()? { Ok(()) } else { Err(BlobError::Reserve) }
    }
}
