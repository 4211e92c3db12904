//! Creates or revokes a code that adds hosts to a volunteer's account.

use super::authority::Authority;
use super::change::Change;
use crate::account::invite::{Invite, Role};
use crate::api::refusal::Refusal;
use crate::base::digest::Digest;
use crate::engine::state::admission;
use crate::engine::state::context::Context;
use crate::engine::state::owner::Owner;
use crate::host::membership::{FirstCode, UNDO_PERIOD};
use crate::host::volunteer::{CodeKind, LINK_LIFETIME};
use crate::store::Write;

/// `public` is the project's public invite.
pub(super) fn set(
    mut owner: Owner,
    authority: &Authority,
    (kind, code): (CodeKind, Option<Digest>),
    public: Option<Invite>,
    cx: &Context<'_>,
) -> Result<Change, Refusal> {
    if code.is_some() {
        authority.check_owner()?;
        check_may_grow(&owner, public, cx)?;
    }
    let description = match kind {
        CodeKind::Link => {
            owner.volunteer.link = code.zip(Some(cx.now.plus(LINK_LIFETIME)));
            None
        }
        CodeKind::Recovery => set_recovery(&mut owner, authority, code, cx)?,
    };
    if code.is_none() {
        return Ok(Change { writes: vec![Write::PutVolunteer(owner.volunteer)], description });
    }
    for host in &mut owner.hosts {
        host.linked_mut();
    }
    Ok(Change { writes: owner.into_writes(), description })
}

fn check_may_grow(owner: &Owner, public: Option<Invite>, cx: &Context<'_>) -> Result<(), Refusal> {
    owner.check_unblocked(cx.now)?;
    owner.check_space(0)?;
    // Anybody can open a tab, so only an invite that anybody may use lets its account add workers.
    let has_only_tabs =
        !owner.hosts.is_empty() && owner.hosts.iter().all(|host| host.capabilities.is_browser());
    if has_only_tabs && !cx.settings.open_enrolment {
        let public = public.filter(|it| it.role == Role::Host { volunteer: None });
        admission::redeem(Some(public.ok_or(Refusal::InviteNeeded)?), cx)?;
    }
    Ok(())
}

/// Returns the description for the audit log, if anything changes.
fn set_recovery(
    owner: &mut Owner,
    authority: &Authority,
    code: Option<Digest>,
    cx: &Context<'_>,
) -> Result<Option<String>, Refusal> {
    authority.check_code()?;
    let volunteer = &mut owner.volunteer;
    let verb = match (std::mem::replace(&mut volunteer.recovery, code), code) {
        (None, None) => return Ok(None),
        (None, Some(_)) => "created",
        (Some(_), Some(_)) => "replaced",
        (Some(_), None) => "revoked",
    };
    // A code that replaces a known one is as trusted as that was.
    if !authority.has_code() || code.is_none() {
        let by = authority.host.filter(|_| code.is_some() && owner.hosts.len() > 1);
        volunteer.first_code = by.map(|by| FirstCode { by, until: cx.now.plus(UNDO_PERIOD) });
    }
    Ok(Some(format!("{verb} the recovery code of volunteer {}", volunteer.id)))
}
