//! Revokes an invite, a scientist or a host. Their earlier actions remain valid.

use crate::account::Account;
use crate::account::invite::Invite;
use crate::api::command::Revoke;
use crate::api::refusal::Refusal;
use crate::api::reply::Reply;
use crate::base::id::HostId;
use crate::base::limits::REASON_BYTES_MAX;
use crate::engine::state::check;
use crate::engine::state::context::{Context, Decision};
use crate::engine::state::rows::Rows;
use crate::engine::unit::blame::expire_leases;
use crate::host::Decided;
use crate::store::{Store, StoreError, Write};

#[derive(Default)]
pub(crate) struct Loaded {
    invite: Option<Invite>,
    account: Option<Account>,
    rows: Rows,
}

pub(crate) fn load(store: &dyn Store, revoke: &Revoke) -> Result<Loaded, StoreError> {
    let mut loaded = Loaded::default();
    match revoke {
        Revoke::Invite(token) => loaded.invite = store.invite(token)?,
        Revoke::Scientist(key) => loaded.account = store.account(key)?,
        Revoke::Host { host, .. } => {
            loaded.rows.try_load_host(store, *host)?;
        }
    }
    Ok(loaded)
}

pub(crate) fn decide(loaded: Loaded, revoke: Revoke, cx: &mut Context<'_>) -> Decision {
    let writes = match revoke {
        Revoke::Invite(_) => loaded.invite.ok_or(Refusal::UnknownInvite).map(revoke_invite),
        Revoke::Scientist(key) => {
            let account = loaded.account.ok_or(Refusal::UnknownScientist(key));
            account.map(|account| revoke_scientist(account, cx))
        }
        Revoke::Host { host, reason } => revoke_host(loaded.rows, host, reason, cx),
    };
    writes.map_or_else(Decision::refuse, |writes| Decision { reply: Reply::Revoked, writes })
}

fn revoke_invite(invite: Invite) -> Vec<Write> {
    match invite.uses_left {
        0 => Vec::new(),
        _ => vec![Write::PutInvite(Invite { uses_left: 0, ..invite })],
    }
}

fn revoke_scientist(account: Account, cx: &Context<'_>) -> Vec<Write> {
    if account.is_revoked() {
        return Vec::new();
    }
    vec![Write::PutAccount(Account { revoked_at: Some(cx.now), rank: None, ..account })]
}

/// Revokes a host and expires its leases. Its earlier results still count.
fn revoke_host(
    mut rows: Rows,
    id: HostId,
    reason: String,
    cx: &mut Context<'_>,
) -> Result<Vec<Write>, Refusal> {
    check::text("reason", &reason, REASON_BYTES_MAX)?;
    check::not_erased(rows.get_host(id).ok_or(Refusal::UnknownHost(id))?)?;
    let host = rows.host_mut(id);
    host.revoked = Some(Box::new(Decided { at: cx.now, reason }));
    expire_leases(host, cx);
    Ok(rows.into_writes())
}
