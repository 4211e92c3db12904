//! Grants or removes a scientist's administrative role.

use crate::account::Account;
use crate::api::command::Appoint;
use crate::api::refusal::Refusal;
use crate::api::reply::Reply;
use crate::engine::state::context::Decision;
use crate::store::Write;

pub(crate) fn decide(account: Option<Account>, appoint: Appoint) -> Decision {
    let Appoint { scientist, rank } = appoint;
    let Some(account) = account.filter(|account| !account.is_revoked()) else {
        return Decision::refuse(Refusal::UnknownScientist(scientist));
    };
    let is_new = account.role() != rank;
    let account = Account { rank, ..account };
    let writes = if is_new { vec![Write::PutAccount(account)] } else { Vec::new() };
    Decision { reply: Reply::Appointed, writes }
}
