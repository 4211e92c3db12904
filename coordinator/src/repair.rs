//! Repairs lost files: first from its own and workers' caches, then by recomputing units.
//!
//! Nothing of this is stored. A scan of the database finds the damage again after a restart.

use std::collections::BTreeSet;
use std::fs;
use std::ops::Bound;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use bytes::Bytes;
use manyhands_core::api::command::Command;
use manyhands_core::base::digest::Digest;
use manyhands_core::base::id::{HostId, JobId, UnitId};
use manyhands_core::base::limits::REPAIR_BATCH;
use manyhands_core::store::Store as _;
use manyhands_core::unit::replica::Replica;
use manyhands_proto::v1;
use tokio::sync::watch;
use tokio::task::spawn_blocking;
use tokio::time::{Instant, sleep};

use crate::damage::{Damage, Lost};
use crate::engine::EngineError;
use crate::folder::RESCAN;
use crate::references::{ReferenceError, References};
use crate::rpc::{Shared, read_manifest};

/// How long workers have to upload a lost output before its unit is recomputed.
const ROUND: Duration = Duration::from_secs(2);

/// Hosts that are asked in a round, so that not all of them upload the same blob.
const HOSTS_PER_ROUND: usize = 8;

/// Any member can ask for a missing blob, so scans take at most one part in so many of the time.
const SCAN_DUTY: u32 = 20;

/// The time after a failed scan, which has mostly waited for an outage.
const RETRY_AFTER: Duration = Duration::from_secs(15);

/// Damaged files that one scan logs.
const LOGGED_MAX: usize = 100;

/// The damage that is known, and the request to workers that follows from it.
#[derive(Debug, Default)]
pub(crate) struct Repairs {
    damage: Mutex<BTreeSet<Damage>>,
    request: watch::Sender<BlobRequest>,
}

/// Lost blobs, and which hosts are asked for them in this round.
#[derive(Debug, Default)]
pub(crate) struct BlobRequest {
    digests: Vec<Bytes>,
    /// Hosts are asked in so many groups, one group in a round.
    groups: u64,
    round: u64,
}

impl BlobRequest {
    /// The message for this host, if it is asked.
    pub(crate) fn for_host(&self, host: HostId) -> Option<v1::LostBlobs> {
        let is_asked = host.0.wrapping_add(self.round).is_multiple_of(self.groups.max(1));
        is_asked.then(|| v1::LostBlobs { digests: self.digests.clone() })
    }
}

impl Repairs {
    pub(crate) fn requests(&self) -> watch::Receiver<BlobRequest> {
        self.request.subscribe()
    }

    /// How many files of jobs are lost.
    pub(crate) fn count(&self) -> usize {
        self.damage().iter().map(|it| it.blob().ok_or(it)).collect::<BTreeSet<_>>().len()
    }

    pub(crate) fn has_lost_outputs(&self, job: JobId) -> bool {
        of_job(&self.damage(), job).any(|damage| damage.unit().is_some())
    }

    /// A sentence about the damage to a job, or to what one of its units needs.
    pub(crate) fn warning(&self, job: JobId, unit: Option<u32>) -> Option<String> {
        let all = self.damage();
        let mut found =
            of_job(&all, job).filter(|it| unit.zip(it.unit()).is_none_or(|(a, b)| a == b));
        let first = found.next()?;
        let more = match found.count() {
            0 => String::new(),
            more => format!(", and {more} more"),
        };
        let remedy = match first.unit() {
            Some(_) => "the grid restores outputs from a worker's cache or recomputes them",
            None => "submit the job file again, unless a worker's cache restores it",
        };
        Some(format!("{first}{more}; {remedy}"))
    }

    /// The next entries after `last`, or the first ones.
    fn batch(&self, last: Option<Damage>) -> Vec<Damage> {
        let all = self.damage();
        let after = last.map_or(Bound::Unbounded, Bound::Excluded);
        let rest = all.range((after, Bound::Unbounded));
        rest.chain(all.iter()).take(REPAIR_BATCH.min(all.len())).copied().collect()
    }

    fn damage(&self) -> MutexGuard<'_, BTreeSet<Damage>> {
        self.damage.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

fn of_job(all: &BTreeSet<Damage>, job: JobId) -> impl Iterator<Item = &Damage> {
    let first = Damage { job, lost: Lost::Manifest(Digest([0; 32])) };
    all.range(first..).take_while(move |damage| damage.job == job)
}

/// Runs until dropped.
pub(crate) async fn run(shared: Arc<Shared>) {
    let (mut next_scan_at, mut last) = (Instant::now(), None);
    shared.blobs.raise_suspicion();
    for round in 0.. {
        if Instant::now() >= next_scan_at && is_scan_wanted(&shared) {
            let began_at = Instant::now();
            let is_done = scan(&shared).await;
            next_scan_at = match is_done {
                true => began_at + began_at.elapsed() * SCAN_DUTY,
                false => Instant::now() + RETRY_AFTER,
            };
        }
        let batch = shared.repairs.batch(last);
        last = batch.last().copied();
        restore_from_cache(&shared, &batch).await;
        ask_workers(&shared, &batch, round);
        sleep(ROUND).await;
        if last.is_some()
            && let Err(error) = recompute(&shared, batch).await
        {
            tracing::warn!(%error, "repairs are delayed");
        }
    }
}

/// A read has failed, or `manyhands coordinator scrub` has found something.
fn is_scan_wanted(shared: &Shared) -> bool {
    shared.blobs.take_suspicion() | fs::remove_file(shared.config.data_dir.join(RESCAN)).is_ok()
}

/// Says whether it succeeded. Otherwise another one is wanted.
async fn scan(shared: &Shared) -> bool {
    let (blobs, secrets) = (shared.blobs.clone(), shared.secrets.clone());
    let database = shared.database.clone();
    let collect = move || -> Result<References, ReferenceError> {
        References::collect(&database.reader()?, &blobs, &secrets)
    };
    match spawn_blocking(collect).await {
        Ok(Ok(References { damage, .. })) => {
            let mut known = shared.repairs.damage();
            damage.difference(&known).take(LOGGED_MAX).for_each(|new| tracing::error!("{new}"));
            *known = damage;
            return true;
        }
        Ok(Err(error)) => tracing::error!(%error, "cannot scan the database for lost files"),
        Err(_stopped) => {}
    }
    shared.blobs.raise_suspicion();
    false
}

async fn restore_from_cache(shared: &Shared, batch: &[Damage]) {
    let lost: Vec<Digest> = batch.iter().filter_map(|damage| damage.blob()).collect();
    if !lost.is_empty() {
        let blobs = shared.blobs.clone();
        // Workers are asked in any case.
        let restore = move || lost.iter().try_for_each(|blob| blobs.restore_from_cache(blob));
        drop(spawn_blocking(restore).await);
    }
}

fn ask_workers(shared: &Shared, batch: &[Damage], round: u64) {
    let blobs = batch.iter().filter_map(|damage| damage.blob());
    let digests: Vec<Bytes> = blobs.map(|blob| Bytes::copy_from_slice(&blob.0)).collect();
    if !digests.is_empty() {
        let groups = shared.hub.connected_here().div_ceil(HOSTS_PER_ROUND) as u64;
        shared.repairs.request.send_replace(BlobRequest { digests, groups, round });
    }
}

/// Forgets what is repaired or deleted, and has the engine recompute the outputs among the rest.
async fn recompute(shared: &Shared, batch: Vec<Damage>) -> Result<(), EngineError> {
    let (blobs, secrets) = (shared.blobs.clone(), shared.secrets.clone());
    let sorted = shared.reader.read(move |store| {
        let (mut resolved, mut units) = (Vec::new(), Vec::new());
        for damage in batch {
            let unit = damage.unit().map(|index| damage.job.unit(index));
            let row = unit.map(|unit| store.unit(unit)).transpose()?.flatten();
            let canonical = row.as_ref().and_then(|row| row.canonical());
            let is_repaired = match damage.lost {
                Lost::Manifest(blob) | Lost::Input(blob) => blobs.contains(&blob),
                Lost::Secret { manifest, commitment } => {
                    matches!(secrets.verified(&manifest, commitment), Ok(Some(_)))
                }
                Lost::Output { blob, .. } => {
                    let mut outputs = canonical.into_iter().flat_map(Replica::outputs);
                    blobs.contains(&blob)
                        || outputs.all(|it| it.digest != blob || it.inline.is_some())
                }
                Lost::InlineOutput { .. } => canonical.is_none_or(Replica::has_intact_outputs),
            };
            if is_repaired || store.job(damage.job)?.is_none_or(|job| job.deleted_at.is_some()) {
                resolved.push(damage);
            } else {
                units.extend(unit);
            }
        }
        Ok((resolved, units))
    });
    let (resolved, mut units) = sorted.await?;
    for damage in resolved {
        tracing::info!(file = %damage.file().display(), job = %damage.job, "no longer damaged");
        shared.repairs.damage().remove(&damage);
        if matches!(damage.lost, Lost::Manifest(_)) {
            // Only now can its inputs be checked.
            shared.blobs.raise_suspicion();
        }
    }
    units.dedup();
    let mut ready = Vec::new();
    for of_one_job in units.chunk_by(|a, b| a.job == b.job) {
        ready.extend(with_inputs(shared, of_one_job).await?);
    }
    shared.engine.ask(Command::Repair(ready)).await.map(drop)
}

/// Those units of one job whose inputs are not lost. Workers would only fail at the others.
async fn with_inputs(shared: &Shared, units: &[UnitId]) -> Result<Vec<UnitId>, EngineError> {
    let Some(id) = units.first().map(|unit| unit.job) else { return Ok(Vec::new()) };
    let lost: Option<BTreeSet<Digest>> = of_job(&shared.repairs.damage(), id)
        .take_while(|damage| damage.unit().is_none())
        .map(|damage| if let Lost::Input(blob) = damage.lost { Some(blob) } else { None })
        .collect();
    // Without its manifest or secret, the job cannot run at all.
    let Some(lost) = lost else { return Ok(Vec::new()) };
    if lost.is_empty() {
        return Ok(units.to_vec());
    }
    let Some(job) = shared.reader.read(move |store| store.job(id)).await? else {
        return Ok(Vec::new());
    };
    let Ok(manifest) = read_manifest(shared, job.manifest).await else { return Ok(Vec::new()) };
    let has_inputs = |unit: &UnitId| {
        manifest.unit(unit.index).is_some_and(|spec| {
            let inputs = spec.inputs.iter().map(|(_, input)| input).chain(&spec.stdin);
            let mut needed = inputs.map(|input| input.digest).chain([manifest.draft().app.module]);
            !needed.any(|blob| lost.contains(&blob))
        })
    };
    Ok(units.iter().copied().filter(has_inputs).collect())
}
