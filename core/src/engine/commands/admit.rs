//! A scientist joins. The same key again uses no invite up, and changes the name at most.

use crate::account::Account;
use crate::account::invite::{Invite, Role};
use crate::api::command::Admit;
use crate::api::refusal::Refusal;
use crate::api::reply::Reply;
use crate::engine::ground::context::{Context, Decision};
use crate::engine::ground::{admission, check};
use crate::store::{Store, StoreError, Write};

pub(in crate::engine) struct Loaded {
    account: Option<Account>,
    invite: Option<Invite>,
}

pub(in crate::engine) fn load(store: &dyn Store, admit: &Admit) -> Result<Loaded, StoreError> {
    Ok(Loaded { account: store.account(&admit.key)?, invite: store.invite(&admit.token)? })
}

pub(in crate::engine) fn decide(loaded: Loaded, admit: Admit, cx: &Context<'_>) -> Decision {
    let known = loaded.account;
    if let Some(account) = known.as_ref().filter(|account| !account.is_revoked()) {
        return rename(account, &admit.name);
    }
    match redeem(loaded.invite, &admit, cx) {
        Err(refusal) => Decision::refuse(refusal),
        Ok(invite) => {
            let fresh = Account::new(admit.key, admit.name, cx.now);
            // What was agreed with somebody who comes back still holds.
            let terms = known.map_or(fresh.terms, |known| known.terms);
            let account = Account { terms, ..fresh };
            let writes = vec![Write::PutInvite(invite), Write::PutAccount(account)];
            Decision { reply: Reply::Admitted, writes }
        }
    }
}

fn rename(account: &Account, name: &str) -> Decision {
    if account.name == name {
        return Decision { reply: Reply::Admitted, writes: Vec::new() };
    }
    match check::name("name", name) {
        Err(refusal) => Decision::refuse(refusal),
        Ok(()) => {
            let writes =
                vec![Write::PutAccount(Account { name: name.to_owned(), ..account.clone() })];
            Decision { reply: Reply::Admitted, writes }
        }
    }
}

fn redeem(invite: Option<Invite>, admit: &Admit, cx: &Context<'_>) -> Result<Invite, Refusal> {
    check::name("name", &admit.name)?;
    let invite = admission::redeem(invite, cx)?;
    match invite.role {
        Role::Scientist => Ok(invite),
        Role::Host { .. } => Err(Refusal::InviteForOther(invite.role)),
    }
}
