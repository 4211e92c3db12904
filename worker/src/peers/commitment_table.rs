//! Stores commitments: signed statements that a worker has finished a self-assigned unit.

use std::collections::{BTreeMap, BTreeSet};

use manyhands_core::base::digest::Digest;
use manyhands_core::worker::self_assign::{CHOSEN_MAX, Commitment, Done};
use manyhands_proto::chosen::SignedCommitment;

/// The limit on jobs whose commitments are tracked.
const JOBS_MAX: usize = 16;

/// The commitments for each job in which this worker self-assigns units, by manifest.
#[derive(Debug, Default)]
pub(super) struct CommitmentTable(BTreeMap<Digest, JobCommitments>);

#[derive(Debug, Default)]
struct JobCommitments {
    local: Vec<SignedCommitment>,
    /// The units that peers claim to have finished.
    done: Done,
}

impl CommitmentTable {
    /// Tracks exactly these jobs from now on.
    pub(super) fn set_jobs(&mut self, jobs: &BTreeSet<Digest>) {
        self.0.retain(|manifest, _| jobs.contains(manifest));
        for manifest in jobs.iter().take(JOBS_MAX) {
            self.0.entry(*manifest).or_default();
        }
    }

    pub(super) fn commit(&mut self, signed: SignedCommitment) {
        if let Some(job) = self.0.get_mut(&signed.commitment.manifest)
            && job.local.len() < CHOSEN_MAX
        {
            job.local.push(signed);
        }
    }

    /// This worker's commitments in a job.
    pub(super) fn local(&self, manifest: &Digest) -> &[SignedCommitment] {
        self.0.get(manifest).map_or(&[], |job| &job.local)
    }

    pub(super) fn manifests(&self) -> Vec<Digest> {
        self.0.keys().copied().collect()
    }

    pub(super) fn is_done_by_peer(&self, manifest: &Digest, unit: u32) -> bool {
        self.0.get(manifest).is_some_and(|job| job.done.has(unit))
    }

    pub(super) fn add_from_peer(&mut self, manifest: &Digest, commitments: &[Commitment]) {
        if let Some(job) = self.0.get_mut(manifest) {
            commitments.iter().for_each(|commitment| _ = job.done.hear(commitment));
        }
    }
}
