//! Merges two accounts. Their hosts become one party, and the units that they voted on are
//! recounted. Trust and credit stay with each host.

use crate::api::command::Merge;
use crate::api::refusal::{LinkError, Refusal};
use crate::api::reply::Reply;
use crate::base::id::HostId;
use crate::base::time::Timestamp;
use crate::engine::state::context::{Context, Decision};
use crate::engine::state::owner::Owner;
use crate::host::linked::{LINKED_MAX, LinkedAccount};
use crate::host::volunteer::Volunteer;
use crate::store::{Store, StoreError, Write};

pub(crate) struct Loaded {
    from: Option<Owner>,
    into: Option<Owner>,
    /// The volunteers that were merged into `from` earlier.
    earlier: Vec<Volunteer>,
    /// The parties and judges of all ongoing disputes.
    disputing: Vec<HostId>,
}

pub(crate) fn load(store: &dyn Store, merge: &Merge) -> Result<Loaded, StoreError> {
    let from = Owner::of_host(store, &merge.by)?;
    let into = Owner::of_code(store, &merge.code)?;
    let mut earlier = Vec::new();
    let mut disputing = Vec::new();
    if let (Some(from), Some(_)) = (&from, &into) {
        for id in from.linked().iter().flat_map(|linked| linked.volunteers.iter().skip(1)) {
            earlier.extend(store.volunteer(*id)?);
        }
        // Every ongoing dispute has a deadline, so this finds them by an index.
        for unit in store.disputes_due(Timestamp(u64::MAX), usize::MAX)? {
            let Some(ongoing) = store.dispute(unit)?.and_then(|it| it.under_way) else { continue };
            disputing.extend(ongoing.parties.map(|party| party.host));
            disputing.extend(ongoing.questions.iter().map(|question| question.host));
        }
    }
    Ok(Loaded { from, into, earlier, disputing })
}

pub(crate) fn decide(loaded: Loaded, merge: &Merge, cx: &mut Context<'_>) -> Decision {
    let writes = combine(loaded, merge, cx);
    writes.map_or_else(Decision::refuse, |writes| Decision { reply: Reply::ACK, writes })
}

fn combine(loaded: Loaded, merge: &Merge, cx: &mut Context<'_>) -> Result<Vec<Write>, Refusal> {
    let from = loaded.from.ok_or(Refusal::NeverEnrolled(merge.by))?;
    let mut into = loaded.into.ok_or(Refusal::Link(LinkError::UnknownCode))?;
    if from.volunteer.id == into.volunteer.id {
        return Err(Refusal::Link(LinkError::SameAccount));
    }
    from.check_unblocked(cx.now)?;
    into.redeem(&merge.code, from.hosts.len(), cx.now)?;
    if from.hosts.iter().chain(&into.hosts).any(|host| loaded.disputing.contains(&host.id)) {
        return Err(Refusal::Link(LinkError::InDispute));
    }
    let moved: Vec<Volunteer> = [from.volunteer].into_iter().chain(loaded.earlier).collect();
    let mut volunteers = into.linked().map_or_else(|| vec![into.volunteer.id], |it| it.volunteers);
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
    let merged_into = Some(into.volunteer.id);
    let moved =
        moved.into_iter().map(|it| Volunteer { merged_into, link: None, recovery: None, ..it });
    Ok(moved.map(Write::PutVolunteer).chain(into.into_writes()).collect())
}
