//! Checks what a host signed for a result, and records evidence of equivocation: two signed
//! statements from one host that contradict each other.

use crate::api::command::{Outcome, Signed};
use crate::api::refusal::Refusal;
use crate::base::digest::Digest;
use crate::base::id::ReplicaId;
use crate::engine::state::rows::Rows;
use crate::job::manifest::dependency::question;
use crate::trust::statement::{Equivocation, Proof, SignedStatement, Statement, equivocation};

/// Refuses a result that was signed for a different manifest. This can happen if the coordinator
/// reused a job number, for example after a restore.
pub(crate) fn check_manifest(
    rows: &Rows,
    id: ReplicaId,
    signed: Option<&Signed>,
) -> Result<(), Refusal> {
    match signed {
        Some(signed) if expected_digest(rows, id).is_some_and(|it| it != signed.manifest) => {
            Err(Refusal::OtherManifest { replica: id, manifest: signed.manifest })
        }
        _ => Ok(()),
    }
}

/// Stores evidence if the new `outcome` for `current` contradicts the recorded result of `earlier`,
/// and both are signed. The two may be the same replica.
pub(crate) fn record_evidence(
    rows: &mut Rows,
    earlier: ReplicaId,
    current: ReplicaId,
    outcome: &Outcome,
    signed: Option<Box<Signed>>,
) {
    let Some(replica) = rows.replica(earlier) else { return };
    let second = outcome.class().filter(|_| outcome.machine_limit().is_none());
    let (Some(first), Some(second)) = (replica.class(), second) else { return };
    let (Some(proof), Some(signed)) = (replica.signed.as_deref(), signed) else { return };
    let (host, Some(manifest)) = (replica.host, expected_digest(rows, earlier)) else { return };
    let key = rows.host(host).key;
    let statement_for = |manifest, replica, class, proof: Proof| {
        let statement = Statement { manifest, replica, class };
        SignedStatement { key, statement, proof }
    };
    let first = statement_for(manifest, earlier, first, proof.clone());
    let second = statement_for(signed.manifest, current, second, signed.proof);
    if equivocation(&first, &second).is_ok() {
        rows.record_evidence(host, Equivocation { first, second });
    }
}

/// The digest of manifest and inputs that a replica must sign. It is unknown if the unit's inputs
/// have changed since the replica was leased.
fn expected_digest(rows: &Rows, id: ReplicaId) -> Option<Digest> {
    let (unit, job) = (rows.unit(id.unit)?, rows.job(id.unit.job));
    let is_known = !job.workflow.is_dependent || id.number >= unit.first;
    is_known.then(|| question(job.manifest, unit.inputs()))
}
