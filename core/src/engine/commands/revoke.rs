//! Revokes an invite, a scientist or a host. Their earlier actions remain valid.

use std::collections::BTreeSet;

use crate::account::Account;
use crate::account::invite::Invite;
use crate::api::command::Revoke;
use crate::api::refusal::Refusal;
use crate::api::reply::Reply;
use crate::base::id::HostId;
use crate::base::limits::REASON_BYTES_MAX;
use crate::engine::state::check;
use crate::engine::state::context::{Context, Decision};
use crate::engine::state::rows::Rows;
use crate::engine::unit::blame::expire_leases;
use crate::host::Decided;
use crate::host::membership::Admission;
use crate::host::volunteer::Volunteer;
use crate::store::{Store, StoreError, Write};

/// The number of an account's hosts that are searched for copies.
const COPIES_MAX: usize = 100_000;

#[derive(Default)]
pub(crate) struct Loaded {
    invite: Option<Invite>,
    account: Option<Account>,
    rows: Rows,
    /// The owner of the host.
    volunteer: Option<Volunteer>,
    /// The hosts that it vouched for, directly or through each other.
    copies: Vec<HostId>,
}

pub(crate) fn load(store: &dyn Store, revoke: &Revoke) -> Result<Loaded, StoreError> {
    let mut loaded = Loaded::default();
    match revoke {
        Revoke::Invite(token) => loaded.invite = store.invite(token)?,
        Revoke::Scientist(key) => loaded.account = store.account(key)?,
        Revoke::Host { host, .. } => {
            let Some(host) = store.host(*host)? else { return Ok(loaded) };
            loaded.volunteer = store.volunteer(host.owner())?;
            // A copy has a higher id than its original.
            let mut originals = BTreeSet::from([host.id]);
            for other in store.load_hosts_of(host.owner(), COPIES_MAX)? {
                if matches!(other.admission(), Admission::Copy(of) if originals.contains(&of)) {
                    originals.insert(other.id);
                    loaded.copies.push(other.id);
                    loaded.rows.add_host(other);
                }
            }
            loaded.rows.add_host(host);
        }
    }
    Ok(loaded)
}

pub(crate) fn decide(loaded: Loaded, revoke: Revoke, cx: &mut Context<'_>) -> Decision {
    let writes = match revoke {
        Revoke::Invite(_) => loaded.invite.ok_or(Refusal::UnknownInvite).map(revoke_invite),
        Revoke::Scientist(key) => {
            let account = loaded.account.ok_or(Refusal::UnknownScientist(key));
            account.map(|account| revoke_scientist(account, cx))
        }
        Revoke::Host { host, reason } => revoke_host(loaded, host, reason, cx),
    };
    writes.map_or_else(Decision::refuse, |writes| Decision { reply: Reply::Revoked, writes })
}

fn revoke_invite(invite: Invite) -> Vec<Write> {
    match invite.uses_left {
        0 => Vec::new(),
        _ => vec![Write::PutInvite(Invite { uses_left: 0, ..invite })],
    }
}

fn revoke_scientist(account: Account, cx: &Context<'_>) -> Vec<Write> {
    if account.is_revoked() {
        return Vec::new();
    }
    vec![Write::PutAccount(Account { revoked_at: Some(cx.now), rank: None, ..account })]
}

/// Revokes a host and expires its leases. Its earlier results still count. Whoever has it may have
/// created a link, asked for a merge or copied its data folder, so none of those outlasts it.
fn revoke_host(
    Loaded { mut rows, volunteer, copies, .. }: Loaded,
    id: HostId,
    reason: String,
    cx: &mut Context<'_>,
) -> Result<Vec<Write>, Refusal> {
    check::text("reason", &reason, REASON_BYTES_MAX)?;
    check::not_erased(rows.get_host(id).ok_or(Refusal::UnknownHost(id))?)?;
    let host = rows.host_mut(id);
    host.revoked = Some(Box::new(Decided { at: cx.now, reason }));
    host.cancel_merge();
    expire_leases(host, cx);
    for copy in copies {
        let copy = rows.host_mut(copy);
        copy.change_membership(|membership| membership.admission = Admission::Awaited);
        copy.cancel_merge();
        expire_leases(copy, cx);
    }
    let linked = volunteer.filter(|volunteer| volunteer.link.is_some());
    let unlinked = linked.map(|it| Write::PutVolunteer(Volunteer { link: None, ..it }));
    Ok(rows.into_writes().into_iter().chain(unlinked).collect())
}
