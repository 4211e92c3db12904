//! Creates an invite.

use crate::account::invite::{Invite, Role};
use crate::api::refusal::Refusal;
use crate::api::reply::Reply;
use crate::engine::state::check;
use crate::engine::state::context::{Context, Decision};
use crate::store::Write;

pub(crate) fn decide(invite: Invite, cx: &Context<'_>) -> Decision {
    if let Err(refusal) = check_invite(&invite, cx) {
        return Decision::refuse(refusal);
    }
    Decision { reply: Reply::Invited, writes: vec![Write::PutInvite(invite)] }
}

fn check_invite(invite: &Invite, cx: &Context<'_>) -> Result<(), Refusal> {
    check::within("uses_left", invite.uses_left.into(), 1, u32::MAX.into())?;
    if invite.expires_at <= cx.now {
        return Err(Refusal::InviteExpired);
    }
    match &invite.role {
        Role::Host { volunteer: Some(name) } => check::name("volunteer", name),
        Role::Host { volunteer: None } | Role::Scientist => Ok(()),
    }
}
