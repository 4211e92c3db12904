//! Gives deferred stages their units in the background, once the deciding results are verified.

use std::io;
use std::sync::Arc;
use std::time::Duration;

use manyhands_core::api::command::{Command, Expansion};
use manyhands_core::base::digest::Digest;
use manyhands_core::base::key::Key;
use manyhands_core::job::Job;
use manyhands_core::job::manifest::Manifest;
use manyhands_core::query;
use manyhands_core::unit::replica::Output;
use manyhands_proto::convert::{MANIFEST_BYTES_MAX, decode_manifest, encode_manifest};
use tokio::runtime::Handle;
use tonic::Status;

use super::index;
use crate::serving::rpc::blob_access::record_upload;
use crate::shared::{Shared, unexpected_reply};
use crate::storage::blobs::BlobError;
use crate::storage::references::ReferenceError;

/// How often to poll, in case of an error or a missed event.
const RECHECK: Duration = Duration::from_secs(10);

/// Runs until dropped.
pub(crate) async fn expand_stages(shared: Arc<Shared>) {
    let mut was_woken = false;
    loop {
        let mut ended = shared.hub.ended();
        let pending = match was_woken || shared.is_leader() {
            true => shared.read(|store| query::jobs_deferred(store)).await.unwrap_or_default(),
            false => Vec::new(),
        };
        for job in pending {
            let id = job.id;
            if let Err(error) = expand(&shared, job).await {
                tracing::error!(job = %id, %error, "cannot determine a stage's units; will retry");
            }
        }
        was_woken = tokio::select! {
            () = shared.stage_deferred.notified() => true,
            _ = ended.recv() => false,
            () = tokio::time::sleep(RECHECK) => false,
        };
    }
}

/// Expands a stage if it is due. It reads on its own connection, since it may download blobs.
async fn expand(shared: &Arc<Shared>, job: Job) -> Result<(), Status> {
    let (scope, database) = (job.reuse.scope, shared.database.clone());
    let mut storage = Storage {
        shared: Arc::clone(shared),
        reader: job.restrictions.is_confidential.then_some(job.submitter),
    };
    let decide = move || query::expansion(&database.reader()?, &job, &mut storage);
    let decided =
        tokio::task::spawn_blocking(decide).await.map_err(|_panicked| unexpected_reply())?;
    let Some(expand) = decided.map_err(|error| Status::unavailable(error.to_string()))? else {
        return Ok(());
    };
    if let (Expansion::Job(_), Some(scope)) = (&expand.expansion, scope) {
        index::update_scope(shared, scope).await?;
    }
    shared.execute(Command::Expand(Box::new(expand))).await.map(drop)
}

struct Storage {
    shared: Arc<Shared>,
    /// The submitter, if the stage is confidential.
    reader: Option<Key>,
}

impl query::Blobs for Storage {
    type Error = ReferenceError;

    fn manifest(&mut self, digest: &Digest) -> Result<Manifest, ReferenceError> {
        let manifest = decode_manifest(&self.shared.blobs.get(digest, MANIFEST_BYTES_MAX as u64)?);
        Ok(manifest.map_err(|_invalid| BlobError::Damaged(*digest))?)
    }

    fn output(&mut self, output: &Output) -> Result<Vec<u8>, ReferenceError> {
        Ok(self.shared.blobs.get(&output.digest, output.bytes)?)
    }

    fn store(
        &mut self,
        expansion: &Manifest,
        deferred: &Digest,
    ) -> Result<Result<(Digest, u64), String>, ReferenceError> {
        let (encoded, digest) = match encode_manifest(expansion) {
            Ok(encoded) => encoded,
            Err(error) => return Ok(Err(format!("its units cannot be determined: {error}"))),
        };
        if let Some(commitment) = expansion.draft().secret
            && let Some(secret) =
                self.shared.secrets.verified(deferred, commitment).map_err(BlobError::Io)?
        {
            self.shared.secrets.store(&digest, &secret).map_err(BlobError::Io)?;
        }
        if let Some(reader) = self.reader {
            let recorded = record_upload(&self.shared, reader, vec![digest], true);
            Handle::current()
                .block_on(recorded)
                .map_err(|it| BlobError::Io(io::Error::other(it)))?;
        }
        self.shared.blobs.put(&encoded)?;
        Ok(Ok((digest, encoded.len() as u64)))
    }
}
