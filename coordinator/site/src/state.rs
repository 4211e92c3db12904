//! The state that all requests and background tasks share.

use std::collections::VecDeque;
use std::path::PathBuf;
use std::sync::Arc;

use manyhands_core::base::digest::Digest;
use manyhands_core::base::id::{HostId, VolunteerId};
use manyhands_core::job::manifest::Manifest;
use manyhands_core::store::{Store as _, StoreError};
use manyhands_store::SqlStore;
use tokio::sync::{Mutex, Semaphore, oneshot, watch};
use tonic::Status;

use crate::community::Community;
use crate::config::SiteConfig;
use crate::content::Content;
use crate::grid::{Grid, GridInfo};
use crate::language::Languages;
use crate::rate_limit::CodeLimits;
use crate::sessions::SessionStore;
use crate::tabs::TabLimits;

/// The size of the manifest cache. A manifest may have many megabytes.
const MANIFESTS_MAX: usize = 4;

pub(crate) struct SiteState {
    pub(crate) config: SiteConfig,
    /// The site's origin, without a trailing slash.
    pub(crate) address: String,
    pub(crate) content: Content,
    pub(crate) languages: Languages,
    /// The folder for temporary files of uploads and downloads.
    pub(crate) scratch: PathBuf,
    pub(crate) grid: Arc<dyn Grid>,
    pub(crate) info: GridInfo,
    pub(crate) community: Community,
    pub(crate) sessions: SessionStore,
    /// Changes whenever open pages should reload their content.
    pub(crate) version: watch::Sender<u64>,
    pub(crate) public_downloads: Arc<Semaphore>,
    pub(crate) scientist_downloads: Arc<Semaphore>,
    pub(crate) uploads: Arc<Semaphore>,
    pub(crate) tabs: TabLimits,
    pub(crate) code_limits: CodeLimits,
    pub(crate) manifests: Mutex<VecDeque<(Digest, Arc<Manifest>)>>,
}

impl SiteState {
    /// Makes open pages reload their content.
    pub(crate) fn notify_pages(&self) {
        self.version.send_modify(|version| *version = version.wrapping_add(1));
    }

    /// Runs a query of the engine's store.
    pub(crate) async fn read_store<T: Send + 'static>(
        &self,
        query: impl FnOnce(&SqlStore) -> Result<T, StoreError> + Send + 'static,
    ) -> Result<T, Status> {
        let (sender, rows) = oneshot::channel();
        let query = move |store: &SqlStore| query(store).map(|rows| drop(sender.send(rows)));
        self.grid.read_store(Box::new(query)).await?;
        rows.await.map_err(|error| Status::internal(error.to_string()))
    }

    /// All of a volunteer's hosts that are not erased.
    pub(crate) async fn hosts_of(&self, owner: VolunteerId) -> Result<Vec<HostId>, Status> {
        self.read_store(move |store| store.hosts_of(owner, usize::MAX)).await
    }

    /// Returns a manifest from the cache. The lock lets only one miss load at a time.
    pub(crate) async fn manifest(&self, digest: Digest) -> Result<Arc<Manifest>, Status> {
        let mut cache = self.manifests.lock().await;
        if let Some((_, manifest)) = cache.iter().find(|(cached, _)| *cached == digest) {
            return Ok(Arc::clone(manifest));
        }
        let manifest = Arc::new(self.grid.manifest(digest).await?);
        cache.push_front((digest, Arc::clone(&manifest)));
        cache.truncate(MANIFESTS_MAX);
        Ok(manifest)
    }
}
