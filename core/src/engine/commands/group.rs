//! Moves a host to another group. It loses the leases of its old group's jobs at once.

use crate::api::refusal::Refusal;
use crate::api::reply::Reply;
use crate::base::group::SetGroup;
use crate::engine::state::check;
use crate::engine::state::context::{Context, Decision};
use crate::engine::state::rows::Rows;
use crate::store::{Store, StoreError};

pub(crate) fn load(store: &dyn Store, set: &SetGroup) -> Result<Rows, StoreError> {
    let mut rows = Rows::default();
    if rows.try_load_host(store, set.host)? {
        for lease in rows.host(set.host).leases.clone() {
            rows.load_job(store, lease.replica.unit.job)?;
        }
    }
    Ok(rows)
}

pub(crate) fn decide(mut rows: Rows, set: SetGroup, cx: &mut Context<'_>) -> Decision {
    let SetGroup { host: id, group } = set;
    let host = rows.get_host(id).ok_or(Refusal::UnknownHost(id));
    if let Err(refusal) = host.and_then(check::not_erased) {
        return Decision::refuse(refusal);
    }
    rows.host_mut(id).change_membership(|membership| membership.group = group);
    let host = rows.host(id);
    let held = host.leases.iter().map(|lease| lease.replica);
    let lost: Vec<_> = held.filter(|it| host.may_receive(rows.job(it.unit.job)).is_err()).collect();
    for replica in lost {
        if let Some(lease) = rows.host_mut(id).lease_mut(replica) {
            lease.deadline_at = cx.now;
        }
        cx.effects.expire_at(cx.now);
    }
    // Its new group may have work.
    cx.effects.refill(id);
    Decision { reply: Reply::ACK, writes: rows.into_writes() }
}
