//! Registers a host, or updates it when it reconnects. A key always identifies the same host, and a
//! registered host needs no invite. An erased host cannot enrol again.

use std::collections::BTreeSet;
use std::sync::Arc;

use crate::account::invite::{Invite, Role};
use crate::api::audit_log::short_id;
use crate::api::command::Enrol;
use crate::api::refusal::Refusal;
use crate::api::reply::Reply;
use crate::base::id::{HostId, VolunteerId};
use crate::base::limits::{MEMORY_BYTES_MAX, PROFILES_MAX};
use crate::credit::MicroCredits;
use crate::engine::state::context::{Context, Decision};
use crate::engine::state::owner::Owner;
use crate::engine::state::{admission, check, log};
use crate::host::linked::LinkedAccount;
use crate::host::membership::{Admission, Membership};
use crate::host::volunteer::Volunteer;
use crate::host::{Counters, Host, HostState};
use crate::internal::TrustRecord;
use crate::job::native::SIGNERS_MAX;
use crate::job::requirement::Capabilities;
use crate::store::{LastIds, Store, StoreError, Write};

pub(crate) struct Loaded {
    host: Option<Host>,
    invite: Option<Invite>,
    /// The volunteer that the invite names, if they already exist, or whose code the token is.
    owner: Option<Owner>,
    /// The host whose data folder was copied to this machine.
    original: Option<Host>,
    /// The invites that a host with a code may spend.
    allowances: Vec<Invite>,
    last: LastIds,
}

pub(crate) fn load(
    store: &dyn Store,
    enrol: &Enrol,
    cx: &Context<'_>,
) -> Result<Loaded, StoreError> {
    let host = store.host_by_key(&enrol.key)?;
    let last = store.last_ids()?;
    let token = enrol.token.as_ref().filter(|_| host.is_none());
    let invite = token.map_or(Ok(None), |token| store.invite(token))?;
    let owner = match invite.as_ref().map(|invite| &invite.role) {
        Some(Role::Host { volunteer: Some(name) }) => {
            store.volunteer_by_name(name)?.map(|it| Owner::load(store, it.id)).transpose()?
        }
        Some(Role::Host { volunteer: None } | Role::Scientist) => None,
        None => token.map_or(Ok(None), |code| Owner::of_code(store, code))?,
    };
    let original = enrol.copied_from.as_ref().map_or(Ok(None), |key| store.host_by_key(key))?;
    let with_code = owner.as_ref().filter(|_| invite.is_none());
    let allowances = with_code.map_or(Ok(Vec::new()), |owner| allowances(store, owner, cx))?;
    Ok(Loaded { host, invite, owner, original, allowances, last })
}

/// The invites with which the account's hosts joined, and then the public one. A code must not lead
/// into a group, so invites with one are left out.
fn allowances(
    store: &dyn Store,
    owner: &Owner,
    cx: &Context<'_>,
) -> Result<Vec<Invite>, StoreError> {
    let mut tokens = BTreeSet::new();
    for host in owner.hosts.iter().filter(|host| host.revoked.is_none()) {
        if let Admission::Invite(token) = host.admission() {
            tokens.insert(token);
        }
    }
    let mut invites = Vec::new();
    for token in tokens.into_iter().chain(cx.settings.public_invite) {
        invites.extend(store.invite(&token)?);
    }
    let role = Role::Host { volunteer: owner.volunteer.name.clone() };
    invites.retain(|invite| invite.role == role && invite.group.is_none());
    Ok(invites)
}

pub(crate) fn decide(loaded: Loaded, enrol: Enrol, cx: &Context<'_>) -> Decision {
    if let Err(refusal) = validate(loaded.host.as_ref(), &enrol) {
        return Decision::refuse(refusal);
    }
    if let Some(host) = loaded.host {
        return update_host(host, enrol, cx);
    }
    create_host(loaded, enrol, cx).unwrap_or_else(Decision::refuse)
}

fn validate(host: Option<&Host>, enrol: &Enrol) -> Result<(), Refusal> {
    host.map_or(Ok(()), check::not_erased)?;
    // A browser tab's key was admitted without an invite, so it must not become a worker's.
    if host.is_some_and(|host| host.capabilities.is_browser() != enrol.capabilities.is_browser()) {
        return Err(Refusal::InviteNeeded);
    }
    let Capabilities { slots, memory_bytes, profiles, isa, os, version, .. } = &enrol.capabilities;
    check::name("nickname", &enrol.nickname)?;
    check::name("isa", isa)?;
    check::name("os", os)?;
    check::name("version", version)?;
    check::within("slots", (*slots).into(), 1, u16::MAX.into())?;
    // A machine may have more memory than a unit can use.
    check::within("memory_bytes", *memory_bytes, 1, MEMORY_BYTES_MAX.saturating_mul(1_024))?;
    let signers = enrol.capabilities.native.as_ref().map_or(0, |offer| offer.signers.len());
    check::within("signers", signers as u64, 0, SIGNERS_MAX as u64)?;
    check::within("profiles", profiles.len() as u64, 1, PROFILES_MAX as u64)
}

fn update_host(mut host: Host, enrol: Enrol, cx: &Context<'_>) -> Decision {
    let reply = Reply::Enrolled { host: host.id, volunteer: host.owner() };
    (host.nickname, host.block) = (enrol.nickname, enrol.block);
    host.capabilities = Arc::new(enrol.capabilities);
    host.seen_at = cx.now;
    if let Some(errors) = &mut host.errors {
        errors.retry_now(cx.now);
    }
    Decision { reply, writes: vec![Write::PutHost(Box::new(host))] }
}

/// The account that a new host joins, and on what terms.
struct Joined {
    volunteer: VolunteerId,
    linked: Option<Box<LinkedAccount>>,
    membership: Membership,
    /// For the audit log: how it joined, unless an invite of its own or open enrolment let it.
    means: Option<String>,
}

/// Checks that a new host may enrol. Spends its invite or code, and may create its volunteer.
fn admit(
    loaded: Loaded,
    enrol: &Enrol,
    writes: &mut Vec<Write>,
    cx: &Context<'_>,
) -> Result<Joined, Refusal> {
    let Loaded { invite, mut owner, original, allowances, last, .. } = loaded;
    let code = enrol.token.filter(|_| invite.is_none());
    let invite = admission::redeem(invite, cx);
    let original = original.filter(|host| host.is_active() && !host.capabilities.is_browser());
    let mut name = None;
    let mut membership = Membership::default();
    let mut means = None;
    if let (Some(code), Some(owner)) = (code, &mut owner) {
        owner.redeem(&code, 1, cx.now)?;
        writes.push(Write::PutVolunteer(owner.volunteer.clone()));
        if !cx.settings.open_enrolment || owner.volunteer.name.is_some() {
            membership.admission = spend_allowance(allowances, writes, cx);
        }
        means = Some(describe_code(owner.volunteer.recovery == Some(code), membership.admission));
    } else if let Some(original) = original
        && invite.is_err()
        && (code.is_some() || !cx.settings.open_enrolment)
    {
        // The copied invite was valid only for the original host, which now vouches for this one.
        membership.admission = Admission::Copy(original.id);
        let means = Some(format!("as a copy of host {}", original.id));
        return Ok(Joined {
            volunteer: original.owner(),
            linked: original.linked,
            membership,
            means,
        });
    } else if enrol.token.is_some() {
        let invite = invite?;
        name = match &invite.role {
            Role::Host { volunteer } => volunteer.clone(),
            Role::Scientist => return Err(Refusal::InviteForOther(invite.role)),
        };
        membership.admission = Admission::Invite(invite.token);
        membership.group.clone_from(&invite.group);
        writes.push(Write::PutInvite(invite));
    } else if !cx.settings.open_enrolment && !enrol.capabilities.is_browser() {
        return Err(Refusal::InviteNeeded);
    }
    if let Some(owner) = owner {
        return Ok(Joined {
            volunteer: owner.volunteer.id,
            linked: owner.linked(),
            membership,
            means,
        });
    }
    let volunteer = VolunteerId(last.volunteer + 1);
    writes.push(Write::PutVolunteer(Volunteer::new(volunteer, name, cx.now)));
    Ok(Joined { volunteer, linked: None, membership, means })
}

/// Spends a use of the first valid invite. Without one, the operator has to approve the host.
fn spend_allowance(invites: Vec<Invite>, writes: &mut Vec<Write>, cx: &Context<'_>) -> Admission {
    let spent = invites.into_iter().find_map(|invite| admission::redeem(Some(invite), cx).ok());
    let admission = spent.as_ref().map_or(Admission::Awaited, |it| Admission::Invite(it.token));
    writes.extend(spent.map(Write::PutInvite));
    admission
}

fn describe_code(is_recovery: bool, admission: Admission) -> String {
    let code = if is_recovery { "with the recovery code" } else { "with a link" };
    match admission {
        Admission::Invite(token) => format!("{code}, and used invite {}", short_id(&token)),
        Admission::Awaited => format!("{code}, and awaits approval"),
        Admission::Direct | Admission::Copy(_) => code.to_owned(),
    }
}

fn create_host(loaded: Loaded, enrol: Enrol, cx: &Context<'_>) -> Result<Decision, Refusal> {
    let last = loaded.last;
    let host = HostId(last.host + 1);
    let mut writes = Vec::new();
    let Joined { volunteer, linked, membership, means } = admit(loaded, &enrol, &mut writes, cx)?;
    let description = means.map(|means| format!("joined volunteer {volunteer} {means}"));
    writes.extend(description.map(|what| log::entry(last, enrol.key, what, cx)));
    writes.push(Write::PutHost(Box::new(Host {
        id: host,
        key: enrol.key,
        volunteer,
        linked,
        membership: membership.boxed(),
        block: enrol.block,
        nickname: enrol.nickname,
        capabilities: Arc::new(enrol.capabilities),
        state: HostState::Active,
        standing: TrustRecord::default(),
        reopening: None,
        counters: Counters::default(),
        errors: None,
        credit: MicroCredits::default(),
        pardoned: None,
        revoked: None,
        leases: Vec::new(),
        enrolled_at: cx.now,
        seen_at: cx.now,
        forgotten_at: None,
    })));
    Ok(Decision { reply: Reply::Enrolled { host, volunteer }, writes })
}
