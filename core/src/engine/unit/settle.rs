//! Applies the verdicts on a unit whose result was accepted: credits the hosts that agree with it,
//! and blames those that do not.

use super::{blame, payment};
use crate::base::counter;
use crate::base::id::{HostId, UnitId};
use crate::base::time::Timestamp;
use crate::engine::state::context::Context;
use crate::engine::state::rows::Rows;
use crate::trust::job_stats::Test;
use crate::unit::WorkUnit;
use crate::unit::replica::Replica;
use crate::unit::transition::Settlement;

/// Applies all consequences of a unit's end, except for updating the job's unit counters.
pub(crate) fn settle(rows: &mut Rows, id: UnitId, settlement: &Settlement, cx: &mut Context<'_>) {
    approve(rows, id, &settlement.valid, cx.now);
    record_valid_votes(rows, id, &settlement.valid);
    update_host_stats(rows, id, ResultChange::Accepted);
    for replica in replicas(rows, id, &settlement.invalid) {
        blame::blame(rows, id, &replica, cx);
    }
    let accepted = rows.unit(id).and_then(WorkUnit::first_valid).and_then(Replica::class);
    blame::reinstate_outvoted(rows, id, accepted, cx);
    payment::reconcile_caught_hosts(rows, id, accepted, cx.now);
    for late in &settlement.late {
        if let Some(replica) = rows.replica(id.replica(*late)) {
            cx.effects.recall(replica.host, id.replica(*late));
        }
    }
}

/// Counts the replicas that agree with the accepted result, and pays those that are still unpaid.
pub(crate) fn approve(rows: &mut Rows, id: UnitId, valid: &[u16], now: Timestamp) {
    let is_vote = rows.unit(id).is_some_and(|unit| unit.test == Test::Vote);
    for number in valid {
        let Some(replica) = rows.replica(id.replica(*number)) else { continue };
        // A late replica does not count towards probation: its host may have known the result.
        // `is_voice` is set if the replica counts as a vote.
        let is_compared =
            !replica.is_paid && !replica.is_overtaken && (is_vote || !replica.is_voice);
        let host = replica.host;
        rows.job_mut(id.job).tally.valid += 1;
        let host = rows.host_mut(host);
        host.counters.valid += 1;
        if is_compared {
            host.standing.compared = host.standing.compared.saturating_add(1);
        }
        payment::pay(rows, id.replica(*number), now);
    }
}

/// Records every host that contributed to an agreeing chain, so that the unit can be found and
/// rechecked if one of them is later caught.
fn record_valid_votes(rows: &mut Rows, id: UnitId, valid: &[u16]) {
    let Some(unit) = rows.unit(id) else { return };
    let valid = valid.iter().filter_map(|number| unit.replica(*number));
    let chains: Vec<u16> = valid.filter(|it| it.is_voice).map(|it| it.chain).collect();
    let contributors = unit.replicas.iter().filter(|replica| chains.contains(&replica.chain));
    let hosts: Vec<HostId> = contributors.map(|replica| replica.host).collect();
    hosts.into_iter().for_each(|host| rows.record_vote(host, id));
}

/// A change to a unit's accepted result.
#[derive(Clone, Copy)]
pub(crate) enum ResultChange {
    Accepted,
    Withdrawn,
}

/// Adds a unit to, or removes it from, the statistics of the host that first reported its result.
pub(crate) fn update_host_stats(rows: &mut Rows, id: UnitId, change: ResultChange) {
    if rows.job(id.job).policy.confidence.is_none() {
        return;
    }
    let Some(unit) = rows.unit(id) else { return };
    let (Some(host), test) = (unit.attributed_host(), unit.test) else { return };
    let stats = rows.host_stats_mut(id.job, host);
    let had_results = stats.believed > 0; // `believed`: accepted results
    *stats = match change {
        ResultChange::Accepted => stats.with(test),
        ResultChange::Withdrawn => stats.without(test),
    };
    if had_results == (stats.believed > 0) {
        return;
    }
    let job = rows.job_mut(id.job);
    job.parts = match change {
        ResultChange::Accepted => job.parts.saturating_add(1), // `parts`: hosts with audit counts
        ResultChange::Withdrawn => counter::minus(job.parts, 1),
    };
}

/// Ends the leases of replicas that are no longer needed, and tells their hosts to stop.
pub(crate) fn abort_leases(rows: &mut Rows, id: UnitId, aborted: &[u16], cx: &mut Context<'_>) {
    for replica in replicas(rows, id, aborted) {
        let replica_id = id.replica(replica.number);
        rows.host_mut(replica.host).release(replica_id);
        cx.effects.abort(replica.host, replica_id);
    }
}

fn replicas(rows: &Rows, id: UnitId, numbers: &[u16]) -> Vec<Replica> {
    let unit = rows.unit(id);
    numbers.iter().filter_map(|number| unit?.replica(*number).cloned()).collect()
}
