//! Copies a batch of results from a source job, and advances the cursor in the same transaction.
//!
//! A reused unit gets its own row, so it outlives the source job. It depends on the same hosts as
//! the original, so it is recomputed if one of them is caught. They are not paid again.

use std::collections::BTreeSet;

use crate::api::command::CopyResults;
use crate::api::reply::Reply;
use crate::base::id::UnitId;
use crate::base::limits::REUSE_BATCH;
use crate::engine::state::check;
use crate::engine::state::context::{Context, Decision};
use crate::engine::state::rows::Rows;
use crate::engine::unit::advance::end_job_if_last;
use crate::job::{JobState, ReuseCursor};
use crate::store::{Store, StoreError};
use crate::unit::replica::{Replica, ReplicaState, Verdict};
use crate::unit::{UnitState, WorkUnit, transition};

/// Returns `None` if the batch is stale, for example because the job was cancelled.
pub(crate) fn load(store: &dyn Store, batch: &CopyResults) -> Result<Option<Rows>, StoreError> {
    let job = store.job(batch.job)?.filter(|job| job.reusing == Some(batch.from));
    let Some(job) = job else { return Ok(None) };
    let mut rows = Rows::default();
    rows.add_job(job);
    for (index, source) in batch.pairs.iter().take(REUSE_BATCH) {
        rows.load_unit(store, batch.job.unit(*index))?;
        rows.load_unit_and_hosts(store, batch.from.source.unit(*source))?;
    }
    Ok(Some(rows))
}

pub(crate) fn decide(rows: Option<Rows>, batch: &CopyResults, cx: &mut Context<'_>) -> Decision {
    if let Err(refusal) = check::within("pairs", batch.pairs.len() as u64, 0, REUSE_BATCH as u64) {
        return Decision::refuse(refusal);
    }
    let Some(mut rows) = rows else { return Decision::reply_only(Reply::Copied) };
    let units_total = rows.job(batch.job).units_total;
    for (index, source) in &batch.pairs {
        let id = batch.job.unit(*index);
        let is_waiting = *index < units_total && rows.unit(id).is_none();
        if is_waiting && let Some(unit) = copy(&rows, batch.from.source.unit(*source), id) {
            insert(&mut rows, unit);
            cx.unit_changed(rows.job(batch.job), *index, true);
        }
    }
    let job = rows.job_mut(batch.job);
    let has_more = batch.until < units_total && job.counts.waiting > 0;
    job.reusing = has_more.then_some(ReuseCursor { next: batch.until, ..batch.from });
    if !has_more {
        cx.effects.work_ready(job.id, job.replicas_left());
    }
    end_job_if_last(&mut rows, batch.job, cx);
    Decision { reply: Reply::Copied, writes: rows.into_writes() }
}

/// Builds a done unit with the result of `source`, if that result is still valid.
fn copy(rows: &Rows, source: UnitId, id: UnitId) -> Option<WorkUnit> {
    let unit = rows.unit(source)?;
    let (canonical, job) = (unit.canonical()?, rows.job(source.job));
    // A cancelled job keeps the results of hosts that were caught.
    let tainted = rows.tainted_chains(source);
    let is_untainted = |replica: &Replica| !tainted.contains(&replica.chain);
    let is_valid = match unit.reused_from {
        Some(_) => tainted.is_empty(),
        None => transition::is_supported(unit, &job.policy, is_untainted),
    };
    // The source had finished, but may have been reopened since.
    let is_audited =
        job.policy.confidence.is_none() || job.state == JobState::Finished || unit.reopened == 0;
    if !is_valid || !is_audited || job.deleted_at.is_some() || !unit.discarded().is_empty() {
        return None;
    }
    let mut copy = WorkUnit { raised: unit.raised.clone(), ..WorkUnit::new(id) };
    let votes = unit.voters().filter(|it| is_untainted(it) && it.verdict() == Some(Verdict::Valid));
    for vote in votes {
        // Hosts whose checkpoints the vote continued have contributed to it.
        let chain = copy.next_number();
        let earlier =
            unit.replicas.iter().filter(|it| it.chain == vote.chain && it.number != vote.number);
        for replica in earlier {
            let replica = copy_replica(replica, copy.next_number(), chain);
            // `is_voice` is set if the replica counts as a vote.
            copy.add(Replica { is_voice: false, state: ReplicaState::Aborted, ..replica });
        }
        copy.add(copy_replica(vote, copy.next_number(), chain));
    }
    let first = copy.first_valid()?.number;
    copy.replica_mut(first)?.state = canonical.state.clone();
    copy.state = UnitState::Done { canonical: first };
    copy.reused_from = Some(unit.reused_from.unwrap_or(source));
    copy.drop_inline_outputs();
    Some(copy)
}

/// Copies a replica without its credit, or its signatures and checkpoints, which are bound to the
/// source's manifest.
fn copy_replica(replica: &Replica, number: u16, chain: u16) -> Replica {
    Replica {
        number,
        chain,
        is_paid: false,
        signed: None,
        sealed: None, // commitment hash
        resumed_from: None,
        checkpoint: None,
        ..replica.clone()
    }
}

fn insert(rows: &mut Rows, unit: WorkUnit) {
    let outputs = unit.canonical().into_iter().flat_map(Replica::outputs);
    let blobs: BTreeSet<_> = outputs.map(|output| (output.digest, output.bytes)).collect();
    let job = rows.job_mut(unit.id.job);
    job.stored_bytes =
        blobs.iter().map(|(_, bytes)| *bytes).fold(job.stored_bytes, u64::saturating_add);
    job.begun_ahead += u32::from(job.fresh_next() != Some(unit.id.index));
    job.counts.waiting -= 1;
    job.counts.done += 1;
    job.reused += 1;
    unit.hosts().for_each(|host| rows.record_vote(host, unit.id));
    rows.create_unit(unit);
}
