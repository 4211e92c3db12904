//! Merges two accounts. Their hosts become one party, and the units that they voted on are
//! recounted. Trust and credit stay with each host.

use super::authority::Authority;
use super::change::Change;
use crate::api::account_change::AccountError;
use crate::api::refusal::{LinkError, Refusal};
use crate::base::digest::Digest;
use crate::base::id::HostId;
use crate::base::time::Timestamp;
use crate::engine::state::context::Context;
use crate::engine::state::owner::Owner;
use crate::host::linked::{LINKED_MAX, LinkedAccount};
use crate::host::membership::PendingChange;
use crate::host::volunteer::Volunteer;
use crate::store::{Store, StoreError, Write};

pub(super) struct Loaded {
    into: Owner,
    /// The volunteers that were merged into the moving account earlier.
    earlier: Vec<Volunteer>,
    /// The parties and judges of all ongoing disputes.
    disputing: Vec<HostId>,
}

pub(super) fn load(
    store: &dyn Store,
    from: &Owner,
    into: Option<Owner>,
) -> Result<Option<Loaded>, StoreError> {
    let Some(into) = into else { return Ok(None) };
    let mut earlier = Vec::new();
    let mut disputing = Vec::new();
    for id in from.linked().iter().flat_map(|linked| linked.volunteers.iter().skip(1)) {
        earlier.extend(store.volunteer(*id)?);
    }
    // Every ongoing dispute has a deadline, so this finds them by an index.
    for unit in store.disputes_due(Timestamp(u64::MAX), usize::MAX)? {
        let Some(ongoing) = store.dispute(unit)?.and_then(|it| it.under_way) else { continue };
        disputing.extend(ongoing.parties.map(|party| party.host));
        disputing.extend(ongoing.questions.iter().map(|question| question.host));
    }
    Ok(Some(Loaded { into, earlier, disputing }))
}

/// Merges now, or after the time in which the account's other computers can object.
pub(super) fn request(
    mut from: Owner,
    authority: &Authority,
    code: &Digest,
    mut loaded: Loaded,
    cx: &mut Context<'_>,
) -> Result<Change, Refusal> {
    let into = &mut loaded.into;
    if from.volunteer.id == into.volunteer.id {
        return Err(Refusal::Link(LinkError::SameAccount));
    }
    authority.check_owner()?;
    if into.volunteer.name.is_some() {
        return Err(Refusal::Account(AccountError::Managed));
    }
    from.check_unblocked(cx.now)?;
    into.redeem(code, from.hosts.len(), cx.now)?;
    authority.check_code()?;
    if into.volunteer.recovery.is_some_and(|recovery| recovery != *code) {
        return Err(Refusal::Account(AccountError::NeedsOtherRecoveryCode));
    }
    let due_at = authority.due_at(cx.now);
    if due_at <= cx.now || from.hosts.len() <= 1 {
        return complete(from, loaded, cx);
    }
    // The request is stored with a host, so that it ends if that host is revoked or removed.
    let mut present = from.hosts.iter_mut().filter(|it| !it.is_removed() && it.revoked.is_none());
    let holder = present.find(|host| authority.host.is_none_or(|by| by == host.id));
    let holder = holder.ok_or(Refusal::Link(LinkError::Blocked))?;
    let pending = PendingChange { due_at, merge_into: Some(into.volunteer.id) };
    holder.change_membership(|membership| membership.pending = Some(pending));
    let description = format!(
        "asked to merge volunteer {} into volunteer {} in {}",
        from.volunteer.id,
        into.volunteer.id,
        due_at.since(cx.now)
    );
    let writes =
        vec![Write::PutHost(Box::new(holder.clone())), Write::PutVolunteer(loaded.into.volunteer)];
    Ok(Change { writes, description: Some(description) })
}

pub(super) fn complete(
    mut from: Owner,
    loaded: Loaded,
    cx: &mut Context<'_>,
) -> Result<Change, Refusal> {
    let Loaded { mut into, earlier, disputing } = loaded;
    for host in &mut from.hosts {
        host.cancel_merge();
    }
    let (from_id, into_id) = (from.volunteer.id, into.volunteer.id);
    // The other account may have been merged into this one meanwhile.
    if from_id == into_id {
        return Ok(Change { writes: from.into_writes(), description: None });
    }
    from.check_unblocked(cx.now)?;
    into.check_unblocked(cx.now)?;
    into.check_space(from.hosts.len())?;
    if from.hosts.iter().chain(&into.hosts).any(|host| disputing.contains(&host.id)) {
        return Err(Refusal::Link(LinkError::InDispute));
    }
    let moved: Vec<Volunteer> = [from.volunteer].into_iter().chain(earlier).collect();
    let mut volunteers = into.linked().map_or_else(|| vec![into_id], |it| it.volunteers);
    volunteers.extend(moved.iter().map(|volunteer| volunteer.id));
    if volunteers.len() > LINKED_MAX {
        return Err(Refusal::Link(LinkError::Full));
    }
    let linked = LinkedAccount::of(volunteers);
    into.hosts.extend(from.hosts);
    for host in &mut into.hosts {
        host.linked = Some(linked.clone());
        host.schedule_recheck(cx.now);
    }
    cx.effects.expire_at(cx.now);
    let moved = moved.into_iter().map(|it| Volunteer {
        merged_into: Some(into_id),
        ..Volunteer::new(it.id, it.name, it.joined_at)
    });
    let writes = moved.map(Write::PutVolunteer).chain(into.into_writes()).collect();
    let description = format!("merged volunteer {from_id} into volunteer {into_id}");
    Ok(Change { writes, description: Some(description) })
}
