//! Moves work from busy hosts to idle ones. Unstarted replicas are recalled. A running replica on a
//! slow or unresponsive host is *overtaken*: an idle host computes a duplicate, if that is likely
//! to finish sooner.
//!
//! A duplicate is an ordinary replica. The first result gets the vote, and the later one is paid if
//! it agrees.

use crate::base::id::{HostId, ReplicaId};
use crate::base::time::Span;
use crate::engine::state::context::Context;
use crate::engine::state::rows::Rows;
use crate::engine::unit::advance::advance;
use crate::host::Host;
use crate::job::{Job, JobState};
use crate::schedule::host_tracker::PendingReplica;
use crate::store::{Store, StoreError};
use crate::trust::Plan;
use crate::unit::eligibility::Eligibility;
use crate::unit::replica::{Replica, ReplicaState};
use crate::unit::transition::needs_draw;
use crate::unit::{UnitState, WorkUnit};

/// Maximum number of replicas that one scan considers.
const REPLICAS_MAX: usize = 64;

/// Maximum number of idle hosts that one scan considers.
const IDLE_MAX: usize = 16;

/// A replica that would start within this time is not recalled.
const RECALL_WAIT_MIN: Span = Span(500);

/// A duplicate must be estimated to need less than this share of the original's remaining time.
const RUN_PERCENT_MAX: u64 = 66;

/// A duplicate must also save at least this much time to be worth the extra work.
const SAVING_MIN: Span = Span::seconds(1);

/// A replica is overdue after this many times its estimated CPU time. Owners may throttle hosts.
const OVERDUE_FACTOR: u64 = 10;

/// The shortest run time that is assumed for a native unit without an estimate. It gives hosts time
/// to reconnect after the coordinator has restarted.
const UNKNOWN_RUN_MIN: Span = Span::minutes(1);

/// The moves that one rebalancing scan found.
#[derive(Default)]
pub(crate) struct Moves {
    has_scanned: bool,
    recalled: Vec<PendingReplica>,
    overtaken: Vec<PendingReplica>,
}

/// Schedules a rebalancing scan, because a host has become idle.
pub(crate) fn schedule_scan(cx: &mut Context<'_>) {
    let at = cx.tracker.schedule_rebalance(cx.now);
    cx.effects.expire_at(at);
}

/// Scans other hosts' leases for work to move, if a scan is due.
pub(crate) fn load(
    store: &dyn Store,
    rows: &mut Rows,
    cx: &Context<'_>,
) -> Result<Moves, StoreError> {
    if cx.tracker.rebalance_at().is_none_or(|at| at > cx.now) {
        return Ok(Moves::default());
    }
    let mut moves = Moves { has_scanned: true, ..Moves::default() };
    let idle_slots: usize = cx.tracker.idle().map(|(_, slots)| slots).sum();
    let idle: Vec<HostId> = cx.tracker.idle().map(|(host, _)| host).take(IDLE_MAX).collect();
    idle.iter().try_for_each(|host| rows.load_host(store, *host))?;
    let limit = idle_slots.min(REPLICAS_MAX);
    for pending in cx.tracker.recallable(cx.now).into_iter().take(REPLICAS_MAX) {
        if moves.recalled.len() < limit && pending.left.minus(pending.run) > RECALL_WAIT_MIN {
            let run = best_run_time(store, rows, pending, &idle, cx)?;
            moves.recalled.extend(run.map(|_| pending));
        }
    }
    for pending in cx.tracker.slowest(cx.now, REPLICAS_MAX) {
        if moves.recalled.len() + moves.overtaken.len() >= limit {
            break;
        }
        let is_recalled = moves.recalled.iter().any(|recalled| recalled.replica == pending.replica);
        let run_max =
            Span(pending.left.0 / 100 * RUN_PERCENT_MAX).min(pending.left.minus(SAVING_MIN));
        let run = best_run_time(store, rows, pending, &idle, cx)?.filter(|run| *run < run_max);
        moves.overtaken.extend(run.filter(|_| !is_recalled).map(|_| pending));
    }
    Ok(moves)
}

/// The shortest estimated run time of the unit on an eligible idle host. `None` if there is no such
/// host, or the replica can no longer be moved.
fn best_run_time(
    store: &dyn Store,
    rows: &mut Rows,
    pending: PendingReplica,
    idle: &[HostId],
    cx: &Context<'_>,
) -> Result<Option<Span>, StoreError> {
    let id = pending.replica;
    rows.load_unit_and_hosts(store, id.unit)?;
    let Some(unit) = rows.unit(id.unit) else { return Ok(None) };
    let job = rows.job(id.unit.job);
    let is_movable = |replica: &Replica| {
        replica.state == ReplicaState::Leased && replica.has_vote() && !replica.is_overtaken
    };
    let is_open = unit.state == UnitState::Open && job.state == JobState::Open && !job.is_paused();
    if !is_open || !unit.replica(id.number).is_some_and(is_movable) {
        return Ok(None);
    }
    // A moved audit is drawn anew. An idle host could have that repeated until it is drawn itself.
    let has_result = unit.voters().any(|replica| replica.class().is_some());
    if needs_draw(unit, &job.policy, has_result) && !is_stalled(rows.host(pending.host), cx) {
        return Ok(None);
    }
    let eligible = idle.iter().filter(|host| is_eligible(rows.host(**host), unit, job, cx));
    // A native job often has a few long units, so its first report may be days away.
    let elapsed = || cx.tracker.elapsed(pending.host, id, cx.now).max(UNKNOWN_RUN_MIN);
    let assumed = job.requirement.kind.is_native().then(elapsed);
    let run_time = |host: &HostId| cx.estimates.run_time(job.id, id.unit.index, *host).or(assumed);
    Ok(eligible.filter_map(run_time).min())
}

/// Whether a host is disconnected or paused, or all its running replicas are overdue.
fn is_stalled(host: &Host, cx: &Context<'_>) -> bool {
    let is_overdue = |id: ReplicaId| {
        let elapsed = cx.tracker.elapsed(host.id, id, cx.now);
        let run = cx.estimates.run_time(id.unit.job, id.unit.index, host.id);
        (elapsed > Span::ZERO).then(|| run.is_some_and(|it| elapsed.0 / OVERDUE_FACTOR > it.0))
    };
    let running = host.leases.iter().filter_map(|lease| is_overdue(lease.replica));
    !cx.tracker.is_working(host.id) || running.reduce(|all, it| all && it) == Some(true)
}

fn is_eligible(host: &Host, unit: &WorkUnit, job: &Job, cx: &Context<'_>) -> bool {
    let plan = job.policy.confidence.as_ref().map(Plan::new);
    host.is_active()
        && unit.eligibility(host) <= Eligibility::Interrupted
        && !host.keeps_failing(job.id)
        && plan.is_none_or(|plan| host.is_trusted(plan.probation))
        && cx.tracker.fits_now(host, job).is_ok()
}

/// Recalls and overtakes the replicas that the scan found.
pub(crate) fn apply(rows: &mut Rows, moves: Moves, cx: &mut Context<'_>) {
    if !moves.has_scanned {
        return;
    }
    let has_moves = !moves.recalled.is_empty() || !moves.overtaken.is_empty();
    for PendingReplica { host, replica, .. } in moves.recalled {
        cx.effects.recall(host, replica);
        cx.tracker.record_recall(host, cx.now);
    }
    for PendingReplica { host, replica, .. } in moves.overtaken {
        overtake(rows, host, replica, cx);
    }
    cx.tracker.finish_rebalance(has_moves, cx.now);
}

/// Lets the unit get another replica in place of this one. If the host has stopped and left a
/// checkpoint, the replica is aborted so that another host can resume it. Otherwise it keeps
/// running, and may still finish first.
fn overtake(rows: &mut Rows, host: HostId, id: ReplicaId, cx: &mut Context<'_>) {
    let has_confidence = rows.job(id.unit.job).policy.confidence.is_some();
    let is_working = cx.tracker.is_working(host);
    let Some(replica) = rows.replica_mut(id) else { return };
    // The replica may have expired, or its unit ended, earlier in this command.
    if replica.state != ReplicaState::Leased || !replica.has_vote() {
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
