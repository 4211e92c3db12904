//! Reserves and frees space in the cache.

use std::collections::BTreeMap;
use std::sync::Arc;

use manyhands_core::base::digest::Digest;
use manyhands_core::base::size::Size;
use manyhands_core::job::manifest::Artefact;

use super::index::State;
use super::{Cache, CacheError, Pin, Shared};

impl Cache {
    /// Refuses blobs that can never be in the cache together.
    pub(crate) fn check_fit<'a>(
        &self,
        blobs: impl Iterator<Item = &'a Artefact>,
    ) -> Result<(), CacheError> {
        let distinct: BTreeMap<Digest, u64> = blobs.map(|blob| (blob.digest, blob.bytes)).collect();
        let needed = distinct.into_values().fold(0, u64::saturating_add);
        let limit = self.shared.index().bytes_max();
        if needed > limit {
            return Err(CacheError::TooSmall { needed: Size(needed), limit: Size(limit) });
        }
        Ok(())
    }

    /// Whether outputs have pushed the cache over its cap.
    pub(crate) fn is_over_limit(&self) -> bool {
        self.shared.index().is_over_limit()
    }

    /// Evicts unpinned blobs until the cache is within its cap.
    pub(crate) fn trim(&self) {
        self.shared.trim();
    }

    /// Evicts every unpinned blob but those to `keep`.
    pub(crate) fn evict_unused(&self, keep: impl Fn(Digest) -> bool) {
        let victims = self.shared.index().remove_unused(keep);
        self.shared.evict(victims);
    }
}

impl Shared {
    /// A pin for a blob that is about to be written.
    pub(super) fn reserve(self: &Arc<Self>, digest: Digest, bytes: u64) -> Result<Pin, CacheError> {
        let mut index = self.index();
        index.check_room(digest, bytes)?;
        index.reserve(digest, bytes);
        drop(index);
        self.trim();
        Ok(Pin { shared: Arc::clone(self), digest, bytes })
    }

    /// The same, even if pinned blobs then exceed the cap.
    pub(super) fn reserve_output(
        self: &Arc<Self>,
        digest: Digest,
        bytes: u64,
    ) -> Result<Pin, CacheError> {
        self.index().reserve(digest, bytes);
        self.trim();
        Ok(Pin { shared: Arc::clone(self), digest, bytes })
    }

    pub(super) fn trim(&self) {
        let victims = self.index().trim();
        self.evict(victims);
    }

    fn evict(&self, victims: Vec<(Digest, State)>) {
        for (digest, state) in victims {
            tracing::debug!(%digest, "evicted from the cache");
            self.remove_file(state, digest);
        }
    }
}
