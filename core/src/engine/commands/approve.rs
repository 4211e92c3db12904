//! Admits a host that joined an account without an invite of its own.

use crate::api::account_change::AccountError;
use crate::api::refusal::Refusal;
use crate::api::reply::Reply;
use crate::base::id::HostId;
use crate::engine::state::context::Decision;
use crate::host::Host;
use crate::host::membership::Admission;
use crate::store::Write;

pub(crate) fn decide(host: Option<Host>, id: HostId) -> Decision {
    let Some(mut host) = host else { return Decision::refuse(Refusal::UnknownHost(id)) };
    if !host.awaits_approval() {
        return Decision::refuse(Refusal::Account(AccountError::NeedsNoApproval(id)));
    }
    host.change_membership(|membership| membership.admission = Admission::Direct);
    Decision { reply: Reply::ACK, writes: vec![Write::PutHost(Box::new(host))] }
}
