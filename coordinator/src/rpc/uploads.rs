//! Receives blobs from callers, and charges those of strangers to their budgets.

use std::net::IpAddr;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use bytes::Bytes;
use manyhands_core::base::digest::Digest;
use manyhands_core::host::Host;
use manyhands_core::store::{Store, StoreError};
use manyhands_core::uploads::{
    Allowance, Allowances, Budgets, Charge, DailyBytes, OverBudget, Stranger,
};
use manyhands_proto::identity::PublicKey;
use tonic::Status;

use super::blobs::transferring;
use super::{Shared, engine_key, off_runtime, status};
use crate::blobs::{BlobError, Incoming};
use crate::clock;

/// The budgets of strangers. Clones share them.
#[derive(Clone, Debug)]
pub(crate) struct UploadBudgets(Arc<Mutex<Budgets>>);

impl UploadBudgets {
    pub(crate) fn new(daily: DailyBytes) -> Self {
        Self(Arc::new(Mutex::new(Budgets::new(daily))))
    }

    /// Why the results of all strangers wait, if they do.
    pub(crate) fn warning(&self) -> Option<String> {
        self.lock().is_used_up(clock::engine::now()).then(|| OverBudget::Total.to_string())
    }

    fn lock(&self) -> MutexGuard<'_, Budgets> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// A charge that is refunded when it is dropped.
struct Pending {
    budgets: UploadBudgets,
    charge: Option<Charge>,
}

impl Pending {
    fn keep(mut self) {
        self.charge = None;
    }
}

impl Drop for Pending {
    fn drop(&mut self) {
        self.charge.into_iter().for_each(|charge| self.budgets.lock().refund(charge));
    }
}

/// Who uploads.
#[derive(Clone, Copy)]
pub(super) struct Sender {
    pub(super) key: PublicKey,
    pub(super) from: IpAddr,
    pub(super) is_tab: bool,
}

/// A blob that a caller is sending. It costs nothing unless it is finished and new.
pub(super) struct Upload {
    incoming: Incoming,
    digest: Digest,
    pending: Pending,
}

impl Upload {
    pub(super) async fn begin(
        shared: &Shared,
        Sender { key, from, is_tab }: Sender,
        digest: Digest,
        size_bytes: u64,
    ) -> Result<Self, Status> {
        shared.blobs.check_size(size_bytes).map_err(too_large)?;
        let charge = match is_tab || shared.config.budgets_worker(from) {
            true => charge(shared, key, from, size_bytes).await?,
            false => None,
        };
        let pending = Pending { budgets: shared.uploads.clone(), charge };
        let blobs = shared.blobs.clone();
        let begin = move || {
            if charge.is_some() {
                blobs.check_room_for_stranger(size_bytes)?;
            }
            blobs.begin(digest, size_bytes)
        };
        Ok(Self { incoming: off_runtime(begin).await?, digest, pending })
    }

    pub(super) async fn write(mut self, chunks: Vec<Bytes>) -> Result<Self, Status> {
        off_runtime(move || {
            chunks.iter().try_for_each(|chunk| self.incoming.write(chunk))?;
            Ok(self)
        })
        .await
    }

    /// Verifies and stores the blob.
    pub(super) async fn finish(self, shared: &Shared) -> Result<(), Status> {
        let (Self { incoming, digest, pending }, blobs) = (self, shared.blobs.clone());
        let permit = blobs.write_permit(incoming.size_bytes()).await;
        transferring(permit, move || {
            let is_charged = pending.charge.is_some() && !blobs.contains(&digest);
            incoming.finish()?;
            if is_charged {
                pending.keep();
            }
            Ok(())
        })
        .await
    }
}

#[expect(clippy::needless_pass_by_value, reason = "given to map_err")]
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
    let found = shared.reader.read_unflushed(move |store| {
        let Some(host) = store.host_by_key(&key)? else { return Ok(None) };
        let is_named = store.volunteer(host.volunteer)?.is_some_and(|it| it.name.is_some());
        if is_named || store.account(&key)?.is_some_and(|account| !account.is_revoked()) {
            return Ok(None);
        }
        let known = budgets.lock().leases(host.id);
        Ok(Some((allowances(store, &host, &known)?, host)))
    });
    let Some((leases, host)) = found.await.map_err(status::engine)? else { return Ok(None) };
    let is_tab = host.capabilities.is_browser();
    let by = Stranger { host: host.id, block: shared.config.block(from), is_tab };
    let charge = shared.uploads.lock().charge(by, leases, bytes, clock::engine::now());
    charge.map(Some).map_err(|refusal| {
        tracing::info!(host = %host.id, bytes, "an upload was refused: {refusal}");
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
    known: &Allowances,
) -> Result<Allowances, StoreError> {
    let mut all = Allowances::new();
    for replica in host.leases.iter().map(|lease| lease.replica) {
        if let Some(allowance) = known.get(&replica) {
            all.insert(replica, *allowance);
        } else if let Some(job) = store.job(replica.unit.job)? {
            let (unit, is_tab) = (store.unit(replica.unit)?, host.capabilities.is_browser());
            all.insert(replica, Allowance::of(replica, &job, unit.as_ref(), is_tab));
        }
    }
    Ok(all)
}
