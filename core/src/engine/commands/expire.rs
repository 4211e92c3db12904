//! Runs all timed work that is due: lease expiry, the end of suspensions, rechecks of caught hosts'
//! units, job sweeps, audit selection, auditor draws, dispute timeouts, rebalancing, and the
//! announcement of units whose backoff has ended.
//!
//! One `Expire` touches a bounded number of units. If more work is due, the engine requests another
//! one immediately.

use super::sweep::Sweep;
use crate::api::reply::Reply;
use crate::base::id::{HostId, JobId, ReplicaId};
use crate::base::limits::{EXPIRE_BATCH, EXPIRE_HOSTS, JOBS_OPEN_MAX};
use crate::base::time::Timestamp;
use crate::engine::state::context::{Context, Decision};
use crate::engine::state::rows::Rows;
use crate::engine::trust::reopen::{self, Reopening};
use crate::engine::trust::{audit, judge, question};
use crate::engine::unit::advance::{advance, reannounce};
use crate::engine::work::balance;
use crate::engine::work::draw::{self, Draws};
use crate::host::{Host, HostState};
use crate::store::{Store, StoreError};
use crate::unit::dispute::is_question as is_dispute_question;
use crate::unit::replica::{Failure, ReplicaState};

pub(crate) struct Loaded {
    rows: Rows,
    /// Leases that have reached their deadline.
    expired: Vec<ReplicaId>,
    /// Hosts with an expired lease, an ended suspension or a pending recheck.
    hosts: Vec<HostId>,
    reopening: Option<Reopening>,
    sweep: Option<Sweep>,
    audits: Option<audit::Page>,
    draws: Draws,
    disputes: judge::DueDisputes,
    moves: balance::Moves,
    /// The number of units whose backoff has ended, per job.
    waking: Vec<(JobId, u32)>,
}

pub(crate) fn load(store: &dyn Store, cx: &mut Context<'_>) -> Result<Loaded, StoreError> {
    let mut rows = Rows::default();
    let mut expired: Vec<ReplicaId> = Vec::new();
    let mut reopening = None;
    let mut hosts = Vec::new();
    for host in store.hosts_due(cx.now, EXPIRE_HOSTS)? {
        if reopening.is_none() {
            reopening = reopen::load(store, &mut rows, &host, cx)?;
        }
        expired.extend(host.leases.iter().filter(|lease| lease.is_due(cx.now)).map(|l| l.replica));
        hosts.push(host.id);
        rows.add_host(host);
        if expired.len() >= EXPIRE_BATCH {
            break;
        }
    }
    expired.truncate(EXPIRE_BATCH);
    for replica in &expired {
        rows.load_unit_and_hosts(store, replica.unit)?;
    }
    let sweep = Sweep::load(store, &mut rows)?;
    let audits = audit::load(store, &mut rows)?;
    let draws = draw::load(store, &mut rows, &hosts, cx)?;
    let disputes = judge::load(store, &mut rows, &hosts, cx)?;
    let moves = balance::load(store, &mut rows, cx)?;
    let waking = store.units_becoming_ready(*cx.announced_until, cx.now)?;
    Ok(Loaded { rows, expired, hosts, reopening, sweep, audits, draws, disputes, moves, waking })
}

pub(crate) fn decide(loaded: Loaded, cx: &mut Context<'_>) -> Decision {
    let Loaded { mut rows, expired, hosts, reopening, sweep, audits, draws, .. } = loaded;
    let Loaded { disputes, moves, waking, .. } = loaded;
    hosts.into_iter().for_each(|host| end_suspension(&mut rows, host, cx.now));
    for replica in &expired {
        expire_lease(&mut rows, *replica, cx);
    }
    let logged = reopening.and_then(|reopening| reopen::reopen(&mut rows, &reopening, cx));
    if let Some(sweep) = sweep {
        sweep.run(&mut rows, cx);
    }
    if let Some(audits) = audits {
        audit::select(&mut rows, audits, cx);
    }
    draw::draw(&mut rows, draws, cx);
    judge::process(&mut rows, &disputes, cx);
    balance::apply(&mut rows, moves, cx);
    for (job, count) in waking {
        cx.effects.work_ready(job, count);
    }
    while let Some(host) = cx.tracker.wakeups.pop_due(cx.now) {
        cx.effects.refill(host);
    }
    // This moves backwards if the clock was set back. Announcing a unit twice is harmless.
    *cx.announced_until = cx.now;
    let mut writes = rows.into_writes();
    writes.extend(logged);
    Decision { reply: Reply::Expired { leases: expired.len() }, writes }
}

/// The time of the next `Expire`. It is `now` if the last one left work unfinished.
pub(crate) fn next_at(store: &dyn Store, now: Timestamp) -> Result<Option<Timestamp>, StoreError> {
    let swept = store.jobs_being_swept(JOBS_OPEN_MAX)?;
    if swept.iter().any(|job| job.sweep_next().is_some()) {
        return Ok(Some(now));
    }
    if !store.jobs_settling(1)?.is_empty() || !store.updates(1)?.is_empty() {
        return Ok(Some(now));
    }
    let times = [store.next_deadline_at()?, store.next_draw_at()?, store.next_ready_at(now)?];
    let times = times.into_iter().chain([store.next_dispute_at()?]);
    Ok(times.flatten().min().map(|at| at.max(now)))
}

/// Reactivates a host whose temporary suspension has ended.
fn end_suspension(rows: &mut Rows, host: HostId, now: Timestamp) {
    match rows.host(host).state {
        HostState::Suspended { until: Some(until), .. } if until <= now => {
            rows.host_mut(host).state = HostState::Active;
        }
        HostState::Suspended { .. } | HostState::Active => {}
    }
}

fn expire_lease(rows: &mut Rows, id: ReplicaId, cx: &mut Context<'_>) {
    if is_dispute_question(id) {
        return question::expire(rows, id, cx);
    }
    let Some(host) = rows.replica(id).map(|replica| replica.host) else { return };
    let is_excluded = rows.host(host).may_receive(rows.job(id.unit.job)).is_err();
    let host = rows.host_mut(host);
    // An earlier item of this batch may have ended the unit, and with it the lease.
    let Some(lease) = host.release(id) else { return };
    let is_overdue = lease.deadline_at == lease.hard_deadline_at
        && cx.tracker.is_working(host.id)
        && !host.capabilities.is_browser();
    let state = record_expiry(host, is_excluded);
    cx.effects.abort(host.id, id);
    if let Some(replica) = rows.replica_mut(id) {
        replica.state = state;
        if !replica.has_vote() {
            return reannounce(rows, id.unit, cx);
        }
        replica.failure = is_overdue.then_some(Failure::Deadline);
    }
    advance(rows, id, cx);
}

/// Counts an expiry against the host, and returns the replica's new state. A host that is inactive
/// or has left the job's group did not miss its deadline: the engine ended its lease.
fn record_expiry(host: &mut Host, is_excluded: bool) -> ReplicaState {
    if is_excluded || !host.is_active() {
        return ReplicaState::Aborted;
    }
    host.counters.expired = host.counters.expired.saturating_add(1);
    ReplicaState::Expired
}
