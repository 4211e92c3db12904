//! The coordinator as the initial seeder, or *origin*, of swarms. It seeds a large blob from the
//! first request for its pieces until no peer needs it.
//!
//! Any member may fetch any blob in pieces, just as it may from the `Blobs` service. A digest is
//! only learnt from a lease or a job, so an access list would protect nothing. The swarm limits
//! each caller to one piece at a time and, once the budget is spent, to pieces that no peer has.

use std::sync::Arc;

use manyhands_core::base::digest::Digest;
use manyhands_core::swarm::WHOLE_BYTES_MAX;
use manyhands_proto::identity::Identity;
use manyhands_swarm::{
    ExchangeStream, FetchError, IncomingStream, Pacer, PeerDirectory, Settings, Swarm,
};
use tokio::sync::Mutex;
use tonic::{Response, Status};

use crate::storage::blobs::{BlobError, Blobs};

#[derive(Debug)]
pub(crate) struct Origin {
    swarm: Swarm,
    blobs: Blobs,
    budget_percent: u32,
    /// Ensures that only one blob is prepared for seeding at a time.
    preparing: Mutex<()>,
}

/// Why a blob cannot be seeded.
#[derive(Debug, thiserror::Error)]
pub(crate) enum OriginError {
    #[error(
        "a file of {0} bytes must be downloaded directly: only files over {WHOLE_BYTES_MAX} bytes \
         are shared peer-to-peer"
    )]
    Small(u64),
    #[error(transparent)]
    Blob(#[from] BlobError),
    #[error(transparent)]
    Swarm(#[from] FetchError),
    /// The coordinator shut down while the blob was being read.
    #[error("the coordinator is stopping")]
    Stopped,
}

impl Origin {
    /// The origin uploads `budget_percent` of each blob's size. Beyond that, it serves only workers
    /// that no peer can supply.
    pub(crate) fn new(
        identity: &Identity,
        tracker: PeerDirectory,
        blobs: Blobs,
        budget_percent: u32,
    ) -> Self {
        // The origin's upload rate is unlimited.
        let pace = Arc::new(Pacer::new(None));
        let settings =
            Settings { identity: identity.clone(), known: tracker, is_near_only: false, pace };
        Self { swarm: Swarm::new(settings), blobs, budget_percent, preparing: Mutex::new(()) }
    }

    /// Admits a member to a blob's swarm, and starts seeding the blob if needed.
    pub(crate) async fn admit(
        &self,
        opening: IncomingStream,
    ) -> Result<Result<Response<ExchangeStream>, Status>, OriginError> {
        self.start_seeding(opening.digest(), opening.size_bytes()).await?;
        Ok(self.swarm.admit(opening).await)
    }

    /// Starts leaving all swarms, without waiting.
    pub(crate) fn close(&self) {
        self.swarm.close();
    }

    /// Leaves all swarms.
    pub(crate) async fn shut_down(&self) {
        self.swarm.shut_down().await;
    }

    async fn start_seeding(&self, digest: Digest, size_bytes: u64) -> Result<(), OriginError> {
        if size_bytes <= WHOLE_BYTES_MAX {
            return Err(OriginError::Small(size_bytes));
        }
        if self.swarm.status(digest).is_some() {
            return Ok(());
        }
        let permit = self.blobs.read_permit(digest).await?;
        let _guard = self.preparing.lock().await;
        if self.swarm.status(digest).is_some() {
            return Ok(());
        }
        let blobs = self.blobs.clone();
        let blob = tokio::task::spawn_blocking(move || {
            let _permit = permit;
            blobs.open_pieces(&digest)
        });
        let blob = blob.await.map_err(|_cancelled| OriginError::Stopped)??;
        let size_bytes = blob.geometry().size_bytes();
        let budget_bytes = size_bytes.saturating_mul(self.budget_percent.into()) / 100;
        tracing::info!(%digest, size_bytes, "started sharing a file with workers peer-to-peer");
        Ok(self.swarm.seed(blob, budget_bytes)?)
    }
}
