//! Sends workers the inputs that dependent units take from their predecessors.

use manyhands_core::api::refusal::Refusal;
use manyhands_core::api::reply::LeaseGrant;
use manyhands_core::base::id::{ReplicaId, UnitId};
use manyhands_core::internal::access::Object;
use manyhands_core::query;
use manyhands_core::store::Store as _;
use manyhands_proto::v1;
use tonic::Status;

use crate::serving::rpc::access::Access;
use crate::shared::{Shared, status};

/// The maximum size of the inputs in one message.
const MESSAGE_BYTES: usize = 2 << 20;

/// The maximum size of the inputs in one lease. Workers write leases to their spool.
const LEASE_BYTES: usize = 64 << 10;

/// For each lease, all inputs of its unit if it is dependent and they fit.
pub(super) async fn for_leases(
    shared: &Shared,
    leases: &[LeaseGrant],
) -> Result<Vec<Option<v1::UnitInputs>>, Status> {
    if leases.iter().all(|lease| lease.inputs.is_none()) {
        return Ok(vec![None; leases.len()]);
    }
    let units: Vec<Option<UnitId>> =
        leases.iter().map(|lease| lease.inputs.map(|_| lease.replica.unit)).collect();
    // The worker checks them against the digest in the lease, which is durable.
    let lookup = shared.reader.read_unflushed(move |store| {
        let (mut inputs, mut bytes) = (Vec::new(), 0);
        for unit in units {
            let page = match unit.filter(|_| bytes < MESSAGE_BYTES) {
                Some(unit) => query::inputs(store, unit, 0, LEASE_BYTES)?,
                None => None,
            };
            bytes += page.as_ref().map_or(0, |page| page.bytes);
            inputs.push(page.filter(|page| page.is_last).map(|page| page.inputs.into()));
        }
        Ok(inputs)
    });
    Ok(lookup.await?)
}

/// A page of inputs, for the host that holds the lease.
pub(super) async fn page(
    shared: &Shared,
    access: &Access,
    request: v1::InputsRequest,
) -> Result<v1::UnitInputs, Status> {
    let replica = ReplicaId::try_from(request.replica.unwrap_or_default()).map_err(status::wire)?;
    let access = access.clone();
    let lookup = shared.reader.read_unflushed(move |store| {
        let host = store.host_by_key(&access.engine_key())?;
        let is_leased = host.is_some_and(|host| host.lease(replica).is_some());
        match access.grant.check(Object::Unit { is_leased }) {
            Ok(()) => query::inputs(store, replica.unit, request.from, MESSAGE_BYTES),
            Err(_) => Ok(None),
        }
    });
    let page = lookup.await?;
    let page = page.ok_or_else(|| status::refused(&Refusal::LeaseExpired(replica)))?;
    Ok(v1::UnitInputs { next: (!page.is_last).then_some(page.next), ..page.inputs.into() })
}
