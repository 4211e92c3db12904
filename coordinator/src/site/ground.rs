//! What every page is made from.

use std::collections::VecDeque;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use manyhands_core::base::digest::Digest;
use manyhands_core::job::manifest::Manifest;
use manyhands_core::job::private::JobSecret;
use manyhands_proto::invite::Invite;
use tokio::sync::{Mutex, Semaphore, watch};
use tonic::Status;

use super::language::Languages;
use super::tabs::TabLimits;
use super::texts::Texts;
use crate::blobs::Blobs;
use crate::community::Community;
use crate::config::SiteConfig;
use crate::engine::Reader;
use crate::rpc::{Shared, read_manifest};

/// Manifests that are kept at hand; one may have many megabytes.
const MANIFESTS_MAX: usize = 4;

/// Long downloads at a time, of scientists and of all others; and uploads.
const DOWNLOADS_MAX: usize = 4;
const UPLOADS_MAX: usize = 2;

/// Reads a job file that somebody has sent, and puts the blobs that it names; or says what is wrong with it. It must read nothing
/// outside the file's folder. Blocks.
///
/// The coordinator is given this because job files are the client's business: the wire knows manifests only.
pub type JobReader = fn(&Path, JobSecret, &Blobs) -> Result<UploadedJob, String>;

/// What a [`JobReader`] made of a job file.
#[derive(Debug)]
pub struct UploadedJob {
    /// The manifest, which is among the blobs now.
    pub manifest: Digest,
    /// The secret that it was given, if the inputs are private.
    pub secret: Option<JobSecret>,
    /// What is probably not meant as it is written.
    pub doubts: Vec<String>,
    /// If it is a workflow: all its stages in the order of submission, the last being `manifest`.
    pub stages: Vec<UploadedStage>,
    /// The manifests whose jobs no browser tab may compute.
    pub without_browsers: Vec<Digest>,
}

/// One stage of an uploaded workflow.
#[derive(Debug)]
pub struct UploadedStage {
    /// Its manifest, which is among the blobs now.
    pub manifest: Digest,
    /// The secret that it was given, if its inputs are private.
    pub secret: Option<JobSecret>,
    /// Its temporary outputs.
    pub temporary: Vec<String>,
}

/// What is known before the coordinator serves.
#[derive(Debug)]
pub(super) struct Setup {
    pub(super) config: SiteConfig,
    /// What people type into a browser, without a slash at its end.
    pub(super) address: String,
    /// How programs reach the coordinator.
    pub(super) dial: Invite,
    pub(super) texts: Texts,
    pub(super) languages: Languages,
    /// For files on their way in or out.
    pub(super) scratch: PathBuf,
    pub(super) reader: Reader,
    pub(super) job_reader: Option<JobReader>,
}

/// See the module.
#[derive(Debug)]
pub(super) struct Ground {
    pub(super) setup: Setup,
    pub(super) shared: Arc<Shared>,
    pub(super) community: Community,
    /// A number that changes when open pages have something new to show.
    pub(super) version: watch::Sender<u64>,
    pub(super) public_downloads: Arc<Semaphore>,
    pub(super) own_downloads: Arc<Semaphore>,
    pub(super) uploads: Arc<Semaphore>,
    pub(super) tabs: TabLimits,
    manifests: Mutex<VecDeque<(Digest, Arc<Manifest>)>>,
}

impl Ground {
    pub(super) fn new(setup: Setup, shared: Arc<Shared>, community: Community) -> Self {
        Self {
            setup,
            tabs: TabLimits::new(shared.config.limits.hosts_max),
            version: watch::Sender::new(shared.started_at.0),
            shared,
            community,
            public_downloads: Arc::new(Semaphore::new(DOWNLOADS_MAX)),
            own_downloads: Arc::new(Semaphore::new(DOWNLOADS_MAX)),
            uploads: Arc::new(Semaphore::new(UPLOADS_MAX)),
            manifests: Mutex::default(),
        }
    }

    /// Has open pages fetch themselves again.
    pub(super) fn changed(&self) {
        self.version.send_modify(|number| *number = number.wrapping_add(1));
    }

    /// One is read at a time.
    pub(super) async fn manifest(&self, digest: Digest) -> Result<Arc<Manifest>, Status> {
        let mut kept = self.manifests.lock().await;
        if let Some((_, manifest)) = kept.iter().find(|(known, _)| *known == digest) {
            return Ok(Arc::clone(manifest));
        }
        let manifest = Arc::new(read_manifest(&self.shared, digest).await?);
        kept.push_front((digest, Arc::clone(&manifest)));
        kept.truncate(MANIFESTS_MAX);
        Ok(manifest)
    }
}
