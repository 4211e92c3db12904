//! Records the outcomes that a host reports, and validates the units that now have a quorum.

use crate::api::command::{Outcome, ReplicaReport, Report, Signed};
use crate::api::refusal::Refusal;
use crate::api::reply::{Reply, Reported};
use crate::base::counter;
use crate::base::id::{HostId, ReplicaId, UnitId};
use crate::base::limits::BATCH_MAX;
use crate::base::time::Timestamp;
use crate::engine::state::context::{Context, Decision};
use crate::engine::state::rows::Rows;
use crate::engine::state::{check, outcome};
use crate::engine::trust::compare::compare;
use crate::engine::trust::question;
use crate::engine::trust::reopen::has_result;
use crate::engine::unit::advance::{advance, reannounce};
use crate::engine::unit::{equivocation, late};
use crate::engine::work::fair_share;
use crate::host::Host;
use crate::host::errors::{DECLINED, HostErrors, Pauses};
use crate::internal::CommitmentMismatch;
use crate::store::{Store, StoreError};
use crate::trust::commitment::{Commitment, Salt};
use crate::unit::dispute::is_question as is_dispute_question;
use crate::unit::logs::Logs;
use crate::unit::replica::{Failure, Replica, ReplicaState, Usage, Verdict, answer};
use crate::unit::{UnitState, WorkUnit};

pub(crate) fn load(store: &dyn Store, report: &Report) -> Result<Rows, StoreError> {
    let mut rows = Rows::default();
    if rows.try_load_host(store, report.host)? {
        for item in report.reports.iter().take(BATCH_MAX) {
            rows.load_unit_and_hosts(store, item.replica.unit)?;
        }
    }
    Ok(rows)
}

pub(crate) fn decide(mut rows: Rows, report: Report, cx: &mut Context<'_>) -> Decision {
    let host = rows.get_host(report.host).ok_or(Refusal::UnknownHost(report.host));
    let batch = check::batch("reports", report.reports.len());
    if let Err(refusal) = host.and_then(check::not_erased).and(batch) {
        return Decision::refuse(refusal);
    }
    rows.host_mut(report.host).seen_at = cx.now;
    let reports = report.reports.into_iter();
    let reported = reports
        .map(|item| report_one(&mut rows, report.host, item, cx).unwrap_or_else(Reported::Refused));
    let reply = Reply::Reported(reported.collect());
    Decision { reply, writes: rows.into_writes() }
}

fn report_one(
    rows: &mut Rows,
    host: HostId,
    item: ReplicaReport,
    cx: &mut Context<'_>,
) -> Result<Reported, Refusal> {
    let id = item.replica;
    check::active(rows.host(host), cx.now)?;
    let unit = rows.unit(id.unit).ok_or(Refusal::UnknownLease(id))?;
    rows.host(host).may_receive(rows.job(id.unit.job)).or(Err(Refusal::LeaseExpired(id)))?;
    equivocation::check_manifest(rows, id, item.signed.as_deref())?;
    if is_dispute_question(id) {
        return question::report(rows, host, item, cx);
    }
    let ReplicaReport { outcome, signed, salt, logs, .. } = item;
    let replica = unit.replica(id.number).ok_or(Refusal::UnknownLease(id))?;
    if replica.host != host {
        // The return may be a repeat, and the replica's number since reused for another host.
        let is_repeat = outcome == Outcome::Returned;
        let refusal = Refusal::WrongHost { replica: id, host };
        return if is_repeat { Ok(Reported::Duplicate) } else { Err(refusal) };
    }
    if !accepts_report(unit, replica) {
        let reply = check_repeat(id, replica, &outcome);
        equivocation::record_evidence(rows, id, id, &outcome, signed);
        return reply;
    }
    // A self-assigned replica must leave a trace, or its host could lease the unit again and have
    // its result accepted unchecked.
    if outcome == Outcome::Returned && replica.commitment().is_none() {
        return_replica(rows, id, cx);
        return Ok(Reported::Accepted);
    }
    // The lease had expired, and other hosts have decided the unit since.
    let is_late = replica.has_vote() && unit.state != UnitState::Open;
    let policy = rows.job(id.unit.job).policy;
    outcome::check(id, &outcome, &policy)?;
    check_commitment(rows, id, replica, &outcome, salt.as_deref())?;
    // A resumed run covers only part of the unit, so it would distort the estimate.
    if let (Outcome::Success { usage, .. }, None) = (&outcome, &replica.resumed_from) {
        cx.estimates.record(rows.job(id.unit.job), id.unit.index, host, *usage);
    }
    if let Outcome::Success { usage, .. } | Outcome::AppError { usage, .. } = &outcome {
        cx.estimates.record_pace(rows.job(id.unit.job), *usage, cx.now);
    }
    fair_share::charge_report(rows, id, &outcome, cx);
    end_lease(rows, id, outcome, signed, cx);
    record_details(rows, id, logs, cx.now);
    let Some(replica) = rows.replica_mut(id) else {
        return Ok(Reported::Accepted);
    };
    if is_late {
        replica.remove_vote();
    }
    if replica.has_vote() {
        advance(rows, id, cx);
    } else {
        compare(rows, id, cx);
        reannounce(rows, id.unit, cx);
    }
    Ok(Reported::Accepted)
}

/// Records a replica's outcome, and removes the lease from its host.
fn end_lease(
    rows: &mut Rows,
    id: ReplicaId,
    outcome: Outcome,
    signed: Option<Box<Signed>>,
    cx: &mut Context<'_>,
) {
    let failure = classify_failure(rows, id, &outcome);
    let Some(host) = rows.replica(id).map(|replica| replica.host) else { return };
    let is_confidential = rows.job(id.unit.job).restrictions.is_confidential;
    let host = rows.host_mut(host);
    let was_expired = host.release(id).is_none();
    update_host_errors(host, id.unit, is_confidential, &outcome, cx);
    let Some(replica) = rows.replica_mut(id) else { return };
    if let (Outcome::AppError { usage, .. }, Some(_)) = (&outcome, outcome.machine_limit()) {
        replica.usage_at_limit = Some(Box::new(*usage));
    }
    replica.state = replica_state(outcome);
    if replica.is_lost() {
        replica.failure = failure.or(replica.failure);
        return;
    }
    (replica.signed, replica.failure) = (signed.map(|signed| Box::new(signed.proof)), None);
    if was_expired {
        late::abort_newer_attempt(rows, id, cx);
    }
}

/// Records when a replica was reported, and what it printed. Logs count as the job's storage.
fn record_details(rows: &mut Rows, id: ReplicaId, logs: Option<Box<Logs>>, now: Timestamp) {
    let (unit, job) = rows.unit_in_job(id.unit);
    let Some(replica) = unit.replica(id.number) else { return };
    let keeps_logs = job.policy.log_bytes_max > 0 && job.deleted_at.is_none();
    let is_success = matches!(replica.state, ReplicaState::Success { .. });
    let logs = logs.filter(|_| keeps_logs);
    let logs = logs.and_then(|it| Logs::new(&it.stderr, if is_success { "" } else { &it.stdout }));
    let logs = logs.filter(|logs| !unit.has_logs(replica, logs));
    let bytes = logs.as_ref().map_or(0, |logs| logs.size_bytes() as u64);
    if let Some(replica) = unit.replica_mut(id.number) {
        (replica.reported_at, replica.logs) = (Some(now.max(replica.leased_at)), logs);
    }
    if bytes > 0 {
        let job = rows.job_mut(id.unit.job);
        job.stored_bytes = job.stored_bytes.saturating_add(bytes);
    }
}

/// Classifies the outcome as a failure, if it counts against the unit's limit of replicas.
fn classify_failure(rows: &Rows, id: ReplicaId, outcome: &Outcome) -> Option<Failure> {
    let unit = rows.unit(id.unit)?;
    let replica = unit.replica(id.number).filter(|replica| replica.has_vote())?;
    if rows.host(replica.host).capabilities.is_browser() {
        return None;
    }
    let Outcome::HostError { message } = outcome else {
        return outcome.machine_limit().map(|_| Failure::Limit);
    };
    if message.starts_with(DECLINED) {
        return None;
    }
    let was_healthy = rows.host(replica.host).backoff(id.unit.job).is_none();
    let is_first =
        !unit.failed_by(Failure::HostError).any(|it| it.party().is_same_party(replica.party()));
    (was_healthy && is_first).then_some(Failure::HostError)
}

/// Extends the host's backoff in the job after a host error, and resets it after a result.
fn update_host_errors(
    host: &mut Host,
    unit: UnitId,
    is_confidential: bool,
    outcome: &Outcome,
    cx: &mut Context<'_>,
) {
    let job = unit.job;
    match outcome {
        Outcome::HostError { message } => {
            let is_fault = !message.starts_with(DECLINED);
            host.counters.error = host.counters.error.saturating_add(is_fault.into());
            let pauses = Pauses { base: cx.settings.backoff_base, max: cx.settings.backoff_max };
            // A host's last error is shown with other jobs, and to every administrator.
            let hint =
                || format!("an error in a confidential job; see `manyhands why unit {unit}`");
            let message = if is_confidential { &hint() } else { message };
            let errors = HostErrors::with_error(host.errors.take(), job, message, &pauses, cx.now);
            host.errors = Some(Box::new(errors));
        }
        Outcome::Success { .. } | Outcome::AppError { .. } => {
            if host.paused_until(job, cx.now).is_some() {
                cx.effects.refill(host.id);
            }
            host.errors.take_if(|errors| errors.recover(job, cx.now));
        }
        Outcome::Aborted | Outcome::Returned | Outcome::Replayed { .. } => {}
    }
}

/// Undoes the lease of a replica that was returned unstarted.
fn return_replica(rows: &mut Rows, id: ReplicaId, cx: &mut Context<'_>) {
    let Some(replica) = rows.replica_mut(id) else { return };
    let host = replica.host;
    let has_vote = replica.has_vote();
    let is_probation = !has_vote && !replica.is_overtaken;
    replica.return_unstarted();
    fair_share::refund(rows.job(id.unit.job), cx);
    rows.host_mut(host).release(id);
    let tally = &mut rows.job_mut(id.unit.job).tally;
    tally.leased = counter::minus(tally.leased, 1);
    tally.compared = counter::minus(tally.compared, u32::from(is_probation));
    if has_vote {
        advance(rows, id, cx);
    } else {
        reannounce(rows, id.unit, cx);
    }
}

/// Whether a report for this replica can still be accepted: it is leased, or it has expired and its
/// result can still be counted or compared.
fn accepts_report(unit: &WorkUnit, replica: &Replica) -> bool {
    match &replica.state {
        ReplicaState::Leased => true,
        ReplicaState::Expired => {
            let is_useful = unit.state == UnitState::Open || has_result(unit);
            is_useful && late::may_report(unit, replica)
        }
        ReplicaState::Success { .. }
        | ReplicaState::AppError { .. }
        | ReplicaState::HostError { .. }
        | ReplicaState::Aborted
        | ReplicaState::Returned => false,
    }
}

/// Checks a report for a replica that has already ended. Repeating a report is allowed, since the
/// first reply may have been lost.
fn check_repeat(id: ReplicaId, replica: &Replica, outcome: &Outcome) -> Result<Reported, Refusal> {
    let (is_same, refusal) = match &replica.state {
        ReplicaState::Success { answer: recorded, usage: Usage { work, .. }, .. } => (
            matches!(outcome, Outcome::Success { outputs, usage }
                if *recorded == answer(outputs) && *work == usage.work),
            Refusal::ReportedDifferently(id),
        ),
        ReplicaState::AppError { error: recorded, usage: Usage { work, .. }, .. } => (
            matches!(outcome, Outcome::AppError { error, usage, .. }
                if recorded == error && *work == usage.work),
            Refusal::ReportedDifferently(id),
        ),
        ReplicaState::HostError { message: recorded } => (
            matches!(outcome, Outcome::HostError { message } if recorded == message)
                || outcome.machine_limit().is_some_and(|limit| *recorded == limit.to_string()),
            Refusal::ReportedDifferently(id),
        ),
        ReplicaState::Aborted => (matches!(outcome, Outcome::Aborted), Refusal::LeaseExpired(id)),
        ReplicaState::Leased | ReplicaState::Expired | ReplicaState::Returned => {
            (false, Refusal::LeaseExpired(id))
        }
    };
    // Returning a replica whose lease has already ended is harmless.
    if is_same || matches!(outcome, Outcome::Returned) {
        Ok(Reported::Duplicate)
    } else {
        Err(refusal)
    }
}

fn replica_state(outcome: Outcome) -> ReplicaState {
    if let Some(limit) = outcome.machine_limit() {
        return ReplicaState::HostError { message: limit.to_string() };
    }
    let verdict = Verdict::Inconclusive;
    match outcome {
        Outcome::Success { mut outputs, usage } => {
            outputs.sort_by(|a, b| a.name.cmp(&b.name));
            let answer = answer(&outputs);
            ReplicaState::Success { outputs, answer, usage, verdict }
        }
        Outcome::AppError { error, message, usage } => {
            ReplicaState::AppError { error, message, usage, verdict }
        }
        Outcome::HostError { message } => ReplicaState::HostError { message },
        // `outcome::check` has already refused `Replayed` for ordinary replicas.
        Outcome::Aborted | Outcome::Returned | Outcome::Replayed { .. } => ReplicaState::Aborted,
    }
}

/// Checks that the result of a self-assigned unit matches the commitment in its host's claim.
fn check_commitment(
    rows: &Rows,
    id: ReplicaId,
    replica: &Replica,
    outcome: &Outcome,
    salt: Option<&Salt>,
) -> Result<(), Refusal> {
    let (Some(result_hash), Some(class)) = (replica.commitment(), outcome.class()) else {
        return Ok(());
    };
    let manifest = rows.job(id.unit.job).manifest;
    let host = rows.host(replica.host).key;
    let commitment = Commitment { manifest, unit: id.unit.index, host, sealed: *result_hash };
    let is_match = salt.is_some_and(|salt| commitment.matches(class, salt));
    if is_match { Ok(()) } else { Err(CommitmentMismatch(id)) }
}
