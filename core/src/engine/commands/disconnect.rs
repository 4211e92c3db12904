//! Handles a host's disconnection. A worker keeps its leases, since it usually returns. A browser
//! tab usually does not, so its leases expire soon.

use crate::api::reply::Reply;
use crate::base::id::HostId;
use crate::engine::state::context::{Context, Decision};
use crate::host::Host;
use crate::host::browser::CLOSED_GRACE;
use crate::store::Write;

pub(crate) fn decide(host: Option<Host>, id: HostId, cx: &mut Context<'_>) -> Decision {
    cx.tracker.disconnect(id, cx.now);
    if let Some(host) = &host {
        cx.tracker.sync_leases(host, cx.now);
    }
    let mut writes = Vec::new();
    if let Some(mut tab) = host.filter(|it| it.capabilities.is_browser() && !it.leases.is_empty()) {
        let due_at = cx.now.plus(CLOSED_GRACE);
        tab.leases.iter_mut().for_each(|lease| lease.deadline_at = lease.deadline_at.min(due_at));
        cx.effects.expire_at(due_at);
        writes.push(Write::PutHost(Box::new(tab)));
    }
    Decision { reply: Reply::ACK, writes }
}
