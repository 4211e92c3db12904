//! Penalises hosts that reported a wrong result.
//!
//! A lone wrong result may be a hardware fault: the host is suspended temporarily, and its earlier
//! results no longer count. The same wrong result from two volunteers is deliberate, because
//! independent faults do not agree: both hosts are banned permanently.

use super::payment;
use crate::base::counter;
use crate::base::id::{HostId, UnitId};
use crate::base::time::Span;
use crate::engine::state::context::Context;
use crate::engine::state::rows::Rows;
use crate::host::{Host, HostState};
use crate::trust::statement::Class;
use crate::unit::WorkUnit;
use crate::unit::replica::{Replica, Verdict};

/// Each suspension is this many times as long as the previous one. Other hosts pay for auditing a
/// host after each return, so a repeatedly faulty machine should be repaired first.
const SUSPENSION_GROWTH: u64 = 30;

/// Counts a wrong result, revokes its credit, and suspends its host if warranted.
pub(crate) fn blame(rows: &mut Rows, id: UnitId, wrong: &Replica, cx: &mut Context<'_>) {
    // Honest hosts may get different native results.
    if rows.job(id.job).requirement.kind.is_native() {
        rows.job_mut(id.job).tally.invalid += 1;
        return;
    }
    let is_excused = wrong.is_optimised() && !rows.host(wrong.host).trust().lost_tier;
    let is_lie = !is_excused && rows.unit(id).is_some_and(|unit| is_shared(unit, wrong));
    if is_lie {
        ban_accomplices(rows, id, wrong, cx);
    }
    payment::revoke(rows, id.replica(wrong.number), cx.now);
    let job = rows.job_mut(id.job);
    job.tally.invalid += 1;
    let has_confidence = job.policy.confidence.is_some();
    // A host that resumed another host's checkpoint could not know whether it was honest.
    if !wrong.lineage.is_empty() {
        return;
    }
    let host = rows.host_mut(wrong.host);
    host.counters.invalid += 1;
    if is_excused {
        return take_tier(host, cx);
    }
    host.trust_mut().strikes = host.trust().strikes.saturating_add(1);
    if is_lie || has_confidence || host.trust().strikes >= cx.settings.invalid_max {
        suspend(host, id, is_lie, cx);
    }
}

/// Suspends a judge that the other judges outvoted. This is treated as a fault, not a lie: liars
/// may have outvoted an honest judge, and no result of the unit could vindicate it later.
pub(crate) fn blame_judge(rows: &mut Rows, id: UnitId, host: HostId, cx: &mut Context<'_>) {
    let host = rows.host_mut(host);
    host.counters.invalid = host.counters.invalid.saturating_add(1);
    // This includes erased hosts: leaving must not protect a host's earlier results.
    if !host.is_suspended() {
        suspend(host, id, false, cx);
    }
}

/// Bans the hosts that were caught with the same result earlier, when it looked like a fault.
fn ban_accomplices(rows: &mut Rows, id: UnitId, wrong: &Replica, cx: &mut Context<'_>) {
    let Some(unit) = rows.unit(id) else { return };
    let matching = unit.current().iter().filter(|replica| {
        replica.class() == wrong.class()
            && replica.chain != wrong.chain
            && replica.lineage.is_empty()
    });
    let matching: Vec<_> = matching.map(|replica| (replica.host, replica.epoch())).collect();
    for (host, epoch) in matching {
        let trust = rows.host(host).trust();
        let was_caught = trust.epoch() != epoch && epoch >= trust.pardoned;
        match rows.host(host).state {
            HostState::Suspended { until: None, .. } => {}
            HostState::Suspended { .. } | HostState::Active if was_caught => {
                suspend(rows.host_mut(host), id, true, cx);
            }
            HostState::Suspended { .. } | HostState::Active => {}
        }
    }
}

/// Reinstates hosts that were suspended for reporting the now accepted result, because liars had
/// outvoted them. They return on probation, and regain the credit for results that others confirm.
pub(crate) fn reinstate_outvoted(
    rows: &mut Rows,
    id: UnitId,
    accepted: Option<Class>,
    cx: &mut Context<'_>,
) {
    let Some(unit) = rows.unit(id) else { return };
    let correct = unit.replicas.iter().filter(|replica| replica.class() == accepted);
    let hosts: Vec<_> = correct.map(|replica| replica.host).collect();
    for host in hosts {
        if let HostState::Suspended { unit: Some(unit), .. } = rows.host(host).state
            && unit == id
        {
            reinstate(rows.host_mut(host), cx);
        }
    }
}

/// Reinstates hosts that were suspended for a result which no verdict refutes any more. This is for
/// a unit whose replicas will not be compared again, so that no later quorum can vindicate them.
pub(crate) fn reinstate_unrefuted(rows: &mut Rows, id: UnitId, cx: &mut Context<'_>) {
    // With a confidence, disputes also suspend hosts, and leave no verdict on a result.
    let has_quorum = rows.job(id.job).policy.confidence.is_none();
    let Some(unit) = rows.unit(id).filter(|_| has_quorum) else { return };
    let refuted = unit.replicas.iter().filter(|it| it.verdict() == Some(Verdict::Invalid));
    let refuted: Vec<_> = refuted.map(Replica::class).collect();
    let mut unrefuted = Vec::new();
    for replica in unit.replicas.iter().filter(|it| it.class().is_some()) {
        let is_cause = matches!(
            rows.host(replica.host).state,
            HostState::Suspended { unit: Some(unit), .. } if unit == id
        );
        let mut own = unit.replicas.iter().filter(|it| it.host == replica.host);
        if is_cause && !own.any(|it| refuted.contains(&it.class())) {
            unrefuted.push(replica.host);
        }
    }
    unrefuted.into_iter().for_each(|host| reinstate(rows.host_mut(host), cx));
}

/// Whether another volunteer reported the same result, even if they have been caught since.
fn is_shared(unit: &WorkUnit, wrong: &Replica) -> bool {
    let mut matching = unit.current().iter().filter(|replica| replica.class() == wrong.class());
    // A party's withdrawn result and its replacement may both come from one fault.
    let is_independent = |other: &Replica| {
        !unit.chain(other).any(|a| unit.chain(wrong).any(|b| a.party().is_same_party(b.party())))
    };
    matching.any(is_independent)
}

/// `Expire` then ends the host's leases, and rechecks the units that depend on its results.
fn start_next_epoch(host: &mut Host, cx: &mut Context<'_>) {
    host.set_epoch(host.epoch().saturating_add(1));
    host.trust_mut().compared = 0;
    host.trust_mut().strikes = 0;
    host.schedule_recheck(cx.now);
    expire_leases(host, cx);
}

/// Keeps a host in wasmtime from now on, without a penalty. The same fault may be in its other
/// results, so they are rechecked as after a pardon.
fn take_tier(host: &mut Host, cx: &mut Context<'_>) {
    host.trust_mut().lost_tier = true;
    if !host.is_suspended() {
        start_next_epoch(host, cx);
        host.trust_mut().pardoned = host.epoch();
    }
}

fn suspend(host: &mut Host, unit: UnitId, is_lie: bool, cx: &mut Context<'_>) {
    start_next_epoch(host, cx);
    let suspensions = counter::minus(host.epoch(), host.trust().pardoned);
    let growth = SUSPENSION_GROWTH.saturating_pow(suspensions.saturating_sub(1));
    let duration = Span(cx.settings.suspension_min().0.saturating_mul(growth))
        .min(cx.settings.suspension_max());
    let until = (!is_lie).then(|| cx.now.plus(duration));
    host.state = HostState::Suspended { suspended_at: cx.now, until, unit: Some(unit) };
    cx.effects.host_suspended(host.id, until);
}

/// Makes all leases of a host due now, so that the next `Expire` ends them.
pub(crate) fn expire_leases(host: &mut Host, cx: &mut Context<'_>) {
    cx.effects.expire_at(cx.now);
    for lease in &mut host.leases {
        lease.deadline_at = cx.now;
        cx.effects.abort(host.id, lease.replica);
    }
}

/// Lifts a host's suspension. Its earlier results are rechecked, and paid again if confirmed.
pub(crate) fn reinstate(host: &mut Host, cx: &mut Context<'_>) {
    host.state = HostState::Active;
    host.trust_mut().pardoned = host.epoch();
    host.schedule_recheck(cx.now);
    cx.effects.expire_at(cx.now);
}
