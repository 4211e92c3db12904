//! Copies a unit's verified result, for an identical unit of another job.

use std::collections::BTreeSet;

use crate::base::id::UnitId;
use crate::job::manifest::profile::has_working_folder;
use crate::job::{Job, JobState};
use crate::unit::replica::{Replica, ReplicaState, Usage, Verdict};
use crate::unit::{UnitState, WorkUnit, transition};

impl WorkUnit {
    /// The replicas that voted for its accepted result.
    pub(crate) fn valid_votes(&self) -> impl Iterator<Item = &Replica> {
        self.voters().filter(|replica| replica.verdict() == Some(Verdict::Valid))
    }

    fn usages(&self) -> impl Iterator<Item = Usage> {
        self.valid_votes().filter_map(Replica::usage)
    }

    /// Whether its result holds for another memory limit. One vote suffices for the refusals, since
    /// a host that resumed a checkpoint cannot tell.
    pub(crate) fn fits_memory(&self, limit_bytes: u64) -> bool {
        self.usages().any(|usage| usage.had_enough_memory)
            && self.usages().all(|usage| usage.memory_bytes_peak <= limit_bytes)
    }

    /// Whether its files fit a lower `limits.output`. A running program may use twice that.
    pub(crate) fn fits_files(&self, output_bytes_max: u64) -> bool {
        let peak = self.usages().filter_map(|usage| usage.file_bytes_peak).max();
        peak.is_some_and(|peak| peak <= output_bytes_max.saturating_mul(2))
    }

    /// Whether its result holds for any seed. Audits do not check that claim, and one false claim
    /// would give the same result to many units, so it counts only under a quorum.
    pub(crate) fn ignores_seed(&self, job: &Job) -> bool {
        let knows_file_times = !has_working_folder(job.requirement.profile)
            || self.usages().any(|usage| usage.file_bytes_peak.is_some());
        job.policy.confidence.is_none()
            && knows_file_times
            && self.usages().all(|usage| usage.ignored_seed)
    }

    /// Builds the done unit `id` with this unit's result, if that is still valid. `job` is this
    /// unit's, and `tainted` has its chains with a host that was caught.
    pub(crate) fn copy_as(&self, id: UnitId, job: &Job, tainted: &BTreeSet<u16>) -> Option<Self> {
        let canonical = self.canonical()?;
        // A cancelled job keeps the results of hosts that were caught.
        let is_untainted = |replica: &Replica| !tainted.contains(&replica.chain);
        let is_valid = match self.reused_from {
            Some(_) => tainted.is_empty(),
            None => transition::is_supported(self, &job.policy, is_untainted),
        };
        // The source had finished, but may have been reopened since.
        let is_audited = job.policy.confidence.is_none()
            || job.state == JobState::Finished
            || self.reopened == 0;
        if !is_valid || !is_audited || job.deleted_at.is_some() {
            return None;
        }
        let mut copy = Self { raised: self.raised.clone(), ..Self::new(id) };
        for vote in self.valid_votes().filter(|it| is_untainted(it)) {
            // Hosts whose checkpoints the vote continued have contributed to it.
            let chain = copy.next_number();
            let earlier = self.replicas.iter().filter(|it| it.chain == vote.chain);
            for replica in earlier.filter(|it| it.number != vote.number) {
                let replica = copy_replica(replica, copy.next_number(), chain);
                copy.add(Replica { is_voice: false, state: ReplicaState::Aborted, ..replica });
            }
            copy.add(copy_replica(vote, copy.next_number(), chain));
        }
        let first = copy.first_valid()?.number;
        let source = self.log_source().filter(|_| job.policy.log_bytes_max > 0);
        copy.replica_mut(first)?.logs = source.and_then(|it| it.logs.clone());
        if let ReplicaState::Success { outputs, .. } = &mut copy.replica_mut(first)?.state {
            *outputs = canonical.outputs().to_vec();
        }
        copy.state = UnitState::Done { canonical: first };
        copy.reused_from = Some(self.reused_from.unwrap_or(self.id));
        copy.drop_inline_outputs();
        copy.discard(self.discarded().to_vec());
        Some(copy)
    }
}

/// Copies a replica without its credit, or its signatures and checkpoints, which are bound to the
/// source's manifest.
fn copy_replica(replica: &Replica, number: u16, chain: u16) -> Replica {
    Replica {
        number,
        chain,
        is_paid: false,
        signed: None,
        sealed: None,
        resumed_from: None,
        checkpoint: None,
        logs: None,
        ..replica.clone()
    }
}
