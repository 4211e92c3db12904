//! Hosts idle, and others hold what they have not begun, or are slow or silent. What was not begun is called back; of what was,
//! idle hosts compute another copy, if that is likely to end sooner.
//!
//! A copy is an ordinary replica, given as any other: in a job with a confidence who checks an answer is still drawn. Whose answer
//! comes first counts, and whoever answers later is paid if they agree.

use crate::base::id::{HostId, ReplicaId};
use crate::base::time::Span;
use crate::engine::ground::context::Context;
use crate::engine::ground::rows::Rows;
use crate::engine::unit::advance::advance;
use crate::host::Host;
use crate::job::{Job, JobState};
use crate::schedule::host_tracker::PendingReplica;
use crate::store::{Store, StoreError};
use crate::trust::Plan;
use crate::unit::eligibility::Eligibility;
use crate::unit::replica::{Replica, ReplicaState};
use crate::unit::{UnitState, WorkUnit};

/// Replicas that one look considers, at most.
const LOOKED_AT_MAX: usize = 64;

/// Idle hosts that are considered for them.
const IDLE_MAX: usize = 16;

/// What a host would begin so soon is not called back.
const SOON: Span = Span(500);

/// A copy is made only if it is likely to end before this share of what the first one still takes, in percent.
const SOONER_PERCENT: u64 = 66;

/// And only if it is likely to end so much sooner: anything else is not worth the work.
const SOONER_MIN: Span = Span::seconds(1);

/// What one look found.
#[derive(Default)]
pub(in crate::engine) struct Found {
    is_look: bool,
    called: Vec<PendingReplica>,
    overtaken: Vec<PendingReplica>,
}

/// A host has nothing to do: what others hold is looked at.
pub(in crate::engine) fn look_soon(cx: &mut Context<'_>) {
    let at = cx.crowd.look_soon(cx.now);
    cx.effects.due(at);
}

/// Looks at what others hold, if it is time to.
pub(in crate::engine) fn load(
    store: &dyn Store,
    rows: &mut Rows,
    cx: &Context<'_>,
) -> Result<Found, StoreError> {
    if cx.crowd.looks_at().is_none_or(|at| at > cx.now) {
        return Ok(Found::default());
    }
    let mut found = Found { is_look: true, ..Found::default() };
    let lacking: usize = cx.crowd.idle().map(|(_, slots)| slots).sum();
    let idle: Vec<HostId> = cx.crowd.idle().map(|(host, _)| host).take(IDLE_MAX).collect();
    idle.iter().try_for_each(|host| rows.load_host(store, *host))?;
    let most = lacking.min(LOOKED_AT_MAX);
    for awaited in cx.crowd.in_store(cx.now).into_iter().take(LOOKED_AT_MAX) {
        if found.called.len() < most && awaited.left.minus(awaited.run) > SOON {
            let taker = taker(store, rows, awaited, &idle, cx)?;
            found.called.extend(taker.map(|_run| awaited));
        }
    }
    for awaited in cx.crowd.slowest(cx.now, LOOKED_AT_MAX) {
        if found.called.len() + found.overtaken.len() >= most {
            break;
        }
        let is_called = found.called.iter().any(|called| called.replica == awaited.replica);
        let worth = Span(awaited.left.0 / 100 * SOONER_PERCENT).min(awaited.left.minus(SOONER_MIN));
        let taker = taker(store, rows, awaited, &idle, cx)?.filter(|run| *run < worth);
        found.overtaken.extend(taker.filter(|_| !is_called).map(|_run| awaited));
    }
    Ok(found)
}

/// How long the quickest of the idle hosts takes for a unit that another one holds; none if it is for none of them.
fn taker(
    store: &dyn Store,
    rows: &mut Rows,
    awaited: PendingReplica,
    idle: &[HostId],
    cx: &Context<'_>,
) -> Result<Option<Span>, StoreError> {
    let id = awaited.replica;
    rows.find_unit_and_hosts(store, id.unit)?;
    let Some(unit) = rows.unit(id.unit) else { return Ok(None) };
    let job = rows.job(id.unit.job);
    let is_awaited = |replica: &Replica| {
        replica.state == ReplicaState::Leased && replica.is_voice && !replica.is_overtaken
    };
    let is_open = unit.state == UnitState::Open && job.state == JobState::Open && !job.is_paused();
    if !is_open || !unit.replica(id.number).is_some_and(is_awaited) {
        return Ok(None);
    }
    let able = idle.iter().filter(|host| may_have(rows.host(**host), unit, job));
    let runs = able.filter_map(|host| cx.estimates.of(job.id, id.unit.index, *host));
    Ok(runs.min())
}

fn may_have(host: &Host, unit: &WorkUnit, job: &Job) -> bool {
    let plan = job.policy.confidence.as_ref().map(Plan::new);
    host.is_active()
        && unit.eligibility(host) <= Eligibility::Interrupted
        && !host.keeps_failing(job.id)
        && plan.is_none_or(|plan| host.has_standing(plan.probation))
        && host.fits(job).is_ok()
}

/// Calls back what was found, and lets others compute the rest, too.
pub(in crate::engine) fn balance(rows: &mut Rows, found: Found, cx: &mut Context<'_>) {
    if !found.is_look {
        return;
    }
    let has_found = !found.called.is_empty() || !found.overtaken.is_empty();
    for PendingReplica { host, replica, .. } in found.called {
        cx.effects.call_back(host, replica);
        cx.crowd.called(host, cx.now);
    }
    for PendingReplica { host, replica, .. } in found.overtaken {
        overtake(rows, (host, replica), cx);
    }
    cx.crowd.looked(has_found, cx.now);
}

/// The unit waits for this replica no longer. A program with steps goes on elsewhere from where its host saved it, if that one
/// computes nothing now; else its host may still be the first to answer.
fn overtake(rows: &mut Rows, (host, id): (HostId, ReplicaId), cx: &mut Context<'_>) {
    let has_confidence = rows.job(id.unit.job).policy.confidence.is_some();
    let is_working = cx.crowd.is_working(host);
    let Some(replica) = rows.unit_mut(id.unit).replica_mut(id.number) else { return };
    // It may have expired, or its unit ended, earlier in this command.
    if replica.state != ReplicaState::Leased || !replica.is_voice {
        return;
    }
    if !is_working && !has_confidence && replica.checkpoint.is_some() {
        replica.state = ReplicaState::Aborted;
        rows.host_mut(host).release(id);
        cx.effects.abort(host, id);
    } else {
        replica.is_overtaken = true;
    }
    advance(rows, id, cx);
}
