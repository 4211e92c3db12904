//! Repairs lost files: first from the coordinator's and workers' caches, then by recomputing units.
//!
//! The repair state is not persisted. After a restart, a scan of the database finds the damage
//! again.

use std::collections::BTreeSet;
use std::fs;
use std::sync::Arc;
use std::time::Duration;

use manyhands_core::api::command::Command;
use manyhands_core::base::digest::Digest;
use manyhands_core::base::id::UnitId;
use manyhands_core::store::Store as _;
use manyhands_core::unit::replica::Replica;
use tokio::task::spawn_blocking;
use tokio::time::{Instant, sleep};

use crate::engine::EngineError;
use crate::shared::{BlobRequest, Shared, job_damage};
use crate::storage::damage::{Damage, Lost};
use crate::storage::folder::RESCAN;
use crate::storage::references::{ReferenceError, References};
use crate::sync::lock;

/// How long workers have to upload a lost output before its unit is recomputed.
const ROUND: Duration = Duration::from_secs(2);

/// Hosts that are asked per round, so that not all of them upload the same blob.
const HOSTS_PER_ROUND: usize = 8;

/// Any member can trigger a scan by requesting a missing blob, so scans may take at most 1/20 of
/// the time.
const SCAN_DUTY: u32 = 20;

/// The delay after a failed scan, which has usually spent its time waiting for an outage.
const RETRY_AFTER: Duration = Duration::from_secs(15);

/// The maximum number of damaged files that one scan logs.
const LOGGED_MAX: usize = 100;

/// Runs until dropped.
pub(crate) async fn run(shared: Arc<Shared>) {
    let (mut next_scan_at, mut last) = (Instant::now(), None);
    shared.blobs.request_scan();
    for round in 0..=u64::MAX {
        if Instant::now() >= next_scan_at && is_scan_requested(&shared) {
            let started_at = Instant::now();
            let is_success = scan(&shared).await;
            next_scan_at = match is_success {
                true => started_at + started_at.elapsed() * SCAN_DUTY,
                false => Instant::now() + RETRY_AFTER,
            };
        }
        let batch = shared.repairs.batch(last);
        last = batch.last().copied();
        restore_from_cache(&shared, &batch).await;
        request_from_workers(&shared, &batch, round).await;
        sleep(ROUND).await;
        if last.is_some()
            && let Err(error) = recompute(&shared, batch).await
        {
            tracing::warn!(%error, "cannot schedule the recomputation of lost outputs");
        }
    }
}

/// Whether a read has failed, or `manyhands coordinator scrub` has found damage.
fn is_scan_requested(shared: &Shared) -> bool {
    shared.blobs.take_scan_request() | fs::remove_file(shared.config.data_dir.join(RESCAN)).is_ok()
}

/// Returns whether the scan succeeded. If not, it requests another.
async fn scan(shared: &Shared) -> bool {
    let (blobs, secrets) = (shared.blobs.clone(), shared.secrets.clone());
    let database = shared.database.clone();
    let collect = move || -> Result<References, ReferenceError> {
        References::collect(&database.reader()?, &blobs, &secrets)
    };
    match spawn_blocking(collect).await {
        Ok(Ok(References { damage, .. })) => {
            let mut current = lock(&shared.repairs.damage);
            damage.difference(&current).take(LOGGED_MAX).for_each(|new| tracing::error!("{new}"));
            *current = damage;
            return true;
        }
        Ok(Err(error)) => tracing::error!(%error, "cannot scan the database for lost files"),
        Err(_cancelled) => {}
    }
    shared.blobs.request_scan();
    false
}

async fn restore_from_cache(shared: &Shared, batch: &[Damage]) {
    let lost: Vec<Digest> = batch.iter().filter_map(|damage| damage.blob()).collect();
    if !lost.is_empty() {
        let blobs = shared.blobs.clone();
        // Errors are ignored, since workers are asked for the blobs as well.
        let restore = move || lost.iter().try_for_each(|blob| blobs.restore_from_cache(blob));
        drop(spawn_blocking(restore).await);
    }
}

async fn request_from_workers(shared: &Shared, batch: &[Damage], round: u64) {
    let lost: Vec<_> = batch.iter().filter_map(|it| Some((it.blob()?, it.job))).collect();
    if lost.is_empty() {
        return;
    }
    let blobs = shared.reader.read(move |store| {
        let with_job = |(blob, job)| {
            let confidential = store.job(job)?.filter(|job| job.restrictions.is_confidential);
            Ok((blob, confidential.map(|job| job.id)))
        };
        lost.into_iter().map(with_job).collect()
    });
    // After an error, the next round asks again.
    if let Ok(blobs) = blobs.await {
        let groups = shared.hub.connected_locally().div_ceil(HOSTS_PER_ROUND) as u64;
        shared.repairs.request.send_replace(BlobRequest { blobs, groups, round });
    }
}

/// Drops damage that is repaired or whose job is deleted, and has the engine recompute lost
/// outputs.
async fn recompute(shared: &Shared, batch: Vec<Damage>) -> Result<(), EngineError> {
    let (blobs, secrets) = (shared.blobs.clone(), shared.secrets.clone());
    let triage = shared.reader.read(move |store| {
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
                        || outputs.all(|output| output.digest != blob || output.inline.is_some())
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
    let (resolved, mut units) = triage.await?;
    for damage in resolved {
        tracing::info!(file = %damage.file().display(), job = %damage.job, "damage resolved");
        lock(&shared.repairs.damage).remove(&damage);
        if matches!(damage.lost, Lost::Manifest(_)) {
            // The job's inputs could not be checked without its manifest.
            shared.blobs.request_scan();
        }
    }
    units.dedup();
    let mut ready = Vec::new();
    for job_units in units.chunk_by(|a, b| a.job == b.job) {
        ready.extend(runnable_units(shared, job_units).await?);
    }
    shared.engine.call(Command::Repair(ready)).await.map(drop)
}

/// Filters units of one job to those whose inputs are intact. Workers would fail on the others.
async fn runnable_units(shared: &Shared, units: &[UnitId]) -> Result<Vec<UnitId>, EngineError> {
    let Some(id) = units.first().map(|unit| unit.job) else { return Ok(Vec::new()) };
    let lost: Option<BTreeSet<Digest>> = job_damage(&lock(&shared.repairs.damage), id)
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
    let Ok(manifest) = shared.read_manifest(job.manifest).await else { return Ok(Vec::new()) };
    let has_inputs = |unit: &UnitId| {
        manifest.unit(unit.index).is_some_and(|spec| {
            let inputs = spec.inputs.iter().map(|(_, input)| input).chain(&spec.stdin);
            let mut needed = inputs.map(|input| input.digest).chain([manifest.draft().app.module]);
            !needed.any(|blob| lost.contains(&blob))
        })
    };
    Ok(units.iter().copied().filter(has_inputs).collect())
}
