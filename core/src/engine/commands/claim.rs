//! Grants leases for the units that a host assigned to itself during a coordinator outage.
//!
//! These are ordinary leases, so reports, credit and blame work as usual. The difference is that
//! `unit/sampling.rs` has a second host check every such result. The reasons why that is
//! sufficient are in `worker/self_assign/SELF_ASSIGN.md`.

use std::collections::BTreeMap;

use super::request::{Lessee, add_grants, lease};
use crate::api::command::Claim;
use crate::api::refusal::Refusal;
use crate::api::reply::{Claimed, LeaseGrant, Leased, Reply};
use crate::base::digest::Digest;
use crate::base::id::{HostId, UnitId};
use crate::base::limits::{BATCH_MAX, LEASES_PER_HOST_MAX};
use crate::engine::state::context::{Context, Decision};
use crate::engine::state::rows::Rows;
use crate::engine::state::{check, grant};
use crate::engine::work::draw::is_bootstrapping;
use crate::engine::work::role::Role;
use crate::host::Host;
use crate::internal::{HostNotTrusted, RequirementNotMet, SelfAssignmentDisabled};
use crate::job::{Job, JobState};
use crate::store::{Store, StoreError};
use crate::trust::Plan;
use crate::unit::WorkUnit;

pub(crate) struct Loaded {
    rows: Rows,
    has_job: bool,
    /// Whether too few hosts are trusted for any result to be accepted alone.
    is_bootstrapping: bool,
}

pub(crate) fn load(
    store: &dyn Store,
    claim: &Claim,
    cx: &Context<'_>,
) -> Result<Loaded, StoreError> {
    let mut loaded = Loaded { rows: Rows::default(), has_job: false, is_bootstrapping: false };
    let Some(job) = store.job(claim.job)? else { return Ok(loaded) };
    loaded.has_job = true;
    loaded.is_bootstrapping = is_bootstrapping(store, &job, cx)?;
    loaded.rows.add_job(job);
    if loaded.rows.try_load_host(store, claim.host)? {
        for (index, _) in claim.units.iter().take(BATCH_MAX) {
            loaded.rows.load_unit_and_hosts(store, claim.job.unit(*index))?;
        }
    }
    Ok(loaded)
}

pub(crate) fn decide(loaded: Loaded, claim: &Claim, cx: &mut Context<'_>) -> Decision {
    if let Err(refusal) = validate(&loaded, claim, cx) {
        return Decision::refuse(refusal);
    }
    let Loaded { mut rows, .. } = loaded;
    rows.host_mut(claim.host).block = claim.block;
    rows.host_mut(claim.host).seen_at = cx.now;
    let lessee = Lessee { host: claim.host, role: Role::Trusted, may_share: false };
    let mut leased = Leased::default();
    let mut taken = Vec::new();
    for (index, result_hash) in claim.units.iter().copied().collect::<BTreeMap<u32, Digest>>() {
        let unit = claim.job.unit(index);
        if is_claimable(&rows, unit, rows.host(claim.host)) {
            let job = rows.job_mut(claim.job);
            job.counts.waiting -= 1;
            job.counts.open += 1;
            *job.started_ahead_mut() += 1;
            rows.create_unit(WorkUnit::new(unit));
            let replica = lease(&mut rows, unit, lessee, cx).replica;
            if let Some(replica) = rows.replica_mut(replica) {
                replica.set_commitment(Some(Box::new(result_hash)));
            }
        }
        match committed_grant(&rows, unit, claim.host, &result_hash) {
            Some(grant) => add_grants(&mut leased, claim.job, &rows, [grant]),
            None => taken.push(unit),
        }
    }
    let reply = Reply::Claimed(Claimed { leased, taken });
    Decision { reply, writes: rows.into_writes() }
}

/// Finds the host's lease for this commitment. A host repeats its claim if the reply was lost.
fn committed_grant(
    rows: &Rows,
    id: UnitId,
    host: HostId,
    result_hash: &Digest,
) -> Option<LeaseGrant> {
    let unit = rows.unit(id)?;
    let mut replicas = unit.replicas.iter();
    let replica = replicas.find(|it| it.host == host && it.commitment() == Some(result_hash))?;
    let lease = rows.host(host).lease(id.replica(replica.number))?;
    Some(grant::new(*lease, unit.raised_limits()))
}

/// Whether the unit was never leased, and the host may hold another lease.
fn is_claimable(rows: &Rows, unit: UnitId, host: &Host) -> bool {
    let job = rows.job(unit.job);
    job.state == JobState::Open
        && unit.index < job.units_total
        && rows.unit(unit).is_none()
        && host.leases.len() < LEASES_PER_HOST_MAX
}

fn validate(loaded: &Loaded, claim: &Claim, cx: &Context<'_>) -> Result<(), Refusal> {
    let Loaded { rows, has_job, is_bootstrapping } = loaded;
    if !has_job {
        return Err(Refusal::UnknownJob(claim.job));
    }
    let host = rows.get_host(claim.host).ok_or(Refusal::UnknownHost(claim.host))?;
    check::active(host, cx.now)?;
    check::batch("units", claim.units.len())?;
    let job: &Job = rows.job(claim.job);
    host.fits(job).map_err(|misfit| RequirementNotMet { job: job.id, misfit })?;
    // In a job with a quorum, two colluding hosts could self-assign the same unit and decide it.
    // A host may compute a confidential unit only under a lease, which records that it got it.
    let plan = job.policy.confidence.as_ref().map(Plan::new);
    let plan = plan.filter(|_| !job.restrictions.is_confidential);
    let plan = plan.ok_or(SelfAssignmentDisabled(claim.job))?;
    if *is_bootstrapping || !host.is_trusted(plan.probation) {
        return Err(HostNotTrusted { host: claim.host, job: claim.job });
    }
    Ok(())
}
