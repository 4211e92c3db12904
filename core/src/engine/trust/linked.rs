//! The part of a host's recheck that concerns its account: extends a ban to the other hosts, and
//! withdraws the votes that a merge has made redundant.

use crate::base::id::{HostId, UnitId};
use crate::engine::state::context::Context;
use crate::engine::state::rows::Rows;
use crate::engine::unit::blame::expire_leases;
use crate::host::Host;
use crate::host::linked::LINKED_MAX;
use crate::store::{Store, StoreError};
use crate::unit::eligibility::Eligibility;

/// The maximum number of other volunteers' hosts that are considered for replacing a vote.
const OTHERS_MAX: usize = 64;

#[derive(Debug, Default)]
pub(super) struct AccountRecheck {
    /// The account's other hosts.
    siblings: Vec<HostId>,
    /// Active hosts of other volunteers.
    others: Vec<Host>,
}

impl AccountRecheck {
    pub(super) fn load(
        store: &dyn Store,
        rows: &mut Rows,
        host: &Host,
        cx: &Context<'_>,
    ) -> Result<Self, StoreError> {
        let mut loaded = Self::default();
        if host.linked.is_some() {
            let merged_into = store.volunteer(host.owner())?.and_then(|it| it.merged_into);
            loaded.siblings =
                store.hosts_of(merged_into.unwrap_or_else(|| host.owner()), LINKED_MAX)?;
            loaded.siblings.retain(|id| *id != host.id);
            loaded.siblings.iter().try_for_each(|id| rows.load_host(store, *id))?;
        }
        if host.has_merged_owner() {
            let roster = cx.tracker.roster().filter(|id| !loaded.siblings.contains(id));
            for id in roster.take(OTHERS_MAX) {
                loaded.others.extend(store.host(id)?.filter(Host::is_active));
            }
        }
        Ok(loaded)
    }

    /// Extends the host's permanent ban to its account, or lifts it there.
    pub(super) fn share_ban(&self, rows: &mut Rows, host: HostId, cx: &mut Context<'_>) {
        let is_banned = rows.host(host).is_banned();
        for id in &self.siblings {
            let linked = rows.host(*id).linked.as_ref();
            if linked.is_some_and(|linked| linked.banned.contains(&host)) == is_banned {
                continue;
            }
            let sibling = rows.host_mut(*id);
            sibling.linked_mut().banned.retain(|banned| *banned != host);
            if is_banned {
                sibling.linked_mut().banned.push(host);
                expire_leases(sibling, cx);
            }
        }
    }

    /// Whether another volunteer can replace one of two votes of the account. Without such a
    /// volunteer, a finished job would never finish again.
    pub(super) fn can_replace_vote(&self, rows: &Rows, id: UnitId, cx: &Context<'_>) -> bool {
        let (Some(unit), job) = (rows.unit(id), rows.job(id.job)) else { return false };
        let can_vote = |host: &Host| {
            cx.tracker.is_expected(host, job.policy.lease_ms, cx.now)
                && host.fits(job).is_ok()
                && !host.capabilities.is_browser()
                && unit.eligibility(host) == Eligibility::New
        };
        !job.is_cancelled() && self.others.iter().any(can_vote)
    }
}
