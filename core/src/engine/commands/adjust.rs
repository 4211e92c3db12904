//! Holds or releases a job, or changes its priority or deadline. The manifest does not change.

use std::collections::BTreeSet;

use crate::api::command::Adjust;
use crate::api::refusal::Refusal;
use crate::api::reply::Reply;
use crate::base::id::{HostId, JobId};
use crate::base::limits::{DEADLINE_MS_MAX, LEASE_MS_MIN};
use crate::base::time::Span;
use crate::engine::state::check;
use crate::engine::state::context::{Context, Decision};
use crate::engine::state::rows::Rows;
use crate::host::lease::Lease;
use crate::job::Job;
use crate::store::{Store, StoreError};
use crate::unit::dispute::is_question as is_dispute_question;

pub(crate) struct Loaded {
    rows: Rows,
    holders: BTreeSet<HostId>,
}

pub(crate) fn load(
    store: &dyn Store,
    adjust: &Adjust,
    cx: &Context<'_>,
) -> Result<Result<Loaded, Refusal>, StoreError> {
    let Some(job) = store.job(adjust.job)? else { return Ok(Err(Refusal::UnknownJob(adjust.job))) };
    if let Err(refusal) = validate(&job, adjust) {
        return Ok(Err(refusal));
    }
    let (mut rows, holders) = (Rows::default(), cx.tracker.holders(job.id, cx.now));
    rows.add_job(job);
    holders.iter().try_for_each(|host| rows.load_host(store, *host))?;
    Ok(Ok(Loaded { rows, holders }))
}

fn validate(job: &Job, adjust: &Adjust) -> Result<(), Refusal> {
    if job.submitter != adjust.by {
        return Err(Refusal::NotSubmitter(job.id));
    }
    if job.deleted_at.is_some() {
        return Err(Refusal::Deleted(job.id));
    }
    // Priority and deadline also apply to a later retry.
    let is_for_retry = adjust.is_held.is_none() && job.counts.done < job.units_total;
    if (job.is_ended() || job.is_cancelled()) && !is_for_retry {
        return Err(Refusal::Ended(job.id));
    }
    let within = |it: Span| check::within("deadline_ms", it.0, LEASE_MS_MIN.0, DEADLINE_MS_MAX.0);
    adjust.deadline_ms.map_or(Ok(()), within)
}

pub(crate) fn decide(
    loaded: Result<Loaded, Refusal>,
    adjust: Adjust,
    cx: &mut Context<'_>,
) -> Decision {
    let mut loaded = match loaded {
        Ok(loaded) => loaded,
        Err(refusal) => return Decision::refuse(refusal),
    };
    if let Some(priority) = adjust.priority {
        loaded.rows.job_mut(adjust.job).policy.priority = priority;
    }
    if let Some(deadline) = adjust.deadline_ms {
        set_deadline(&mut loaded, adjust.job, deadline, cx);
    }
    match (loaded.rows.job(adjust.job).held_at, adjust.is_held) {
        (None, Some(true)) => hold(&mut loaded, adjust.job, cx),
        (Some(_), Some(false)) => {
            let job = loaded.rows.job_mut(adjust.job);
            job.held_at = None;
            cx.effects.work_ready(job.id, job.replicas_left());
        }
        _ => {}
    }
    cx.effects.job_changed(adjust.job);
    Decision { reply: Reply::Adjusted, writes: loaded.rows.into_writes() }
}

/// Puts a job on hold. Hosts finish the replicas that they have started, and return the others.
fn hold(loaded: &mut Loaded, job: JobId, cx: &mut Context<'_>) {
    loaded.rows.job_mut(job).held_at = Some(cx.now);
    for host in &loaded.holders {
        let leases = loaded.rows.host(*host).leases.iter();
        for lease in leases.filter(|lease| is_replica_of(lease, job)) {
            cx.effects.recall(*host, lease.replica);
        }
    }
}

/// A longer deadline extends the running leases. A shorter one applies to new leases only.
fn set_deadline(loaded: &mut Loaded, job: JobId, deadline: Span, cx: &Context<'_>) {
    let policy = &mut loaded.rows.job_mut(job).policy;
    let extension = deadline.minus(policy.deadline_ms);
    policy.deadline_ms = deadline;
    policy.lease_ms = policy.lease_ms.max(cx.settings.lease_min).min(deadline);
    for host in loaded.holders.iter().filter(|_| extension > Span::ZERO) {
        let leases = loaded.rows.host_mut(*host).leases.iter_mut();
        for lease in leases.filter(|lease| is_replica_of(lease, job)) {
            let extended = lease.hard_deadline_at.plus(extension).min(cx.now.plus(deadline));
            lease.hard_deadline_at = lease.hard_deadline_at.max(extended);
        }
    }
}

fn is_replica_of(lease: &Lease, job: JobId) -> bool {
    lease.replica.unit.job == job && !is_dispute_question(lease.replica)
}
