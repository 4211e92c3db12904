//! Handles claims: a host that assigned itself units during an outage gets leases for them, unless
//! other hosts hold them.

use std::collections::BTreeSet;

use manyhands_core::api::command::{Claim, Command};
use manyhands_core::api::reply::{Claimed, Leased, Reply};
use manyhands_core::base::id::{JobId, ReplicaId};
use manyhands_proto::v1::coordinator_message::Message as Out;
use manyhands_proto::{convert, v1};
use tonic::Status;

use super::leases;
use super::session::Session;
use crate::serving::rpc::types::check_length;
use crate::shared::{status, unexpected_reply};

/// The maximum number of claims in a `Hello`. Workers cache fewer jobs than this.
const CLAIMS_MAX: usize = 16;

/// Handles the claims of a `Hello`. Adds the granted leases to `held`, the worker's list of its
/// leases, which does not include them yet.
pub(super) async fn handle_initial(
    session: &mut Session,
    claims: Vec<v1::Claim>,
    held: &mut BTreeSet<ReplicaId>,
) -> Result<(), Status> {
    check_length("claims", claims.len(), CLAIMS_MAX)?;
    for wire in claims {
        let reply = session.shared.engine.call(command(session, &wire)?).await?;
        let claimed = outcome(reply, &wire)?;
        held.extend(claimed.leased.leases.iter().map(|grant| grant.replica));
        send(session, wire.job, claimed).await?;
    }
    Ok(())
}

/// Converts the engine's reply. If it refused the whole claim, all units count as taken.
pub(super) fn outcome(reply: Reply, wire: &v1::Claim) -> Result<Claimed, Status> {
    match reply {
        Reply::Claimed(claimed) => Ok(claimed),
        Reply::Refused(refusal) => {
            let job = wire.job;
            tracing::info!(job, %refusal, "cannot accept work that a host began while offline");
            let taken = wire.units.iter().map(|entry| JobId(wire.job).unit(entry.unit)).collect();
            Ok(Claimed { leased: Leased::default(), taken })
        }
        _ => Err(unexpected_reply()),
    }
}

pub(super) fn command(session: &Session, wire: &v1::Claim) -> Result<Command, Status> {
    let (job, units) = convert::claim(wire).map_err(status::wire)?;
    Ok(Command::Claim(Claim { host: session.host, block: session.block, job, units }))
}

pub(super) async fn send(session: &mut Session, job: u64, claimed: Claimed) -> Result<(), Status> {
    let Claimed { leased, taken } = claimed;
    session.sent.add(leased.leases.iter().map(|grant| grant.replica));
    let leases = leases::to_wire(&session.shared, leased).await?;
    let taken = taken.iter().map(|unit| unit.index).collect();
    session.send(Out::Claimed(v1::Claimed { job, leases, taken })).await
}
