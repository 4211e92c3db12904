//! Only maps the public names of earlier releases to the current ones. New code does not use them.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

use manyhands_core::base::digest::Digest;
use manyhands_proto::identity::PublicKey;

use crate::{Blob, BlobError, FetchError, PeerStats, Status, Swarm};

#[doc(hidden)]
impl Blob {
    pub fn whole(data: &Path, outboard: &Path, digest: Digest) -> Result<Self, BlobError> {
        Self::complete(data, outboard, digest)
    }
}

#[doc(hidden)]
impl Status {
    pub fn is_whole(&self) -> bool {
        self.is_complete()
    }
}

#[doc(hidden)]
impl Swarm {
    pub fn deal(&self, blob: Blob, budget_bytes: u64) -> Result<(), FetchError> {
        self.seed(blob, budget_bytes)
    }
    pub async fn whole(&self, digest: Digest) -> Result<(), FetchError> {
        self.wait_until_complete(digest).await
    }
    pub fn dealings(&self) -> BTreeMap<PublicKey, PeerStats> {
        self.peer_stats()
    }
    pub fn blamed(&self) -> BTreeSet<PublicKey> {
        self.banned_peers()
    }
    pub fn take_moved(&self) -> u64 {
        self.take_transferred_bytes()
    }
    pub fn linked(&self) -> usize {
        self.connected_workers()
    }
    pub fn set_giving(&self, is_enabled: bool) {
        self.set_uploads_enabled(is_enabled);
    }
}
