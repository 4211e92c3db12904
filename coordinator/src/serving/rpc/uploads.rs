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
use crate::shared::{Shared, UploadBudgets, run_blocking, run_transfer, status};
use crate::storage::blobs::{BlobError, Incoming};

/// A charge that is refunded when it is dropped.
struct PendingCharge {
    budgets: UploadBudgets,
    charge: Option<Charge>,
}

impl PendingCharge {
    fn commit(mut self) {
        self.charge = None;
    }
}

impl Drop for PendingCharge {
    fn drop(&mut self) {
        self.charge.into_iter().for_each(|charge| self.budgets.lock().refund(charge));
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

/// An upload in progress. It is charged only if it completes and the blob is new.
pub(super) struct Upload {
    incoming: Incoming,
    digest: Digest,
    uploader: Uploader,
    pending: PendingCharge,
}

impl Upload {
    pub(super) async fn begin(
        shared: &Shared,
        uploader @ Uploader { key, from, is_tab, .. }: Uploader,
        digest: Digest,
        size_bytes: u64,
    ) -> Result<Self, Status> {
        shared.blobs.check_size(size_bytes).map_err(too_large)?;
        let charge = match is_tab || shared.config.budgets_worker(from) {
            true => charge(shared, key, from, size_bytes).await?,
            false => None,
        };
        let pending = PendingCharge { budgets: shared.uploads.clone(), charge };
        let blobs = shared.blobs.clone();
        let begin = move || {
            if charge.is_some() {
                blobs.check_space_for_untrusted(size_bytes)?;
            }
            blobs.begin(digest, size_bytes)
        };
        Ok(Self { incoming: run_blocking(begin).await?, digest, uploader, pending })
    }

    pub(super) async fn write(mut self, chunks: Vec<Bytes>) -> Result<Self, Status> {
        run_blocking(move || {
            chunks.iter().try_for_each(|chunk| self.incoming.write(chunk))?;
            Ok(self)
        })
        .await
    }

    /// Verifies and stores the blob.
    pub(super) async fn finish(self, shared: &Shared) -> Result<(), Status> {
        let Self { incoming, digest, uploader, pending } = self;
        incoming.verify().map_err(status::blob)?;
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
