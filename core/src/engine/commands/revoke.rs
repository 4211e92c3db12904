//! Whoever runs the grid takes a right back. What was done with it before stays as it is.

use crate::account::Account;
use crate::account::invite::Invite;
use crate::api::command::Revoke;
use crate::api::refusal::Refusal;
use crate::api::reply::Reply;
use crate::base::id::HostId;
use crate::base::limits::REASON_BYTES_MAX;
use crate::engine::ground::check;
use crate::engine::ground::context::{Context, Decision};
use crate::engine::ground::rows::Rows;
use crate::engine::unit::blame::take_leases;
use crate::host::Decided;
use crate::store::{Store, StoreError, Write};

#[derive(Default)]
pub(in crate::engine) struct Loaded {
    invite: Option<Invite>,
    account: Option<Account>,
    rows: Rows,
}

pub(in crate::engine) fn load(store: &dyn Store, revoke: &Revoke) -> Result<Loaded, StoreError> {
    let mut loaded = Loaded::default();
    match revoke {
        Revoke::Invite(token) => loaded.invite = store.invite(token)?,
        Revoke::Scientist(key) => loaded.account = store.account(key)?,
        Revoke::Host { host, .. } => {
            loaded.rows.find_host(store, *host)?;
        }
    }
    Ok(loaded)
}

pub(in crate::engine) fn decide(loaded: Loaded, revoke: Revoke, cx: &mut Context<'_>) -> Decision {
    let writes = match revoke {
        Revoke::Invite(_) => loaded.invite.ok_or(Refusal::UnknownInvite).map(use_up),
        Revoke::Scientist(key) => {
            let account = loaded.account.ok_or(Refusal::UnknownScientist(key));
            account.map(|account| dismiss(account, cx))
        }
        Revoke::Host { host, reason } => shut_out(loaded.rows, host, reason, cx),
    };
    let revoked = |writes| Decision { reply: Reply::Revoked, writes };
    writes.map_or_else(Decision::refuse, revoked)
}

fn use_up(invite: Invite) -> Vec<Write> {
    match invite.uses_left {
        0 => Vec::new(),
        _ => vec![Write::PutInvite(Invite { uses_left: 0, ..invite })],
    }
}

fn dismiss(account: Account, cx: &Context<'_>) -> Vec<Write> {
    if account.is_revoked() {
        return Vec::new();
    }
    vec![Write::PutAccount(Account { revoked_at: Some(cx.now), rank: None, ..account })]
}

/// Its leases are due at once; what it answered before counts as it did.
fn shut_out(
    mut rows: Rows,
    id: HostId,
    reason: String,
    cx: &mut Context<'_>,
) -> Result<Vec<Write>, Refusal> {
    check::text("reason", &reason, REASON_BYTES_MAX)?;
    check::remembered(rows.find(id).ok_or(Refusal::UnknownHost(id))?)?;
    let host = rows.host_mut(id);
    host.revoked = Some(Box::new(Decided { at: cx.now, reason }));
    take_leases(host, cx);
    Ok(rows.into_writes())
}
