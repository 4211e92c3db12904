//! Renews a host's leases. A whole batch writes only the host's row, unless it has checkpoints.
//!
//! An expired lease is restored if no other host has taken over the unit, so that a network or
//! coordinator outage does not waste hours of work.

use crate::api::command::{Renew, Renewal};
use crate::api::refusal::Refusal;
use crate::api::reply::{Renewed, Reply};
use crate::base::id::{HostId, ReplicaId};
use crate::base::limits::{BATCH_MAX, CHECKPOINT_BYTES_MAX, LEASES_PER_HOST_MAX};
use crate::base::time::Timestamp;
use crate::engine::state::check;
use crate::engine::state::context::{Context, Decision};
use crate::engine::state::rows::Rows;
use crate::engine::unit::advance::advance;
use crate::engine::unit::late;
use crate::host::Host;
use crate::host::lease::Lease;
use crate::job::JobState;
use crate::job::requirement::Kind;
use crate::store::{Store, StoreError};
use crate::unit::replica::{CheckpointRef, ReplicaState};

const PROGRESS_PPM_MAX: u64 = 1_000_000;

pub(crate) fn load(store: &dyn Store, renew: &Renew) -> Result<Rows, StoreError> {
    let mut rows = Rows::default();
    if !rows.try_load_host(store, renew.host)? {
        return Ok(rows);
    }
    for renewal in renew.renewals.iter().take(BATCH_MAX) {
        let is_held = rows.host(renew.host).lease(renewal.replica).is_some();
        if !is_held {
            rows.load_unit_and_hosts(store, renewal.replica.unit)?;
            continue;
        }
        rows.load_job(store, renewal.replica.unit.job)?;
        if renewal.checkpoint.is_some() {
            rows.load_unit(store, renewal.replica.unit)?;
        }
    }
    Ok(rows)
}

pub(crate) fn decide(mut rows: Rows, renew: &Renew, cx: &mut Context<'_>) -> Decision {
    let host = rows.get_host(renew.host).ok_or(Refusal::UnknownHost(renew.host));
    let batch = check::batch("renewals", renew.renewals.len());
    if let Err(refusal) = host.and_then(check::not_erased).and(batch) {
        return Decision::refuse(refusal);
    }
    rows.host_mut(renew.host).seen_at = cx.now;
    let renewals = renew.renewals.iter();
    let renewed = renewals.map(|renewal| match renew_lease(&mut rows, renew.host, renewal, cx) {
        Ok(deadline_at) => Renewed::Until(deadline_at),
        Err(refusal) => Renewed::Lost(refusal),
    });
    let reply = Reply::Renewed(renewed.collect());
    Decision { reply, writes: rows.into_writes() }
}

fn renew_lease(
    rows: &mut Rows,
    id: HostId,
    renewal: &Renewal,
    cx: &mut Context<'_>,
) -> Result<Timestamp, Refusal> {
    let Renewal { replica, progress_ppm, checkpoint } = *renewal;
    let host = rows.host(id);
    check::active(host, cx.now)?;
    let held_until = host.lease(replica).map(|lease| lease.hard_deadline_at);
    let hard_deadline_at = held_until.map_or_else(|| check_revivable(rows, host, replica), Ok)?;
    if hard_deadline_at <= cx.now || host.may_receive(rows.job(replica.unit.job)).is_err() {
        return Err(Refusal::LeaseExpired(replica));
    }
    check::within("progress_ppm", progress_ppm.into(), 0, PROGRESS_PPM_MAX)?;
    // A browser tab's checkpoints are never resumed, so they are not stored.
    if let Some(checkpoint) = checkpoint.filter(|_| !host.capabilities.is_browser()) {
        store_checkpoint(rows, renewal, checkpoint)?;
    }
    let mut lease = Lease { replica, deadline_at: cx.now, hard_deadline_at, progress_ppm };
    lease.renew(&rows.job(replica.unit.job).policy, cx.now);
    rows.host_mut(id).hold(lease);
    if held_until.is_none() {
        revive(rows, lease, cx);
    }
    Ok(lease.deadline_at)
}

/// Returns the hard deadline of an expired lease, if it can be restored: the unit needs a replica,
/// and this one still has its vote.
fn check_revivable(rows: &Rows, host: &Host, id: ReplicaId) -> Result<Timestamp, Refusal> {
    let unit = rows.unit(id.unit).ok_or(Refusal::UnknownLease(id))?;
    let replica = unit.replica(id.number).ok_or(Refusal::UnknownLease(id))?;
    if replica.host != host.id {
        return Err(Refusal::WrongHost { replica: id, host: host.id });
    }
    let job = rows.job(id.unit.job);
    let is_needed = unit.ready_at.is_some() && job.state == JobState::Open;
    let is_same_epoch = replica.epoch() == host.epoch();
    let has_capacity = host.leases.len() < LEASES_PER_HOST_MAX;
    if late::may_renew(unit, replica) && is_needed && is_same_epoch && has_capacity {
        return Ok(replica.leased_at.plus(job.policy.deadline_ms));
    }
    Err(Refusal::LeaseExpired(id))
}

fn revive(rows: &mut Rows, lease: Lease, cx: &mut Context<'_>) {
    let id = lease.replica;
    if let Some(replica) = rows.replica_mut(id) {
        replica.state = ReplicaState::Leased;
    }
    cx.effects.expire_at(lease.deadline_at);
    advance(rows, id, cx);
}

/// Stores a checkpoint, unless the replica already has one at the same or a later step.
fn store_checkpoint(rows: &mut Rows, renewal: &Renewal, new: CheckpointRef) -> Result<(), Refusal> {
    let replica = renewal.replica;
    let kind = rows.job(replica.unit.job).requirement.kind;
    match kind {
        Kind::Step => {}
        Kind::Command | Kind::Native(_) => return Err(Refusal::NoCheckpoints { replica, kind }),
    }
    check::within("checkpoint.bytes", new.bytes, 1, CHECKPOINT_BYTES_MAX)?;
    let stored = rows.replica(replica).and_then(|row| row.checkpoint.as_deref());
    if stored.is_some_and(|stored| stored.step >= new.step) {
        return Ok(());
    }
    if let Some(row) = rows.replica_mut(replica) {
        row.checkpoint = Some(Box::new(new));
    }
    Ok(())
}
