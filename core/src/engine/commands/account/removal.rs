//! Removes a computer from its account, and undoes a removal or a merge that is still pending.

use super::authority::Authority;
use super::change::Change;
use crate::api::account_change::AccountError;
use crate::api::refusal::Refusal;
use crate::base::id::HostId;
use crate::engine::state::context::Context;
use crate::engine::state::owner::Owner;
use crate::engine::unit::blame::expire_leases;
use crate::host::Host;
use crate::host::membership::PendingChange;
use crate::store::Write;

/// Stops a host's work. The coordinator erases it once that is due.
pub(super) fn remove(
    mut owner: Owner,
    authority: &Authority,
    id: HostId,
    cx: &mut Context<'_>,
) -> Result<Change, Refusal> {
    let mut due_at = cx.now;
    // A host can erase itself anyway.
    if authority.host != Some(id) {
        authority.check_owner()?;
        authority.check_code()?;
        due_at = authority.due_at(cx.now);
    }
    let mut host = take_host(&mut owner, id)?;
    let earlier = host.pending().filter(|_| host.is_removed());
    let due_at = earlier.map_or(due_at, |earlier| earlier.due_at.min(due_at));
    let pending = PendingChange { due_at, merge_into: None };
    host.change_membership(|membership| membership.pending = Some(pending));
    expire_leases(&mut host, cx);
    // The host may know the link.
    owner.volunteer.link = None;
    let mut description = format!("removed host {id} of volunteer {}", owner.volunteer.id);
    if due_at > cx.now {
        description += &format!(", which can be undone for {}", due_at.since(cx.now));
    }
    let writes = vec![Write::PutHost(Box::new(host)), Write::PutVolunteer(owner.volunteer)];
    Ok(Change { writes, description: Some(description) })
}

pub(super) fn undo(
    mut owner: Owner,
    authority: &Authority,
    id: HostId,
    cx: &Context<'_>,
) -> Result<Change, Refusal> {
    let mut host = take_host(&mut owner, id)?;
    let description = match host.pending() {
        // Anybody may stop a merge, which would otherwise be permanent.
        Some(PendingChange { merge_into: Some(_), .. }) => {
            format!("cancelled the merge of volunteer {}", owner.volunteer.id)
        }
        Some(PendingChange { due_at, .. }) if cx.now < due_at => {
            authority.check_code()?;
            format!("undid the removal of host {id}")
        }
        Some(_) | None => return Err(Refusal::Account(AccountError::NothingToUndo(id))),
    };
    host.change_membership(|membership| membership.pending = None);
    Ok(Change { writes: vec![Write::PutHost(Box::new(host))], description: Some(description) })
}

fn take_host(owner: &mut Owner, id: HostId) -> Result<Host, Refusal> {
    let at = owner.hosts.iter().position(|host| host.id == id);
    Ok(owner.hosts.swap_remove(at.ok_or(Refusal::Account(AccountError::ForeignHost(id)))?))
}
