//! Receives blobs from callers. Uploads from untrusted hosts are charged to their budgets.

use std::net::IpAddr;

use bytes::Bytes;
use manyhands_core::base::digest::Digest;
use manyhands_core::host::Host;
use manyhands_core::store::{Store, StoreError};
use manyhands_core::uploads::{Allowance, Allowances, Charge, OverBudget, UntrustedHost};
use manyhands_proto::identity::PublicKey;
use tonic::Status;

use super::blob_access::record_upload;
use crate::auth::engine_key;
use crate::clock;
use crate::shared::{Shared, UploadBudgets, UploadWait, run_blocking, run_transfer, status};
use crate::storage::blobs::{BlobError, Incoming};

/// A charge that is refunded when it is dropped, except for the bytes that stay on the disk.
struct PendingCharge {
    budgets: UploadBudgets,
    charge: Option<Charge>,
    kept_bytes: u64,
}

impl PendingCharge {
    fn commit(mut self) {
        self.charge = None;
    }
}

impl Drop for PendingCharge {
    fn drop(&mut self) {
        let unused = self.charge.map(|charge| charge.without(self.kept_bytes));
        unused.into_iter().for_each(|charge| self.budgets.lock().refund(charge));
    }
}

#[derive(Clone, Copy)]
pub(super) struct Uploader {
    pub(super) key: PublicKey,
    pub(super) from: IpAddr,
    pub(super) is_tab: bool,
    /// Whether the blob is for a confidential job.
    pub(super) is_confidential: bool,
}

/// An upload in progress. It is charged only for a new blob, and for bytes that it can resume from.
pub(super) struct Upload {
    incoming: Incoming,
    digest: Digest,
    uploader: Uploader,
    pending: PendingCharge,
    is_resumable: bool,
}

impl Upload {
    /// With an `offset`, it continues an earlier upload, and can be continued in turn.
    pub(super) async fn begin(
        shared: &Shared,
        uploader @ Uploader { key, from, is_tab, .. }: Uploader,
        digest: Digest,
        size_bytes: u64,
        offset: Option<u64>,
    ) -> Result<Self, Status> {
        shared.blobs.check_size(size_bytes).map_err(too_large)?;
        let rest_bytes = size_bytes.saturating_sub(offset.unwrap_or(0));
        let charge = match is_tab || shared.config.budgets_worker(from) {
            true => charge(shared, key, from, rest_bytes).await?,
            false => None,
        };
        let pending = PendingCharge { budgets: shared.uploads.clone(), charge, kept_bytes: 0 };
        let (blobs, key) = (shared.blobs.clone(), engine_key(key));
        let begin = move || {
            if charge.is_some() {
                blobs.check_space_for_untrusted(rest_bytes)?;
            }
            match offset {
                Some(offset) => blobs.resume(&key, digest, size_bytes, offset),
                None => blobs.begin(digest, size_bytes),
            }
        };
        let incoming = run_blocking(move || Ok(begin())).await?;
        if matches!(incoming, Err(BlobError::Reserve | BlobError::Full)) {
            if !shared.upload_waits.is_disk_full() {
                tracing::warn!(bytes = size_bytes, "an upload waits for disk space");
                shared.sweep_requested.notify_one();
            }
            shared.upload_waits.set(key, UploadWait::Disk(size_bytes));
        }
        let incoming = incoming.map_err(status::blob)?;
        shared.upload_waits.clear(&key, |wait| match wait {
            UploadWait::Disk(bytes) => *bytes <= size_bytes,
            UploadWait::Quota(_) => true,
            // The upload may have started before the limit was reached.
            UploadWait::DataLimit => false,
        });
        Ok(Self { incoming, digest, uploader, pending, is_resumable: offset.is_some() })
    }

    pub(super) async fn write(mut self, chunks: Vec<Bytes>) -> Result<Self, Status> {
        run_blocking(move || {
            let bytes = chunks.iter().map(|chunk| chunk.len() as u64).sum::<u64>();
            // After an error, the file is removed.
            let kept_bytes = std::mem::take(&mut self.pending.kept_bytes);
            chunks.iter().try_for_each(|chunk| self.incoming.write(chunk))?;
            self.pending.kept_bytes = if self.is_resumable { kept_bytes + bytes } else { 0 };
            Ok(self)
        })
        .await
    }

    /// Verifies and stores the blob.
    pub(super) async fn finish(self, shared: &Shared) -> Result<(), Status> {
        let Self { mut incoming, digest, uploader, mut pending, .. } = self;
        let (verified, incoming) = run_blocking(move || Ok((incoming.verify(), incoming))).await?;
        // Only an incomplete upload keeps its file.
        if !matches!(verified, Err(BlobError::Size { .. })) {
            pending.kept_bytes = 0;
        }
        verified.map_err(status::blob)?;
        record_upload(shared, engine_key(uploader.key), vec![digest], uploader.is_confidential)
            .await?;
        let blobs = shared.blobs.clone();
        let permit = blobs.write_permit(incoming.size_bytes()).await;
        run_transfer(permit, move || {
            let is_charged = pending.charge.is_some() && !blobs.contains(&digest);
            incoming.finish()?;
            if is_charged {
                pending.commit();
            }
            Ok(())
        })
        .await
    }
}

#[expect(clippy::needless_pass_by_value, reason = "passed to `map_err`")]
fn too_large(error: BlobError) -> Status {
    Status::invalid_argument(format!("{error} (`blobs.size_max` in the coordinator's settings)"))
}

/// Charges the caller, unless it is a scientist or a host of a named volunteer.
async fn charge(
    shared: &Shared,
    key: PublicKey,
    from: IpAddr,
    bytes: u64,
) -> Result<Option<Charge>, Status> {
    let (key, budgets) = (engine_key(key), shared.uploads.clone());
    let lookup = shared.reader.read_unflushed(move |store| {
        let Some(host) = store.host_by_key(&key)? else { return Ok(None) };
        let is_named = store.volunteer(host.volunteer)?.is_some_and(|owner| owner.name.is_some());
        if is_named || store.account(&key)?.is_some_and(|account| !account.is_revoked()) {
            return Ok(None);
        }
        let cached = budgets.lock().leases(host.id);
        Ok(Some((allowances(store, &host, &cached)?, host)))
    });
    let Some((leases, host)) = lookup.await? else { return Ok(None) };
    let is_tab = host.capabilities.is_browser();
    let uploader = UntrustedHost { host: host.id, block: shared.config.block(from), is_tab };
    let charge = shared.uploads.lock().charge(uploader, leases, bytes, clock::engine::now());
    charge.map(Some).map_err(|refusal| {
        tracing::info!(host = %host.id, bytes, "refused an upload: {refusal}");
        shared.upload_waits.set(key, UploadWait::Quota(refusal.to_string()));
        match refusal {
            OverBudget::Leases { will_refill: false } => {
                Status::failed_precondition(refusal.to_string())
            }
            OverBudget::Leases { will_refill: true } | OverBudget::Address | OverBudget::Total => {
                Status::resource_exhausted(refusal.to_string())
            }
        }
    })
}

fn allowances(
    store: &dyn Store,
    host: &Host,
    cached: &Allowances,
) -> Result<Allowances, StoreError> {
    let mut allowances = Allowances::new();
    for replica in host.leases.iter().map(|lease| lease.replica) {
        if let Some(allowance) = cached.get(&replica) {
            allowances.insert(replica, *allowance);
        } else if let Some(job) = store.job(replica.unit.job)? {
            let (unit, is_tab) = (store.unit(replica.unit)?, host.capabilities.is_browser());
            allowances.insert(replica, Allowance::of(replica, &job, unit.as_ref(), is_tab));
        }
    }
    Ok(allowances)
}
