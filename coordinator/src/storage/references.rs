//! Finds the blobs that the database refers to, and which of the needed ones are lost.

use std::collections::BTreeSet;

use manyhands_core::base::digest::Digest;
use manyhands_core::base::id::JobId;
use manyhands_core::base::limits::PAGE_MAX;
use manyhands_core::job::Job;
use manyhands_core::job::manifest::Manifest;
use manyhands_core::store::{Store, StoreError};
use manyhands_core::unit::WorkUnit;
use manyhands_core::unit::dispute::Dispute;
use manyhands_core::unit::replica::Replica;
use manyhands_proto::convert::{MANIFEST_BYTES_MAX, decode_manifest};
use manyhands_store::OpenError;

use super::blobs::{BlobError, Blobs};
use super::damage::{Damage, Lost};
use super::secrets::Secrets;

/// The blobs that jobs and disputes refer to.
#[derive(Debug, Default)]
pub(crate) struct References {
    /// Not all of these are files: checkpoints and outvoted outputs may be absent.
    blobs: BTreeSet<Digest>,
    /// Whether references may be missing, as when a manifest cannot be read.
    pub(crate) is_partial: bool,
    pub(crate) damage: BTreeSet<Damage>,
}

type IsStored<'a> = &'a dyn Fn(&Digest) -> Result<bool, BlobError>;

/// Why the references cannot be collected.
#[derive(Debug, thiserror::Error)]
pub(crate) enum ReferenceError {
    #[error(transparent)]
    Open(#[from] OpenError),
    #[error(transparent)]
    Store(#[from] StoreError),
    #[error(transparent)]
    Blobs(#[from] BlobError),
}

impl References {
    /// Reads all jobs and units. Manifests are verified; other blobs only have to exist. A blob
    /// that gains its first reference meanwhile is protected by its grace period.
    pub(crate) fn collect(
        store: &dyn Store,
        blobs: &Blobs,
        secrets: &Secrets,
    ) -> Result<Self, ReferenceError> {
        let (mut references, jobs) = (Self::default(), all_jobs(store)?);
        let inventory = blobs.inventory()?;
        let is_stored = |blob: &Digest| Ok(inventory.contains(blob) || blobs.size(blob)?.is_some());
        for job in &jobs {
            references.add_inputs(job, blobs, &is_stored, secrets)?;
            references.add_units(store, job.id, &is_stored)?;
        }
        mark_disputes(store, &jobs, &mut references.blobs)?;
        Ok(references)
    }

    /// The blobs of one job, which may have been deleted.
    pub(crate) fn of_job(
        store: &dyn Store,
        job: &Job,
        blobs: &Blobs,
        secrets: &Secrets,
    ) -> Result<BTreeSet<Digest>, ReferenceError> {
        let mut references = Self::default();
        references.add_inputs(job, blobs, &|blob| Ok(blobs.contains(blob)), secrets)?;
        references.add_units(store, job.id, &|_| Ok(true))?;
        Ok(references.blobs)
    }

    fn add_units(
        &mut self,
        store: &dyn Store,
        job: JobId,
        is_stored: IsStored<'_>,
    ) -> Result<(), ReferenceError> {
        let mut next = Some(0);
        while let Some(from) = next {
            let units = store.units(job, from, PAGE_MAX)?;
            units.iter().try_for_each(|unit| self.add_unit(unit, is_stored))?;
            next = units.get(PAGE_MAX - 1).and_then(|last| last.id.index.checked_add(1));
        }
        Ok(())
    }

    /// Whether a blob must be retained. While a manifest is lost, any blob may be an input.
    pub(crate) fn may_need(&self, blob: &Digest) -> bool {
        self.is_partial || self.refers_to(blob)
    }

    pub(crate) fn refers_to(&self, blob: &Digest) -> bool {
        self.blobs.contains(blob)
    }

    /// One message per lost file. A blob that several jobs share is reported once.
    pub(crate) fn problems(&self) -> Vec<String> {
        let mut seen = BTreeSet::new();
        let is_new = |damage: &&Damage| damage.blob().is_none_or(|blob| seen.insert(blob));
        let lost = self.damage.iter().filter(is_new);
        lost.map(ToString::to_string).collect()
    }

    /// Inputs are retained until the job is deleted, since units may be recomputed or audited.
    fn add_inputs(
        &mut self,
        job: &Job,
        blobs: &Blobs,
        is_stored: IsStored<'_>,
        secrets: &Secrets,
    ) -> Result<(), BlobError> {
        let mut record_loss = |lost| self.damage.insert(Damage { job: job.id, lost });
        self.blobs.insert(job.manifest);
        let manifest = is_stored(&job.manifest)?;
        let manifest = match manifest.then(|| blobs.get(&job.manifest, MANIFEST_BYTES_MAX as u64)) {
            None | Some(Err(BlobError::NotHeld(_) | BlobError::Damaged(_))) => {
                record_loss(Lost::Manifest(job.manifest));
                self.is_partial = true;
                return Ok(());
            }
            Some(bytes) => decode_manifest(&bytes?),
        };
        let Ok(manifest) = manifest else { return Ok(()) };
        for input in manifest_blobs(&manifest) {
            self.blobs.insert(input);
            if !is_stored(&input)? {
                record_loss(Lost::Input(input));
            }
        }
        if let Some(commitment) = manifest.draft().secret
            && secrets.verified(&job.manifest, commitment)?.is_none()
        {
            record_loss(Lost::Secret { manifest: job.manifest, commitment });
        }
        Ok(())
    }

    fn add_unit(&mut self, unit: &WorkUnit, is_stored: IsStored<'_>) -> Result<(), BlobError> {
        // While a unit is recomputed, its new outputs reuse the discarded names, so nothing is
        // excluded.
        let discarded = if unit.canonical().is_some() { unit.discarded() } else { &[] };
        unit.replicas.iter().for_each(|replica| mark_replica(replica, discarded, &mut self.blobs));
        let (job, index) = (unit.id.job, unit.id.index);
        let Some(canonical) = unit.canonical() else { return Ok(()) };
        if !canonical.has_intact_outputs() {
            self.damage.insert(Damage { job, lost: Lost::InlineOutput { unit: index } });
            return Ok(());
        }
        for blob in output_blobs(canonical, discarded) {
            if !is_stored(&blob)? {
                self.damage.insert(Damage { job, lost: Lost::Output { unit: index, blob } });
            }
        }
        Ok(())
    }
}

/// All jobs that were not deleted.
pub(crate) fn all_jobs(store: &dyn Store) -> Result<Vec<Job>, StoreError> {
    let mut jobs: Vec<Job> = Vec::new();
    loop {
        let page = store.jobs(None, jobs.last().map(|job| job.id), PAGE_MAX)?;
        let is_last = page.len() < PAGE_MAX;
        jobs.extend(page);
        if is_last {
            return Ok(jobs);
        }
    }
}

/// The distinct blobs that a manifest refers to.
pub(crate) fn manifest_blobs(manifest: &Manifest) -> Vec<Digest> {
    let files = manifest.files().map(|file| file.digest);
    files.chain([manifest.draft().app.module]).collect::<BTreeSet<_>>().into_iter().collect()
}

/// Marks the checkpoints from which a dispute's parties and judges resume.
fn mark_disputes(
    store: &dyn Store,
    jobs: &[Job],
    referenced: &mut BTreeSet<Digest>,
) -> Result<(), StoreError> {
    let ids: BTreeSet<JobId> = jobs.iter().map(|job| job.id).collect();
    let mut after = None;
    loop {
        let disputes = store.disputes(after, PAGE_MAX)?;
        let Some(last) = disputes.last() else { return Ok(()) };
        after = Some(last.unit);
        let disputes = disputes.iter().filter(|dispute| ids.contains(&dispute.unit.job));
        let states = disputes.flat_map(Dispute::states);
        referenced.extend(states.map(|state| state.digest));
    }
}

/// The outputs that are stored as blobs.
fn output_blobs(replica: &Replica, discarded: &[String]) -> impl Iterator<Item = Digest> {
    let blobs = replica.outputs().iter().filter(|output| output.inline.is_none());
    blobs.filter(|output| !discarded.contains(&output.name)).map(|output| output.digest)
}

fn mark_replica(replica: &Replica, discarded: &[String], referenced: &mut BTreeSet<Digest>) {
    referenced.extend(output_blobs(replica, discarded));
    let checkpoints = replica.resumed_from.iter().chain(&replica.checkpoint);
    referenced.extend(checkpoints.map(|checkpoint| checkpoint.digest));
}

#[cfg(test)]
mod tests {
    use std::path::{Path, PathBuf};
    use std::time::Duration;

    use manyhands_core::store::Write;
    use manyhands_core::store::conformance::{disputed, rows};
    use manyhands_core::unit::replica::{CheckpointRef, Output, ReplicaState, Usage, Verdict};
    use manyhands_store::SqliteStore;

    use super::*;
    use crate::storage::blobs::BlobStats;

    /// A job whose manifest is `manifest` and whose first unit wrote `output`.
    fn rows_that_refer_to(manifest: Digest, output: Digest) -> Vec<Write> {
        let job = Job { manifest, ..rows::job(1) };
        let (answer, verdict) = (output, Verdict::Valid);
        let outputs = vec![Output::blob("a", output, 1)];
        let usage = Usage::default();
        let state = ReplicaState::Success { outputs, answer, usage, verdict };
        let mut unit = rows::unit(job.id.unit(0));
        unit.replicas = vec![Replica { state, ..rows::replica(0) }];
        vec![Write::PutJob(Box::new(job)), Write::PutUnit(unit)]
    }

    fn database(dir: &Path, writes: Vec<Write>) -> PathBuf {
        let path = dir.join("c.db");
        let mut store = SqliteStore::open(&path).unwrap();
        store.begin().unwrap();
        store.apply(writes).unwrap();
        store.commit().unwrap();
        path
    }

    fn sweep(blobs: &Blobs, database: &Path) -> BlobStats {
        let (store, secrets) = (SqliteStore::open_reader(database), Secrets::existing("".into()));
        let references = References::collect(&store.unwrap(), blobs, &secrets).unwrap();
        blobs.sweep(|digest| references.may_need(digest)).unwrap().removed
    }

    #[test]
    fn sweep_retains_checkpoints_of_disputes() {
        let dir = tempfile::tempdir().unwrap();
        let blobs = Blobs::open(&dir.path().join("blobs"), 1_000, Duration::ZERO).unwrap();
        let [state, orphan, other] =
            [b"a state", b"another", b"a third"].map(|bytes| blobs.put(bytes).unwrap());
        let mut dispute = disputed::active_dispute(JobId(1).unit(0), &[]);
        if let Some(active) = &mut dispute.under_way {
            let checkpoint = CheckpointRef { digest: state, step: 1, bytes: 7, state_hash: orphan };
            active.parties[0].state = Some(checkpoint);
        }
        let mut writes = rows_that_refer_to(other, other);
        writes.push(Write::PutDispute(Box::new(dispute)));
        let path = database(dir.path(), writes);
        sweep(&blobs, &path);
        assert_eq!(blobs.missing(&[state, orphan]).unwrap(), [orphan]);
    }

    #[test]
    fn nothing_is_swept_while_a_manifest_is_damaged() {
        let dir = tempfile::tempdir().unwrap();
        let blobs = Blobs::open(&dir.path().join("blobs"), 1_000, Duration::ZERO).unwrap();
        let [manifest, input] = [b"manifest", b"an input"].map(|bytes| blobs.put(bytes).unwrap());
        std::fs::write(blobs.path(&manifest), "manifesT").unwrap();
        sweep(&blobs, &database(dir.path(), rows_that_refer_to(manifest, manifest)));
        assert_eq!(blobs.missing(&[manifest, input]).unwrap(), [manifest]);
    }

    #[test]
    fn sweep_retains_referenced_blobs() {
        let dir = tempfile::tempdir().unwrap();
        let blobs = Blobs::open(&dir.path().join("blobs"), 1_000, Duration::ZERO).unwrap();
        let [manifest, output, orphan] =
            [b"no manifest", b"some output", b"left behind"].map(|b| blobs.put(b).unwrap());
        let path = database(dir.path(), rows_that_refer_to(manifest, output));
        let swept = sweep(&blobs, &path);
        assert_eq!((swept.blobs, swept.bytes), (1, 11));
        assert_eq!(blobs.missing(&[manifest, output, orphan]).unwrap(), [orphan]);
    }
}
