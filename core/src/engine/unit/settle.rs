//! Settles a unit whose result was accepted: decides who is paid, who is blamed, and whose record
//! improves.
//!
//! | replica | credit | its host's record |
//! |---|---|---|
//! | matches the accepted result | paid once | one more valid result |
//! | differs from it | revoked | a strike, or a suspension |
//! | differs, but resumed another host's checkpoint | revoked | unchanged |
//! | is still leased | paid later, if it finishes and matches | unchanged for now |
//!
//! A replica whose host was caught after leasing it gets no verdict. Its credit is revoked if it
//! differs, and it is paid if it matches and its host was pardoned.
//!
//! [`transition`](crate::unit::transition) has already compared the results. [`payment`] computes
//! the amounts and writes the ledger, and [`blame`] decides about suspensions.

use super::{blame, payment};
use crate::base::counter;
use crate::base::id::{HostId, ReplicaId, UnitId};
use crate::base::time::Timestamp;
use crate::engine::state::context::Context;
use crate::engine::state::rows::Rows;
use crate::internal::CheckKind;
use crate::unit::WorkUnit;
use crate::unit::replica::Replica;
use crate::unit::transition::Settlement;

/// Applies all consequences of a unit's end, except for updating the job's unit counters.
pub(crate) fn settle(rows: &mut Rows, id: UnitId, settlement: &Settlement, cx: &mut Context<'_>) {
    for number in &settlement.valid {
        reward_valid_replica(rows, id.replica(*number), cx.now);
    }
    record_contributors(rows, id, &settlement.valid);
    update_host_stats(rows, id, ResultChange::Accepted);
    blame_invalid_replicas(rows, id, &settlement.invalid, cx);
    review_caught_hosts(rows, id, cx);
    recall_leases(rows, id, &settlement.late, cx);
}

/// Pays for a replica that matches the accepted result, and counts it for its job and its host.
///
/// A replica is paid whether or not it had a vote, because its host did the work. It is not paid
/// again if its unit is reopened and settled a second time.
pub(crate) fn reward_valid_replica(rows: &mut Rows, id: ReplicaId, now: Timestamp) {
    let Some(unit) = rows.unit(id.unit) else { return };
    let Some(replica) = unit.replica(id.number) else { return };
    let earns_trust = counts_towards_probation(unit, replica);
    let host = replica.host;

    rows.job_mut(id.unit.job).tally.valid += 1;
    let host = rows.host_mut(host);
    host.counters.valid += 1;
    if earns_trust {
        let trust = host.trust_mut();
        trust.compared = trust.compared.saturating_add(1);
    }
    payment::pay(rows, id, now);
}

/// Whether a valid replica brings its host closer to being trusted.
fn counts_towards_probation(unit: &WorkUnit, replica: &Replica) -> bool {
    // It was counted when it was paid.
    if replica.is_paid {
        return false;
    }
    // The unit stopped waiting for it, so its host may have known the result.
    if replica.is_overtaken {
        return false;
    }
    // A host on probation has no vote, unless so few hosts are trusted that all must vote.
    !replica.has_vote() || unit.check() == CheckKind::Vote
}

/// Records every host that computed a part of a valid vote, including those whose checkpoints the
/// voter resumed. If one of them is caught later, the unit can be found and rechecked.
fn record_contributors(rows: &mut Rows, id: UnitId, valid: &[u16]) {
    let Some(unit) = rows.unit(id) else { return };
    let valid = valid.iter().filter_map(|number| unit.replica(*number));
    let chains: Vec<u16> = valid.filter(|it| it.has_vote()).map(|it| it.chain).collect();
    let contributors = unit.replicas.iter().filter(|replica| chains.contains(&replica.chain));
    let hosts: Vec<HostId> = contributors.map(|replica| replica.host).collect();
    for host in hosts {
        rows.record_vote(host, id);
    }
}

/// Revokes the credit of the replicas that differ from the accepted result, and blames their hosts.
fn blame_invalid_replicas(rows: &mut Rows, id: UnitId, invalid: &[u16], cx: &mut Context<'_>) {
    for replica in replicas(rows, id, invalid) {
        blame::blame(rows, id, &replica, cx);
    }
}

/// Revisits the hosts that were caught with a wrong result after leasing this unit. Those that were
/// suspended for the result that is now accepted are reinstated. That pardons them, so it must
/// come before their credit is corrected.
fn review_caught_hosts(rows: &mut Rows, id: UnitId, cx: &mut Context<'_>) {
    let accepted = rows.unit(id).and_then(WorkUnit::first_valid).and_then(Replica::class);
    blame::reinstate_outvoted(rows, id, accepted, cx);
    payment::reconcile_caught_hosts(rows, id, accepted, cx.now);
}

/// Asks hosts to return the leases that they have not started. Started replicas may finish.
fn recall_leases(rows: &Rows, id: UnitId, leased: &[u16], cx: &mut Context<'_>) {
    for number in leased {
        let replica_id = id.replica(*number);
        if let Some(replica) = rows.replica(replica_id) {
            cx.effects.recall(replica.host, replica_id);
        }
    }
}

/// A change to a unit's accepted result.
#[derive(Clone, Copy)]
pub(crate) enum ResultChange {
    Accepted,
    Withdrawn,
}

/// Adds a unit to, or removes it from, the statistics of the host that first reported its result.
/// They decide how many audits that host needs, so only a job with a confidence has them.
pub(crate) fn update_host_stats(rows: &mut Rows, id: UnitId, change: ResultChange) {
    if rows.job(id.job).policy.confidence.is_none() {
        return;
    }
    let Some(unit) = rows.unit(id) else { return };
    let Some(host) = unit.attributed_host() else { return };
    let check = unit.check();

    let stats = rows.host_stats_mut(id.job, host);
    let had_results = stats.accepted() > 0;
    *stats = match change {
        ResultChange::Accepted => stats.with(check),
        ResultChange::Withdrawn => stats.without(check),
    };
    let has_results = stats.accepted() > 0;

    if has_results != had_results {
        let job = rows.job_mut(id.job);
        let hosts = job.hosts_with_results();
        let hosts = if has_results { hosts.saturating_add(1) } else { counter::minus(hosts, 1) };
        job.set_hosts_with_results(hosts);
    }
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
