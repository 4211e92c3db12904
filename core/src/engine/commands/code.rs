//! Creates or revokes a code that adds hosts to a volunteer's account.

use crate::account::invite::{Invite, Role};
use crate::api::command::SetCode;
use crate::api::refusal::Refusal;
use crate::api::reply::Reply;
use crate::engine::state::admission;
use crate::engine::state::context::{Context, Decision};
use crate::engine::state::owner::Owner;
use crate::host::volunteer::{CodeKind, LINK_LIFETIME};
use crate::store::{Store, StoreError, Write};

pub(crate) struct Loaded {
    owner: Option<Owner>,
    invite: Option<Invite>,
}

pub(crate) fn load(store: &dyn Store, set: &SetCode) -> Result<Loaded, StoreError> {
    let invite = set.invite.map_or(Ok(None), |token| store.invite(&token))?;
    Ok(Loaded { owner: Owner::of_host(store, &set.by)?, invite })
}

pub(crate) fn decide(loaded: Loaded, set: &SetCode, cx: &Context<'_>) -> Decision {
    let writes = set_code(loaded, set, cx);
    writes.map_or_else(Decision::refuse, |writes| Decision { reply: Reply::ACK, writes })
}

fn set_code(loaded: Loaded, set: &SetCode, cx: &Context<'_>) -> Result<Vec<Write>, Refusal> {
    let mut owner = loaded.owner.ok_or(Refusal::NeverEnrolled(set.by))?;
    match set.kind {
        CodeKind::Link => owner.volunteer.link = set.code.zip(Some(cx.now.plus(LINK_LIFETIME))),
        CodeKind::Recovery => owner.volunteer.recovery = set.code,
    }
    if set.code.is_none() {
        return Ok(vec![Write::PutVolunteer(owner.volunteer)]);
    }
    owner.check_unblocked(cx.now)?;
    owner.check_space(0)?;
    let mut writes = Vec::new();
    let has_worker = owner.hosts.iter().any(|host| !host.capabilities.is_browser());
    if !has_worker && !cx.settings.open_enrolment {
        // Only an invite that anybody may use can admit a stranger.
        let public = loaded.invite.filter(|it| it.role == Role::Host { volunteer: None });
        let invite = admission::redeem(Some(public.ok_or(Refusal::InviteNeeded)?), cx)?;
        writes.push(Write::PutInvite(invite));
    }
    for host in &mut owner.hosts {
        host.linked_mut();
    }
    writes.extend(owner.into_writes());
    Ok(writes)
}
