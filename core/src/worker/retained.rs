//! Checkpoints that a worker keeps after their lease has ended, in case it gets the unit again.
//!
//! Votes must be independent. A checkpoint that builds on another host's checkpoint may therefore
//! be resumed only under a lease that continues the same computation. A checkpoint that this host
//! computed from the first step may be resumed under any lease.

use crate::api::reply::LeaseGrant;
use crate::base::digest::Digest;
use crate::unit::replica::CheckpointRef;

/// Maximum retained checkpoints; the oldest is dropped first.
const RETAINED_MAX: usize = 256;

/// The digest of a unit's manifest and dependent inputs, and the unit's index. Unlike a job number,
/// this survives a restore from a backup.
pub type UnitKey = (Digest, u32);

/// The last checkpoint of an ended lease.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Retained {
    /// The unit that the checkpoint belongs to.
    pub unit: UnitKey,
    /// The checkpoint.
    pub checkpoint: CheckpointRef,
    /// A lease must resume from one of these checkpoints. Empty if this host computed every step.
    pub lineage: Vec<Digest>,
}

impl Retained {
    /// Describes a lease's last checkpoint, given the digests `uploaded` under that lease. Returns
    /// `None` for a replay.
    #[must_use]
    pub fn new(
        manifest: Digest,
        grant: &LeaseGrant,
        checkpoint: CheckpointRef,
        uploaded: &[Digest],
    ) -> Option<Self> {
        let lineage =
            grant.resume_from.map_or_else(Vec::new, |base| [&[base.digest], uploaded].concat());
        let unit = (manifest, grant.replica.unit.index);
        grant.replay.is_none().then_some(Self { unit, checkpoint, lineage })
    }
}

/// At most one checkpoint for each unit, oldest first.
#[derive(Debug, Default)]
pub struct RetainedCheckpoints(Vec<Retained>);

impl RetainedCheckpoints {
    /// Replaces the unit's checkpoint. Returns the unit that was evicted, if any.
    pub fn insert(&mut self, retained: Retained) -> Option<UnitKey> {
        self.remove(retained.unit);
        self.0.push(retained);
        (self.0.len() > RETAINED_MAX).then(|| self.0.remove(0).unit)
    }

    /// Drops the unit's checkpoint; `false` if there was none.
    pub fn remove(&mut self, unit: UnitKey) -> bool {
        self.0.extract_if(.., |retained| retained.unit == unit).next().is_some()
    }

    /// Whether the blob is a retained checkpoint.
    #[must_use]
    pub fn contains(&self, blob: Digest) -> bool {
        self.0.iter().any(|retained| retained.checkpoint.digest == blob)
    }

    /// The blobs of all retained checkpoints.
    pub fn blobs(&self) -> impl Iterator<Item = Digest> {
        self.0.iter().map(|retained| retained.checkpoint.digest)
    }

    /// The checkpoint that may be resumed under this lease.
    #[must_use]
    pub fn resumable(&self, manifest: Digest, grant: &LeaseGrant) -> Option<CheckpointRef> {
        let unit = (manifest, grant.replica.unit.index);
        let Retained { checkpoint, lineage, .. } = self.0.iter().find(|it| it.unit == unit)?;
        let is_continued = grant.resume_from.is_some_and(|base| lineage.contains(&base.digest));
        (grant.replay.is_none() && (lineage.is_empty() || is_continued)).then_some(*checkpoint)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::base::id::JobId;
    use crate::base::time::Timestamp;
    use crate::host::lease::Replay;

    const MANIFEST: Digest = Digest([0; 32]);

    fn checkpoint(step: u8) -> CheckpointRef {
        let digest = Digest([step; 32]);
        CheckpointRef { digest, step: step.into(), bytes: 1, state_hash: digest }
    }

    fn grant(resume: Option<u8>) -> LeaseGrant {
        LeaseGrant {
            inputs: None,
            expected_cpu: None,
            allows_tier: false,
            replica: JobId(1).unit(7).replica(0),
            deadline_at: Timestamp(1),
            hard_deadline_at: Timestamp(1),
            resume_from: resume.map(checkpoint),
            replay: None,
            raised: Default::default(),
        }
    }

    /// Retains the checkpoint at step 9 of a lease that uploaded its checkpoint at step 5.
    fn retained(grant: &LeaseGrant) -> RetainedCheckpoints {
        let retained = Retained::new(MANIFEST, grant, checkpoint(9), &[checkpoint(5).digest]);
        RetainedCheckpoints(retained.into_iter().collect())
    }

    #[test]
    fn inherited_history_is_resumed_only_within_its_chain() {
        let resumes = |first| {
            [None, Some(2), Some(3), Some(5)]
                .map(|next| retained(&grant(first)).resumable(MANIFEST, &grant(next)).is_some())
        };
        assert_eq!(resumes(None), [true; 4]);
        assert_eq!(resumes(Some(2)), [false, true, false, true]);
    }

    #[test]
    fn replays_and_other_jobs_share_no_checkpoints() {
        let replay = Some(Replay { until_step: 20, keep_state: false });
        let (plain, replay) = (grant(None), LeaseGrant { replay, ..grant(None) });
        assert_eq!(retained(&plain).resumable(MANIFEST, &replay), None);
        assert_eq!(retained(&replay).resumable(MANIFEST, &plain), None);
        assert_eq!(retained(&plain).resumable(Digest([1; 32]), &plain), None);
    }

    #[test]
    fn oldest_checkpoint_is_dropped_at_the_limit() {
        let mut all = retained(&grant(None));
        let first = all.0[0].clone();
        let others = (100..)
            .take(RETAINED_MAX)
            .map(|index| Retained { unit: (MANIFEST, index), ..first.clone() });
        assert_eq!(others.filter_map(|it| all.insert(it)).collect::<Vec<_>>(), [first.unit]);
    }
}
