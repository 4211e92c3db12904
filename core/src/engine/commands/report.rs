//! A host ends leases: outcomes are noted, and units that have a quorum now are validated.

use crate::api::command::{Outcome, ReplicaReport, Report, Signed};
use crate::api::refusal::Refusal;
use crate::api::reply::{Reply, Reported};
use crate::base::counter;
use crate::base::id::{HostId, JobId, ReplicaId};
use crate::base::limits::BATCH_MAX;
use crate::engine::ground::context::{Context, Decision};
use crate::engine::ground::rows::Rows;
use crate::engine::ground::{check, outcome};
use crate::engine::trust::compare::compare;
use crate::engine::trust::question;
use crate::engine::trust::reopen::has_answer;
use crate::engine::unit::advance::{advance, announce};
use crate::engine::unit::{equivocation, late};
use crate::engine::work::fair_share;
use crate::host::Host;
use crate::host::errors::HostErrors;
use crate::store::{Store, StoreError};
use crate::trust::commitment::{Commitment, Salt};
use crate::unit::dispute::is_question;
use crate::unit::replica::{Failure, Replica, ReplicaState, Usage, Verdict, answer};
use crate::unit::{UnitState, WorkUnit};

pub(in crate::engine) fn load(store: &dyn Store, report: &Report) -> Result<Rows, StoreError> {
    let mut rows = Rows::default();
    if rows.find_host(store, report.host)? {
        for item in report.reports.iter().take(BATCH_MAX) {
            rows.find_unit_and_hosts(store, item.replica.unit)?;
        }
    }
    Ok(rows)
}

pub(in crate::engine) fn decide(mut rows: Rows, report: Report, cx: &mut Context<'_>) -> Decision {
    let refusal = match rows.find(report.host) {
        None => Err(Refusal::UnknownHost(report.host)),
        Some(host) => {
            check::remembered(host).and_then(|()| check::batch("reports", report.reports.len()))
        }
    };
    if let Err(refusal) = refusal {
        return Decision::refuse(refusal);
    }
    rows.host_mut(report.host).seen_at = cx.now;
    let reports = report.reports.into_iter();
    let reported =
        reports.map(|item| one(&mut rows, report.host, item, cx).unwrap_or_else(Reported::Refused));
    let reply = Reply::Reported(reported.collect());
    Decision { reply, writes: rows.into_writes() }
}

fn one(
    rows: &mut Rows,
    host: HostId,
    item: ReplicaReport,
    cx: &mut Context<'_>,
) -> Result<Reported, Refusal> {
    let id = item.replica;
    check::active(rows.host(host), cx.now)?;
    let unit = rows.unit(id.unit).ok_or(Refusal::UnknownLease(id))?;
    equivocation::check_manifest(rows, id, item.signed.as_deref())?;
    if is_question(id) {
        return question::take(rows, host, item, cx);
    }
    let ReplicaReport { outcome, signed, salt, .. } = item;
    let replica = unit.replica(id.number).ok_or(Refusal::UnknownLease(id))?;
    if replica.host != host {
        // Somebody else has it since it was given back, and this is told again.
        let is_known = outcome == Outcome::Returned;
        return is_known
            .then_some(Reported::Duplicate)
            .ok_or(Refusal::WrongHost { replica: id, host });
    }
    if !is_awaited(unit, replica) {
        let told = already(id, replica, &outcome);
        equivocation::keep(rows, id, id, &outcome, signed);
        return told;
    }
    // A unit that its host chose stays marked, or the host could retake it and be believed alone.
    if outcome == Outcome::Returned && replica.sealed.is_none() {
        give_back(rows, id, cx);
        return Ok(Reported::Accepted);
    }
    // Its lease had ended, and others have answered since.
    let is_late = replica.is_voice && unit.state != UnitState::Open;
    let policy = rows.job(id.unit.job).policy;
    outcome::check(id, &outcome, &policy)?;
    check_sealed(rows, id, replica, &outcome, salt.as_deref())?;
    // What went on from a checkpoint tells of a part only.
    if let (Outcome::Success { usage, .. }, None) = (&outcome, &replica.resumed_from) {
        cx.estimates.note(rows.job(id.unit.job), id.unit.index, host, *usage);
    }
    fair_share::take_in(rows, id, &outcome, cx);
    end_lease(rows, id, outcome, signed, cx);
    let Some(replica) = rows.unit_mut(id.unit).replica_mut(id.number) else {
        return Ok(Reported::Accepted);
    };
    if is_late {
        replica.comes_late();
    }
    if replica.is_voice {
        advance(rows, id, cx);
    } else {
        compare(rows, id, cx);
        announce(rows, id.unit, cx);
    }
    Ok(Reported::Accepted)
}

/// Notes how a replica ended, and that its host does not have it any more.
fn end_lease(
    rows: &mut Rows,
    id: ReplicaId,
    outcome: Outcome,
    signed: Option<Box<Signed>>,
    cx: &mut Context<'_>,
) {
    let failure = failure(rows, id, &outcome);
    let Some(host) = rows.unit(id.unit).and_then(|unit| Some(unit.replica(id.number)?.host)) else {
        return;
    };
    let host = rows.host_mut(host);
    let was_expired = host.release(id).is_none();
    note_health(host, id.unit.job, &outcome, cx);
    let Some(replica) = rows.unit_mut(id.unit).replica_mut(id.number) else { return };
    replica.state = ended(outcome);
    if replica.is_lost() {
        replica.failure = failure.or(replica.failure);
        return;
    }
    (replica.signed, replica.failure) = (signed.map(|signed| Box::new(signed.proof)), None);
    if was_expired {
        late::abort_retake(rows, id, cx);
    }
}

/// Whether an outcome counts against the unit's limit of replicas.
fn failure(rows: &Rows, id: ReplicaId, outcome: &Outcome) -> Option<Failure> {
    let unit = rows.unit(id.unit)?;
    let replica = unit.replica(id.number).filter(|replica| replica.is_voice)?;
    if rows.host(replica.host).capabilities.is_browser() {
        return None;
    }
    if !matches!(outcome, Outcome::HostError { .. }) {
        return outcome.machine_limit().map(|_| Failure::Limit);
    }
    let was_healthy = rows.host(replica.host).backoff(id.unit.job).is_none();
    let is_first =
        !unit.failed_by(Failure::HostError).any(|it| it.party().is_one_with(replica.party()));
    (was_healthy && is_first).then_some(Failure::HostError)
}

/// A host error extends the host's backoff in the job, and a run that ended otherwise resets it.
fn note_health(host: &mut Host, job: JobId, outcome: &Outcome, cx: &mut Context<'_>) {
    match outcome {
        Outcome::HostError { message } => {
            host.counters.error = host.counters.error.saturating_add(1);
            let pauses = (cx.settings.backoff_base, cx.settings.backoff_max);
            let errors = HostErrors::after(host.errors.take(), job, message, pauses, cx.now);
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

/// A replica that was not begun is as if its host never had it.
fn give_back(rows: &mut Rows, id: ReplicaId, cx: &mut Context<'_>) {
    let Some(replica) = rows.unit_mut(id.unit).replica_mut(id.number) else { return };
    let (host, is_voice) = (replica.host, replica.is_voice);
    let is_newcomers = !is_voice && !replica.is_overtaken;
    replica.give_back();
    fair_share::undo(rows.job(id.unit.job), cx);
    rows.host_mut(host).release(id);
    let tally = &mut rows.job_mut(id.unit.job).tally;
    tally.leased = counter::minus(tally.leased, 1);
    tally.compared = counter::minus(tally.compared, u32::from(is_newcomers));
    if is_voice {
        advance(rows, id, cx);
    } else {
        announce(rows, id.unit, cx);
    }
}

/// Whether a report of this replica still counts: it is leased, or it is late and there is
/// something to compare it with or to count it for.
fn is_awaited(unit: &WorkUnit, replica: &Replica) -> bool {
    match &replica.state {
        ReplicaState::Leased => true,
        ReplicaState::Expired => {
            let is_of_use = unit.state == UnitState::Open || has_answer(unit);
            is_of_use && late::may_report(unit, replica)
        }
        ReplicaState::Success { .. }
        | ReplicaState::AppError { .. }
        | ReplicaState::HostError { .. }
        | ReplicaState::Aborted
        | ReplicaState::Returned => false,
    }
}

/// The same report again is fine, since the first reply may have been lost.
fn already(id: ReplicaId, replica: &Replica, outcome: &Outcome) -> Result<Reported, Refusal> {
    let (is_same, refusal) = match &replica.state {
        ReplicaState::Success { answer: known, usage: Usage { work, .. }, .. } => (
            matches!(outcome, Outcome::Success { outputs, usage }
                if *known == answer(outputs) && *work == usage.work),
            Refusal::ReportedDifferently(id),
        ),
        ReplicaState::AppError { error: known, usage: Usage { work, .. }, .. } => (
            matches!(outcome, Outcome::AppError { error, usage, .. }
                if known == error && *work == usage.work),
            Refusal::ReportedDifferently(id),
        ),
        ReplicaState::HostError { message: known } => (
            matches!(outcome, Outcome::HostError { message } if known == message)
                || outcome.machine_limit().is_some_and(|limit| *known == limit.to_string()),
            Refusal::ReportedDifferently(id),
        ),
        ReplicaState::Aborted => (matches!(outcome, Outcome::Aborted), Refusal::LeaseExpired(id)),
        ReplicaState::Leased | ReplicaState::Expired | ReplicaState::Returned => {
            (false, Refusal::LeaseExpired(id))
        }
    };
    // Whoever gives back what was taken from them agrees.
    if is_same || matches!(outcome, Outcome::Returned) {
        Ok(Reported::Duplicate)
    } else {
        Err(refusal)
    }
}

fn ended(outcome: Outcome) -> ReplicaState {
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
        // Refused before, where it was not asked for.
        Outcome::Aborted | Outcome::Returned | Outcome::Replayed { .. } => ReplicaState::Aborted,
    }
}

/// Whether an answer to a unit that its host chose itself is the one that it had before it came back.
fn check_sealed(
    rows: &Rows,
    id: ReplicaId,
    replica: &Replica,
    outcome: &Outcome,
    salt: Option<&Salt>,
) -> Result<(), Refusal> {
    let (Some(sealed), Some(class)) = (replica.sealed.as_deref(), outcome.class()) else {
        return Ok(());
    };
    let (manifest, host) = (rows.job(id.unit.job).manifest, rows.host(replica.host).key);
    let made = Commitment { manifest, unit: id.unit.index, host, sealed: *sealed };
    let is_opened = salt.is_some_and(|salt| made.opens_to(class, salt));
    if is_opened { Ok(()) } else { Err(Refusal::NotAsSealed(id)) }
}
