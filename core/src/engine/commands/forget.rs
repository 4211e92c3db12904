//! Erases a host's personal data at its owner's request. Descriptive data is deleted permanently,
//! and what verification needs stays under the host's id and key. `FORGET.md` lists both.

use crate::api::command::Forget;
use crate::api::refusal::Refusal;
use crate::api::reply::Reply;
use crate::base::id::{HostId, UnitId};
use crate::base::limits::DRAW_BATCH;
use crate::base::time::Timestamp;
use crate::engine::state::context::{Context, Decision};
use crate::engine::state::rows::Rows;
use crate::engine::trust::question;
use crate::engine::work::draw;
use crate::host::HostState;
use crate::host::linked::LINKED_MAX;
use crate::host::volunteer::Volunteer;
use crate::store::{Store, StoreError, Write};

#[derive(Default)]
pub(crate) struct Loaded {
    rows: Rows,
    host: Option<HostId>,
    /// The volunteers of the host's account, if it has no other host that is not erased.
    volunteers: Vec<Volunteer>,
    /// The account's other hosts, if this one is penalised.
    siblings: Vec<HostId>,
    /// One batch of the audits assigned to the host. Any others are reassigned when they time out.
    audits: Vec<UnitId>,
    /// Units whose disputes have a question assigned to the host.
    questions: Vec<UnitId>,
}

pub(crate) fn load(store: &dyn Store, forget: Forget) -> Result<Loaded, StoreError> {
    let Some(host) = store.host_by_key(&forget.key)? else { return Ok(Loaded::default()) };
    let mut loaded = Loaded { host: Some(host.id), ..Loaded::default() };
    let id = host.id;
    let volunteer = host.owner();
    let is_forgotten = host.is_forgotten();
    let merged = host.linked.as_ref().map_or_else(|| vec![volunteer], |it| it.volunteers.clone());
    let is_penalised = host.is_penalised();
    loaded.rows.add_host(host);
    if is_forgotten {
        return Ok(loaded);
    }
    if store.hosts_of(volunteer, 2)? == [id] {
        for volunteer in merged {
            loaded.volunteers.extend(store.volunteer(volunteer)?);
        }
    } else if is_penalised {
        loaded.siblings = store.hosts_of(volunteer, LINKED_MAX + 1)?;
        loaded.siblings.retain(|other| *other != id);
        loaded.siblings.iter().try_for_each(|other| loaded.rows.load_host(store, *other))?;
    }
    loaded.audits = draw::load_assigned(store, &mut loaded.rows, id)?;
    loaded.questions = store.disputes_asking(id, DRAW_BATCH)?;
    for unit in &loaded.questions {
        loaded.rows.load_unit_and_hosts(store, *unit)?;
    }
    Ok(loaded)
}

pub(crate) fn decide(loaded: Loaded, forget: Forget, cx: &mut Context<'_>) -> Decision {
    let Loaded { mut rows, host, volunteers, siblings, audits, questions } = loaded;
    let Some(host) = host else { return Decision::refuse(Refusal::NeverEnrolled(forget.key)) };
    if rows.host(host).is_forgotten() {
        return Decision::reply_only(Reply::Forgotten { host, is_new: false });
    }
    // The account must not replace a penalised host by erasing it.
    let until = match rows.host(host).state {
        HostState::Suspended { until: Some(until), .. } => until,
        HostState::Suspended { .. } | HostState::Active => {
            cx.now.plus(cx.settings.suspension_max())
        }
    };
    for sibling in siblings {
        let linked = rows.host_mut(sibling).linked_mut();
        linked.locked_until = linked.locked_until.max(until);
    }
    let keeps_recovery = !rows.host(host).is_penalised();
    rows.host_mut(host).forget(cx.now);
    if !rows.host(host).leases.is_empty() {
        cx.effects.expire_at(cx.now);
    }
    cx.effects.disconnect(host);
    cx.locality.forget(host);
    cx.estimates.forget(host);
    for unit in audits {
        draw::redraw_if_absent(&mut rows, unit, cx);
    }
    for unit in questions {
        question::cancel_pending(&mut rows, unit, |question, _| question.host == host, cx);
    }
    let mut writes = rows.into_writes();
    writes.extend(volunteers.into_iter().flat_map(|it| anonymise(it, keeps_recovery)));
    Decision { reply: Reply::Forgotten { host, is_new: true }, writes }
}

/// Removes a volunteer's personal data. Invites that carry the name are deleted too: they would
/// restore it, or let the same person join as a different volunteer.
///
/// The recovery code can stay, because a thief may be the one who erases the last host.
fn anonymise(volunteer: Volunteer, keeps_recovery: bool) -> Vec<Write> {
    let Volunteer { id, name, merged_into, recovery, .. } = volunteer;
    let recovery = recovery.filter(|_| keeps_recovery && name.is_none());
    let anonymous = Volunteer { merged_into, recovery, ..Volunteer::new(id, None, Timestamp(0)) };
    let drop_invites = name.map(|volunteer| Write::DropInvites { volunteer });
    drop_invites.into_iter().chain([Write::PutVolunteer(anonymous)]).collect()
}
