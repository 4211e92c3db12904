//! The operator lets a host on again that was suspended or revoked: a memory module was replaced, or a verdict was wrong.
//!
//! A pardon covers what the host said before it, and gives nothing back but the chance to earn it: the
//! host begins a life without standing. Of the credit that was taken back it gets what the engine can
//! verify: that of each answer with which others agree.

use crate::api::command::Pardon;
use crate::api::refusal::Refusal;
use crate::api::reply::Reply;
use crate::base::id::HostId;
use crate::base::limits::REASON_BYTES_MAX;
use crate::engine::ground::check;
use crate::engine::ground::context::{Context, Decision};
use crate::engine::ground::rows::Rows;
use crate::engine::unit::blame::let_on;
use crate::host::Decided;
use crate::store::{Store, StoreError};

pub(in crate::engine) fn load(store: &dyn Store, pardon: &Pardon) -> Result<Rows, StoreError> {
    let mut rows = Rows::default();
    rows.find_host(store, pardon.host)?;
    Ok(rows)
}

pub(in crate::engine) fn decide(mut rows: Rows, pardon: Pardon, cx: &mut Context<'_>) -> Decision {
    let Pardon { host, reason } = pardon;
    if let Err(refusal) = may_be(&rows, host, &reason) {
        return Decision::refuse(refusal);
    }
    let host = rows.host_mut(host);
    host.pardoned = Some(Box::new(Decided { at: cx.now, reason }));
    host.revoked = None;
    if host.is_suspended() {
        let_on(host, cx);
    }
    Decision { reply: Reply::Pardoned, writes: rows.into_writes() }
}

fn may_be(rows: &Rows, host: HostId, reason: &str) -> Result<(), Refusal> {
    check::text("reason", reason, REASON_BYTES_MAX)?;
    let row = rows.find(host).ok_or(Refusal::UnknownHost(host))?;
    check::remembered(row)?;
    if row.is_active() { Err(Refusal::NotSuspended(host)) } else { Ok(()) }
}
