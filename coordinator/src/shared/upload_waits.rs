//! The hosts whose results cannot be uploaded now, so that `why` can name the cause.

use std::collections::BTreeMap;
use std::sync::Mutex;
use std::time::{Duration, Instant};

use manyhands_core::base::id::JobId;
use manyhands_core::base::key::Key;
use manyhands_core::base::time::Timestamp;
use manyhands_core::host::Host;
use manyhands_core::query;
use manyhands_core::schedule::forecast::Wait;
use manyhands_core::store::{Store, StoreError};

use crate::engine::{EngineError, Reader};
use crate::sync::lock;

/// A worker repeats a refused upload at least every minute.
const REFUSAL_LIFETIME: Duration = Duration::from_secs(3 * 60);

/// Why a key cannot upload.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum UploadWait {
    /// The disk has no room for this many bytes.
    Disk(u64),
    /// An upload budget is used up, with this message.
    Quota(String),
    /// The host's owner forbids transfers for now.
    DataLimit,
}

/// The latest cause for each key. Only this coordinator's callers are known.
#[derive(Debug, Default)]
pub(crate) struct UploadWaits(Mutex<BTreeMap<Key, (UploadWait, Instant)>>);

impl UploadWaits {
    pub(crate) fn set(&self, key: Key, wait: UploadWait) {
        lock(&self.0).insert(key, (wait, Instant::now()));
    }

    /// Forgets the key's cause, if it `is_over`.
    pub(crate) fn clear(&self, key: &Key, is_over: impl FnOnce(&UploadWait) -> bool) {
        let mut waits = lock(&self.0);
        if waits.get(key).is_some_and(|(wait, _)| is_over(wait)) {
            waits.remove(key);
        }
    }

    /// Whether an upload was recently refused for lack of disk space.
    pub(crate) fn is_disk_full(&self) -> bool {
        self.current().values().any(|wait| matches!(wait, UploadWait::Disk(_)))
    }

    fn current(&self) -> BTreeMap<Key, UploadWait> {
        let mut waits = lock(&self.0);
        waits.retain(|_, (wait, at)| {
            *wait == UploadWait::DataLimit || at.elapsed() < REFUSAL_LIFETIME
        });
        waits.iter().map(|(key, (wait, _))| (*key, wait.clone())).collect()
    }

    /// The upload for which a job or workflow is waiting, if any.
    pub(crate) async fn of_job(
        &self,
        reader: &Reader,
        id: JobId,
    ) -> Result<Option<Wait>, EngineError> {
        let waits = self.current();
        if waits.is_empty() {
            return Ok(None);
        }
        reader.read(move |store| find(store, &waits, id)).await
    }
}

/// A full disk stops every host in turn. Other causes matter only if no other host is at work.
fn find(
    store: &dyn Store,
    waits: &BTreeMap<Key, UploadWait>,
    id: JobId,
) -> Result<Option<Wait>, StoreError> {
    let Some(job) = store.job(id)? else { return Ok(None) };
    let mut stages = query::stages(store, &job)?;
    stages.retain(|stage| !stage.is_ended());
    let has_lease = |host: &Host| {
        host.leases.iter().any(|lease| stages.iter().any(|it| it.id == lease.replica.unit.job))
    };
    // Every lease has a deadline, so this finds the holders by an index.
    let mut hosts = store.hosts_due(Timestamp(u64::MAX), usize::MAX)?;
    hosts.retain(has_lease);
    if hosts.is_empty() {
        for key in waits.iter().filter(|it| *it.1 == UploadWait::DataLimit).map(|it| it.0) {
            let fits = |host: &Host| stages.iter().any(|stage| host.fits(stage).is_ok());
            hosts.extend(store.host_by_key(key)?.filter(fits));
        }
    }
    let causes: Vec<&UploadWait> = hosts.iter().filter_map(|host| waits.get(&host.key)).collect();
    let disk = causes.iter().find(|it| matches!(it, UploadWait::Disk(_)));
    let cause = disk.or_else(|| causes.first().filter(|_| causes.len() == hosts.len()));
    Ok(cause.map(|cause| match cause {
        UploadWait::Disk(bytes) => Wait::DiskFull(*bytes),
        UploadWait::Quota(message) => Wait::UploadQuota(message.clone()),
        UploadWait::DataLimit => Wait::DataLimit(causes.len()),
    }))
}
