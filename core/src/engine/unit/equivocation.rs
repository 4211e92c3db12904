//! What a host signed of its answers: that it is about the job's manifest, and what to keep when it
//! contradicts itself.

use crate::api::command::{Outcome, Signed};
use crate::api::refusal::Refusal;
use crate::base::digest::Digest;
use crate::base::id::ReplicaId;
use crate::engine::ground::rows::Rows;
use crate::job::manifest::dependency::question;
use crate::trust::statement::{Equivocation, Proof, SignedStatement, Statement, equivocation};

/// A host that signed an answer to another manifest computed something else: the coordinator's numbers
/// may have been given out twice.
pub(in crate::engine) fn check_manifest(
    rows: &Rows,
    id: ReplicaId,
    signed: Option<&Signed>,
) -> Result<(), Refusal> {
    match signed {
        Some(signed) if asked(rows, id).is_some_and(|asked| asked != signed.manifest) => {
            Err(Refusal::OtherManifest { replica: id, manifest: signed.manifest })
        }
        _ => Ok(()),
    }
}

/// Keeps the proof if the report of `says` contradicts the first one of `said`, a replica that has ended
/// or the same, and both are signed.
pub(in crate::engine) fn keep(
    rows: &mut Rows,
    said: ReplicaId,
    says: ReplicaId,
    outcome: &Outcome,
    signed: Option<Box<Signed>>,
) {
    let Some(unit) = rows.unit(said.unit) else { return };
    let Some(replica) = unit.replica(said.number) else { return };
    let second = outcome.class().filter(|_| outcome.machine_limit().is_none());
    let (Some(first), Some(second)) = (replica.class(), second) else { return };
    let (Some(proof), Some(signed)) = (replica.signed.as_deref(), signed) else { return };
    let (host, Some(manifest)) = (replica.host, asked(rows, said)) else { return };
    let key = rows.host(host).key;
    let made = |manifest, replica, class, proof: Proof| {
        let statement = Statement { manifest, replica, class };
        SignedStatement { key, statement, proof }
    };
    let first = made(manifest, said, first, proof.clone());
    let second = made(signed.manifest, says, second, signed.proof);
    if equivocation(&first, &second).is_ok() {
        rows.keep_evidence(host, Equivocation { first, second });
    }
}

/// The question that a replica was asked. It is no longer known if the replica had earlier inputs.
fn asked(rows: &Rows, id: ReplicaId) -> Option<Digest> {
    let (unit, job) = (rows.unit(id.unit)?, rows.job(id.unit.job));
    let is_known = !job.workflow.is_dependent || id.number >= unit.first;
    is_known.then(|| question(job.manifest, unit.inputs()))
}
