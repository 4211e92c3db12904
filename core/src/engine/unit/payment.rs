//! Grants credit for confirmed replicas, and revokes or restores it when verdicts change.
//!
//! A replica has at most one active grant. The amount depends only on its work count and its job's
//! policy, so a revocation always equals the grant.

use crate::base::counter;
use crate::base::id::{ReplicaId, UnitId};
use crate::base::time::Timestamp;
use crate::credit::ledger::{Entry, Kind};
use crate::credit::{self, MicroCredits};
use crate::engine::state::rows::Rows;
use crate::trust::statement::Class;
use crate::unit::replica::Replica;

/// Grants credit for a replica, unless it already has a grant.
pub(crate) fn pay(rows: &mut Rows, id: ReplicaId, now: Timestamp) {
    post_entry(rows, id, Kind::Grant, now);
}

/// Revokes a replica's credit, if it has any.
pub(crate) fn revoke(rows: &mut Rows, id: ReplicaId, now: Timestamp) {
    post_entry(rows, id, Kind::REVOCATION, now);
}

/// Updates the credit of replicas whose hosts were caught after leasing them. Such replicas have no
/// vote, and therefore get no verdict.
///
/// If the unit has no `accepted` result without them, their credit is revoked. Their partners keep
/// theirs until a new quorum refutes them. If it has one, a replica that differs loses its credit,
/// and one that agrees is paid if its host was pardoned.
pub(crate) fn reconcile_caught_hosts(
    rows: &mut Rows,
    unit: UnitId,
    accepted: Option<Class>,
    now: Timestamp,
) {
    let replicas = rows.unit(unit).map(|unit| unit.replicas.as_slice()).unwrap_or_default();
    let kind_for = |replica: &Replica| {
        let trust = rows.host(replica.host).trust();
        if replica.epoch() == trust.epoch() || replica.class().is_none() {
            return None;
        }
        let is_pardoned = replica.epoch() < trust.pardoned;
        match accepted {
            None => replica.has_vote().then_some(Kind::REVOCATION),
            Some(_) if replica.class() == accepted => is_pardoned.then_some(Kind::Grant),
            Some(_) => Some(Kind::REVOCATION),
        }
    };
    let entries: Vec<_> =
        replicas.iter().filter_map(|it| Some((it.number, kind_for(it)?))).collect();
    for (number, kind) in entries {
        post_entry(rows, unit.replica(number), kind, now);
    }
}

fn post_entry(rows: &mut Rows, id: ReplicaId, kind: Kind, at: Timestamp) {
    let is_paid = match kind {
        Kind::Grant => true,
        Kind::REVOCATION => false,
    };
    let Some(replica) = rows.replica(id) else { return };
    if replica.is_paid == is_paid {
        return;
    }
    let host = replica.host;
    let volunteer = rows.host(replica.host).volunteer;
    let amount = credit_for(rows, id, replica);
    if !is_paid && amount == MicroCredits(0) {
        // Nothing to revoke. This also preserves credit that old releases granted for time.
        return;
    }
    if let Some(replica) = rows.replica_mut(id) {
        replica.is_paid = is_paid;
    }
    let row = rows.host_mut(host);
    row.credit = match kind {
        Kind::Grant => row.credit.plus(amount),
        Kind::REVOCATION => MicroCredits(counter::minus(row.credit.0, amount.0)),
    };
    rows.append(Entry { kind, replica: id, host, volunteer, amount, at });
}

fn credit_for(rows: &Rows, id: ReplicaId, replica: &Replica) -> MicroCredits {
    let job = rows.job(id.unit.job);
    // A native program has no work count that another host could verify.
    let usage = replica.usage().filter(|_| !job.requirement.kind.is_native());
    credit::claim(usage.unwrap_or_default().work, job.policy.cpu_ms_max.0)
}
