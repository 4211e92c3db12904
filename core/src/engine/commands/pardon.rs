//! Reinstates a suspended, revoked or removed host, such as after a repair or a wrong verdict.
//!
//! A pardon does not restore trust: a host that was suspended returns on probation. It regains the
//! revoked credit only for results that other hosts confirm.

use crate::api::account_change::AccountError;
use crate::api::command::Pardon;
use crate::api::refusal::Refusal;
use crate::api::reply::Reply;
use crate::base::id::HostId;
use crate::base::limits::REASON_BYTES_MAX;
use crate::base::time::Timestamp;
use crate::engine::state::check;
use crate::engine::state::context::{Context, Decision};
use crate::engine::state::rows::Rows;
use crate::engine::unit::blame::reinstate;
use crate::host::Decided;
use crate::store::{Store, StoreError};

pub(crate) fn load(store: &dyn Store, pardon: &Pardon) -> Result<Rows, StoreError> {
    let mut rows = Rows::default();
    rows.try_load_host(store, pardon.host)?;
    Ok(rows)
}

pub(crate) fn decide(mut rows: Rows, pardon: Pardon, cx: &mut Context<'_>) -> Decision {
    let Pardon { host, reason } = pardon;
    if let Err(refusal) = validate(&rows, host, &reason) {
        return Decision::refuse(refusal);
    }
    let host = rows.host_mut(host);
    host.pardoned = Some(Box::new(Decided { at: cx.now, reason }));
    host.revoked = None;
    host.trust_mut().lost_tier = false;
    if host.is_removed() && !host.has_left(cx.now) {
        host.change_membership(|membership| membership.pending = None);
    }
    if let Some(linked) = &mut host.linked {
        (linked.banned, linked.locked_until) = (Vec::new(), Timestamp(0));
    }
    if host.is_suspended() {
        reinstate(host, cx);
    }
    Decision { reply: Reply::Pardoned, writes: rows.into_writes() }
}

fn validate(rows: &Rows, host: HostId, reason: &str) -> Result<(), Refusal> {
    check::text("reason", reason, REASON_BYTES_MAX)?;
    let row = rows.get_host(host).ok_or(Refusal::UnknownHost(host))?;
    check::not_erased(row)?;
    let is_locked = row.linked.as_ref().is_some_and(|linked| linked.locked_until > Timestamp(0));
    if row.awaits_approval() && row.revoked.is_none() && !row.is_removed() {
        return Err(Refusal::Account(AccountError::AwaitsApproval(host)));
    }
    let is_unrestricted = row.is_active() && !is_locked && !row.trust().lost_tier;
    if is_unrestricted { Err(Refusal::NotSuspended(host)) } else { Ok(()) }
}
