//! The index of results, in which a unit finds a verified result of the same computation.
//! `engine/REUSE.md` describes the design.

use crate::base::digest::Digest;
use crate::base::id::{JobId, UnitId};
use crate::base::key::Key;
use crate::job::manifest::Manifest;

/// The number of leading bytes that a key shares with its scope, so that the entries of one scope
/// are stored together.
const PREFIX_BYTES: usize = 8;

/// The part of a job's row that concerns automatic reuse.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct ReuseState {
    /// The manifest's [scope](Manifest::scope). `None` for a job of an earlier release.
    pub scope: Option<Digest>,
    /// Whether the manifest has a seed.
    pub has_seed: bool,
    /// The manifest's memory limit.
    pub memory_bytes: u64,
    /// How often a unit got a result that other jobs can reuse.
    pub results: u32,
    /// The value of `results` up to which the index is complete.
    pub indexed: u32,
    /// The oldest job whose results it reuses; `None` if it looks up none.
    pub from: Option<JobId>,
    /// Whether results are being looked up for all its units, which pauses the job.
    pub is_copying: bool,
    /// Set by `--reuse` in a stage without a seed. The results of the named workflow's stage are
    /// indexed under this seed, so that this job finds them, and no other.
    pub adopted_seed: Option<u64>,
    /// Whether a release before 0.4.0 has indexed it, and may have left the seed out of a key.
    pub is_outdated: bool,
}

/// A unit that had a verified result for a key when it was indexed.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct IndexEntry {
    /// See [`Computation::key`].
    pub key: Digest,
    /// The unit.
    pub unit: UnitId,
    /// The [inputs](crate::unit::Dataflow::inputs) that it had. The entry is void if they change.
    pub inputs: Option<Digest>,
}

/// A batch of entries for one job. The engine stores few manifests, so the caller computes them.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct IndexResults {
    /// The job.
    pub job: JobId,
    /// At most [`INDEX_BATCH`](crate::base::limits::INDEX_BATCH) entries.
    pub entries: Vec<IndexEntry>,
    /// In the last batch: the job's state from before its units were read.
    pub complete: Option<ReuseState>,
}

/// Everything that decides a unit's result, except its random seed.
#[derive(Clone, Copy, Debug)]
pub struct Computation {
    /// The job's [scope](Manifest::scope).
    pub scope: Digest,
    /// The unit's [fingerprint](Manifest::fingerprint).
    pub fingerprint: Digest,
    /// The digest of the paths and contents of its inputs from predecessors, if it is dependent.
    pub inputs: Option<Digest>,
}

impl ReuseState {
    /// The state of a new job that looks up no results.
    #[must_use]
    pub fn new(manifest: &Manifest, submitter: &Key) -> Self {
        Self {
            scope: Some(manifest.scope(submitter)),
            has_seed: manifest.seed().is_some(),
            memory_bytes: manifest.draft().app.memory_bytes_max,
            ..Self::default()
        }
    }
}

impl Computation {
    /// The key of a result that holds for this seed, or for any.
    #[must_use]
    pub fn key(&self, seed: Option<[u8; 32]>) -> Digest {
        let mut hasher = blake3::Hasher::new();
        hasher.update(self.scope.as_bytes()).update(self.fingerprint.as_bytes());
        for part in [self.inputs.map(|inputs| inputs.0), seed] {
            hasher.update(&[u8::from(part.is_some())]).update(&part.unwrap_or_default());
        }
        let mut key: [u8; 32] = hasher.finalize().into();
        key[..PREFIX_BYTES].copy_from_slice(&self.scope.0[..PREFIX_BYTES]);
        Digest(key)
    }
}

/// The least and the greatest key that a scope can have.
#[must_use]
pub fn key_range(scope: &Digest) -> [Digest; 2] {
    [u8::MIN, u8::MAX].map(|filler| {
        let mut key = *scope;
        key.0[PREFIX_BYTES..].fill(filler);
        key
    })
}
