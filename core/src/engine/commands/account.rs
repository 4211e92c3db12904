//! Changes a volunteer's account, and records that in the audit log. `engine/ACCOUNTS.md` states
//! the rules.

mod authority;
mod change;
mod code;
mod merge;
mod removal;

use self::authority::Authority;
use self::change::Change;
use crate::account::invite::Invite;
use crate::api::account_change::{AccountAction, ChangeAccount, RECOVERY_CODE_KEY};
use crate::api::refusal::{LinkError, Refusal};
use crate::api::reply::Reply;
use crate::base::id::HostId;
use crate::engine::state::context::{Context, Decision};
use crate::engine::state::log;
use crate::engine::state::owner::Owner;
use crate::store::{LastIds, Store, StoreError};

pub(crate) struct Loaded {
    owner: Option<Owner>,
    /// The public invite, if a code is set.
    invite: Option<Invite>,
    /// The other side, if the account is merged.
    merge: Option<merge::Loaded>,
    last: LastIds,
}

pub(crate) fn load(store: &dyn Store, change: &ChangeAccount) -> Result<Loaded, StoreError> {
    let owner = match (&change.by, &change.recovery) {
        (Some(key), _) => Owner::of_host(store, key)?,
        (None, Some(code)) => Owner::of_code(store, code)?,
        (None, None) => None,
    };
    let mut loaded = Loaded { owner, invite: None, merge: None, last: store.last_ids()? };
    match (change.action, &loaded.owner) {
        (AccountAction::SetCode { invite: Some(token), .. }, _) => {
            loaded.invite = store.invite(&token)?;
        }
        (AccountAction::Merge(code), Some(from)) => {
            loaded.merge = merge::load(store, from, Owner::of_code(store, &code)?)?;
        }
        _ => {}
    }
    Ok(loaded)
}

pub(crate) fn decide(loaded: Loaded, change: &ChangeAccount, cx: &mut Context<'_>) -> Decision {
    let last = loaded.last;
    match apply(loaded, change, cx) {
        Ok(Change { mut writes, description }) => {
            let by = change.by.unwrap_or(RECOVERY_CODE_KEY);
            writes.extend(description.map(|what| log::entry(last, by, what, cx)));
            Decision { reply: Reply::ACK, writes }
        }
        Err(refusal) => Decision::refuse(refusal),
    }
}

fn apply(loaded: Loaded, change: &ChangeAccount, cx: &mut Context<'_>) -> Result<Change, Refusal> {
    let unknown_code = Refusal::Link(LinkError::UnknownCode);
    let unknown = || change.by.map_or_else(|| unknown_code.clone(), Refusal::NeverEnrolled);
    let owner = loaded.owner.ok_or_else(unknown)?;
    let authority = Authority::of(&owner, change, cx.now)?;
    match change.action {
        AccountAction::SetCode { kind, code, .. } => {
            code::set(owner, &authority, (kind, code), loaded.invite, cx)
        }
        AccountAction::Merge(code) => {
            merge::request(owner, &authority, &code, loaded.merge.ok_or(unknown_code)?, cx)
        }
        AccountAction::Remove(host) => removal::remove(owner, &authority, host, cx),
        AccountAction::Undo(host) => removal::undo(owner, &authority, host, cx),
    }
}

/// Performs the merge that a host asked for, if it is due. If the accounts cannot be merged now, it
/// stays pending.
pub(crate) fn complete_merge(
    store: &dyn Store,
    id: HostId,
    cx: &mut Context<'_>,
) -> Result<Decision, StoreError> {
    let host = store.host(id)?;
    let pending = host.as_ref().and_then(|host| host.pending()).filter(|it| it.due_at <= cx.now);
    let (Some(host), Some(into)) = (host, pending.and_then(|it| it.merge_into)) else {
        return Ok(Decision::reply_only(Reply::ACK));
    };
    let from = Owner::load(store, host.owner())?;
    let Some(other) = merge::load(store, &from, Some(Owner::load(store, into)?))? else {
        return Ok(Decision::reply_only(Reply::ACK));
    };
    Ok(match merge::complete(from, other, cx) {
        Ok(Change { mut writes, description }) => {
            let last = store.last_ids()?;
            writes.extend(description.map(|what| log::entry(last, host.key, what, cx)));
            Decision { reply: Reply::ACK, writes }
        }
        Err(refusal) => Decision::refuse(refusal),
    })
}
