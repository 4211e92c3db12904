//! Invite redemption, shared by the commands that register hosts and scientists.

use super::context::Context;
use crate::account::invite::Invite;
use crate::api::refusal::Refusal;

/// Checks that the invite is valid, and consumes one of its uses.
pub(crate) fn redeem(invite: Option<Invite>, cx: &Context<'_>) -> Result<Invite, Refusal> {
    let mut invite = invite.ok_or(Refusal::UnknownInvite)?;
    if invite.expires_at <= cx.now {
        return Err(Refusal::InviteExpired);
    }
    invite.uses_left = invite.uses_left.checked_sub(1).ok_or(Refusal::InviteUsedUp)?;
    Ok(invite)
}
