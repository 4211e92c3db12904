//! Registers a scientist. If the key is already registered, only the name is updated, and the
//! invite is not used.

use crate::account::Account;
use crate::account::invite::{Invite, Role};
use crate::api::command::Admit;
use crate::api::refusal::Refusal;
use crate::api::reply::Reply;
use crate::engine::state::context::{Context, Decision};
use crate::engine::state::{admission, check};
use crate::store::{Store, StoreError, Write};

pub(crate) struct Loaded {
    account: Option<Account>,
    invite: Option<Invite>,
}

pub(crate) fn load(store: &dyn Store, admit: &Admit) -> Result<Loaded, StoreError> {
    Ok(Loaded { account: store.account(&admit.key)?, invite: store.invite(&admit.token)? })
}

pub(crate) fn decide(loaded: Loaded, admit: Admit, cx: &Context<'_>) -> Decision {
    let existing = loaded.account;
    if let Some(account) = existing.as_ref().filter(|account| !account.is_revoked()) {
        return rename(account, &admit.name);
    }
    match redeem(loaded.invite, &admit, cx) {
        Err(refusal) => Decision::refuse(refusal),
        Ok(invite) => {
            let new = Account::new(admit.key, admit.name, cx.now);
            // A revoked scientist who rejoins keeps their quota.
            let quota = existing.as_ref().unwrap_or(&new).quota();
            let account = Account { terms: quota, ..new };
            let writes = vec![Write::PutInvite(invite), Write::PutAccount(account)];
            Decision { reply: Reply::Admitted, writes }
        }
    }
}

fn rename(account: &Account, name: &str) -> Decision {
    if account.name == name {
        return Decision::reply_only(Reply::Admitted);
    }
    if let Err(refusal) = check::name("name", name) {
        return Decision::refuse(refusal);
    }
    let writes = vec![Write::PutAccount(Account { name: name.to_owned(), ..account.clone() })];
    Decision { reply: Reply::Admitted, writes }
}

fn redeem(invite: Option<Invite>, admit: &Admit, cx: &Context<'_>) -> Result<Invite, Refusal> {
    check::name("name", &admit.name)?;
    let invite = admission::redeem(invite, cx)?;
    match invite.role {
        Role::Scientist => Ok(invite),
        Role::Host { .. } => Err(Refusal::InviteForOther(invite.role)),
    }
}
