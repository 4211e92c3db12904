//! Does what is due: leases that ended, units of suspended hosts and of jobs that are cancelled or computed again, hosts that
//! were suspended for a while, audits at the end of a job, lots that fall, units whose pause is over.
//!
//! One `Expire` touches a bounded number of units; if more is due, the engine asks for another one
//! at once.

use super::sweep::Sweep;
use crate::api::reply::Reply;
use crate::base::id::{HostId, JobId, ReplicaId};
use crate::base::limits::{EXPIRE_BATCH, EXPIRE_HOSTS, JOBS_OPEN_MAX};
use crate::base::time::Timestamp;
use crate::engine::ground::context::{Context, Decision};
use crate::engine::ground::rows::Rows;
use crate::engine::trust::reopen::{self, Reopening};
use crate::engine::trust::{audit, judge, question};
use crate::engine::unit::advance::{advance, announce};
use crate::engine::work::balance;
use crate::engine::work::draw::{self, Draws};
use crate::host::{Host, HostState};
use crate::store::{Store, StoreError};
use crate::unit::dispute::is_question;
use crate::unit::replica::{Failure, ReplicaState};

pub(in crate::engine) struct Loaded {
    rows: Rows,
    /// Leases that have ended.
    due: Vec<ReplicaId>,
    /// Hosts that have something due.
    hosts: Vec<HostId>,
    /// Units of a suspended host.
    reopening: Option<Reopening>,
    /// The units of a job that is cancelled or computed again, as far as they are looked at this time.
    sweep: Option<Sweep>,
    /// Answers among which audits are to be drawn.
    audits: Option<audit::Page>,
    draws: Draws,
    disputes: judge::Due,
    /// What others are to compute for whoever holds it.
    balance: balance::Found,
    /// Units whose pause is over, by job.
    waking: Vec<(JobId, u32)>,
}

pub(in crate::engine) fn load(
    store: &dyn Store,
    cx: &mut Context<'_>,
) -> Result<Loaded, StoreError> {
    let mut rows = Rows::default();
    let mut due: Vec<ReplicaId> = Vec::new();
    let mut reopening = None;
    let mut hosts = Vec::new();
    for host in store.hosts_due(cx.now, EXPIRE_HOSTS)? {
        if reopening.is_none() {
            reopening = reopen::load(store, &mut rows, &host)?;
        }
        due.extend(host.leases.iter().filter(|lease| lease.is_due(cx.now)).map(|l| l.replica));
        hosts.push(host.id);
        rows.add_host(host);
        if due.len() >= EXPIRE_BATCH {
            break;
        }
    }
    due.truncate(EXPIRE_BATCH);
    for replica in &due {
        rows.find_unit_and_hosts(store, replica.unit)?;
    }
    let sweep = Sweep::load(store, &mut rows)?;
    let audits = audit::load(store, &mut rows)?;
    let draws = draw::load(store, &mut rows, &hosts, cx)?;
    let disputes = judge::load(store, &mut rows, &hosts, cx)?;
    let balance = balance::load(store, &mut rows, cx)?;
    let waking = store.units_waking(*cx.announced_until, cx.now)?;
    Ok(Loaded { rows, due, hosts, reopening, sweep, audits, draws, disputes, balance, waking })
}

pub(in crate::engine) fn decide(loaded: Loaded, cx: &mut Context<'_>) -> Decision {
    let Loaded { mut rows, due, hosts, reopening, sweep, audits, draws, .. } = loaded;
    let Loaded { disputes, balance, waking, .. } = loaded;
    hosts.into_iter().for_each(|host| let_on(&mut rows, host, cx.now));
    for replica in &due {
        expire(&mut rows, *replica, cx);
    }
    if let Some(reopening) = reopening {
        reopen::reopen(&mut rows, &reopening, cx);
    }
    if let Some(sweep) = sweep {
        sweep.go_on(&mut rows, cx);
    }
    if let Some(audits) = audits {
        audit::settle(&mut rows, audits, cx);
    }
    draw::draw(&mut rows, draws, cx);
    judge::move_on(&mut rows, &disputes, cx);
    balance::balance(&mut rows, balance, cx);
    for (job, count) in waking {
        cx.effects.work_ready(job, count);
    }
    while let Some(host) = cx.crowd.wakeups.pop_due(cx.now) {
        cx.effects.refill(host);
    }
    // Also back, if the machine's clock was set back: what is announced twice does no harm.
    *cx.announced_until = cx.now;
    Decision { reply: Reply::Expired { leases: due.len() }, writes: rows.into_writes() }
}

/// When there is something to expire next; now, if this time there was too much for one go.
pub(in crate::engine) fn next_at(
    store: &dyn Store,
    now: Timestamp,
) -> Result<Option<Timestamp>, StoreError> {
    let swept = store.jobs_swept(JOBS_OPEN_MAX)?;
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

/// A host that was suspended for a while may try again.
fn let_on(rows: &mut Rows, host: HostId, now: Timestamp) {
    match rows.host(host).state {
        HostState::Suspended { until: Some(until), .. } if until <= now => {
            rows.host_mut(host).state = HostState::Active;
        }
        HostState::Suspended { .. } | HostState::Active => {}
    }
}

fn expire(rows: &mut Rows, id: ReplicaId, cx: &mut Context<'_>) {
    if is_question(id) {
        return question::lapse(rows, id, cx);
    }
    let Some(replica) = rows.unit(id.unit).and_then(|unit| unit.replica(id.number)) else {
        return;
    };
    let (number, host) = (id.number, replica.host);
    let host = rows.host_mut(host);
    // An earlier item of this batch may have ended the unit, and with it the lease.
    let Some(lease) = host.release(id) else { return };
    let is_overdue = lease.deadline_at == lease.hard_deadline_at
        && cx.crowd.is_working(host.id)
        && !host.capabilities.is_browser();
    let state = lost(host);
    cx.effects.abort(host.id, id);
    if let Some(replica) = rows.unit_mut(id.unit).replica_mut(number) {
        replica.state = state;
        if !replica.is_voice {
            return announce(rows, id.unit, cx);
        }
        replica.failure = is_overdue.then_some(Failure::Deadline);
    }
    advance(rows, id, cx);
}

/// A host that was suspended or forgotten did not miss its deadline: its leases were taken back.
fn lost(host: &mut Host) -> ReplicaState {
    if !host.is_active() {
        return ReplicaState::Aborted;
    }
    host.counters.expired = host.counters.expired.saturating_add(1);
    ReplicaState::Expired
}
