//! Signs a worker's reports, and verifies them on the coordinator.
//!
//! A *statement* binds a result to its manifest and replica. To keep signing cheap, a host signs
//! the Merkle root of a batch's statements. A report that does not match its statement is rejected
//! individually. An invalid signature rejects all results of the batch.

use bytes::Bytes;
use manyhands_core::api::command::{ReplicaReport, Signed};
use manyhands_core::base::digest::Digest;
use manyhands_core::base::key::Signature;
use manyhands_core::trust::statement::{Path, Proof, SignedStatement, Statement, paths, root};

#[doc(hidden)]
pub use self::{attach as state, open as take};
use crate::convert::{self, WireError, digest_bytes};
use crate::identity::{BadSignature, Context, Identity, PublicKey};
use crate::v1;

/// The context in which a host signs a batch's Merkle root.
const STATEMENTS_CONTEXT: Context = Context::new("manyhands statements v1");

/// Why a report was rejected.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum ReportError {
    /// A field is invalid.
    #[error(transparent)]
    Wire(#[from] WireError),
    /// The batch is unsigned, or was not signed by this host.
    #[error("signature: missing or invalid; results must be signed by their host")]
    Signature,
    /// The report does not match its signed statement.
    #[error("the result that the host signed differs from the result that it reported")]
    Statement,
}

/// Adds the manifest's digest and the statement's digest to a report, if it contains a result.
///
/// # Errors
/// If the report is invalid.
pub fn attach(report: &mut v1::Report, manifest: &Digest) -> Result<(), WireError> {
    let ReplicaReport { replica, outcome, .. } = report.clone().try_into()?;
    if let Some(class) = outcome.class() {
        let statement = Statement { manifest: *manifest, replica, class };
        report.manifest = digest_bytes(manifest);
        report.statement = digest_bytes(&statement.digest());
    }
    Ok(())
}

/// Signs the statements of a batch.
pub fn sign(identity: &Identity, batch: &mut v1::Reports) {
    if let Some(leaves) = leaves(batch).filter(|leaves| !leaves.is_empty()) {
        let signature = identity.sign(STATEMENTS_CONTEXT, root(&leaves).as_bytes());
        batch.signature = Bytes::copy_from_slice(&signature);
    }
}

/// Decodes a batch from the host with `key`, and verifies each report.
#[must_use]
pub fn open(key: &PublicKey, batch: v1::Reports) -> Vec<Result<ReplicaReport, ReportError>> {
    let proofs = proofs(key, &batch);
    let has_proofs = proofs.is_some();
    let mut proofs = proofs.unwrap_or_default().into_iter();
    let verify_report = |message: v1::Report| {
        let proof = if message.statement.is_empty() { None } else { proofs.next() };
        let (manifest, statement) = (message.manifest.clone(), message.statement.clone());
        let mut report = ReplicaReport::try_from(message)?;
        let Some(class) = report.outcome.class() else { return Ok(report) };
        if !has_proofs {
            return Err(ReportError::Signature);
        }
        let proof = proof.ok_or(ReportError::Statement)?;
        let manifest = convert::digest("manifest", &manifest)?;
        let expected = Statement { manifest, replica: report.replica, class };
        if expected.digest().as_bytes() != &*statement {
            return Err(ReportError::Statement);
        }
        report.signed = Some(Box::new(Signed { manifest, proof }));
        Ok(report)
    };
    batch.reports.into_iter().map(verify_report).collect()
}

/// Verifies the signature and Merkle path of a single statement.
///
/// # Errors
/// If the signature or the key is invalid.
pub fn verify(signed: &SignedStatement) -> Result<(), BadSignature> {
    let key = PublicKey::from_bytes(signed.key.as_bytes()).map_err(|_invalid_key| BadSignature)?;
    key.verify(STATEMENTS_CONTEXT, signed.root().as_bytes(), &signed.proof.signature.0)
}

/// Returns each statement's Merkle proof in order, or `None` if `key` did not sign the batch.
fn proofs(key: &PublicKey, batch: &v1::Reports) -> Option<Vec<Proof>> {
    let leaves = leaves(batch)?;
    key.verify(STATEMENTS_CONTEXT, root(&leaves).as_bytes(), &batch.signature).ok()?;
    let signature = Signature(batch.signature.as_ref().try_into().ok()?);
    Some(paths(&leaves).into_iter().map(|path: Path| Proof { signature, path }).collect())
}

/// Returns the digests of a batch's statements, or `None` if one is malformed.
fn leaves(batch: &v1::Reports) -> Option<Vec<Digest>> {
    let statements = batch.reports.iter().map(|report| &report.statement);
    let statements = statements.filter(|statement| !statement.is_empty());
    statements.map(|statement| convert::digest("statement", statement).ok()).collect()
}

#[cfg(test)]
mod tests {
    use manyhands_core::api::command::Outcome;
    use manyhands_core::base::id::JobId;
    use manyhands_core::base::key::Key;
    use manyhands_core::trust::statement::equivocation;
    use manyhands_core::unit::replica::{Output, Usage};

    use super::*;

    fn host() -> Identity {
        Identity::from_seed(&[1; 32])
    }

    fn manifest() -> Digest {
        Digest::of(b"manifest")
    }

    fn success(unit: u32, text: &str) -> v1::Report {
        let outputs = vec![Output::inline("stdout", text.as_bytes().to_vec())];
        let outcome = Outcome::Success { outputs, usage: Usage { work: 5, ..Usage::default() } };
        report_with(unit, outcome)
    }

    fn report_with(unit: u32, outcome: Outcome) -> v1::Report {
        let mut report =
            v1::Report::from(ReplicaReport::unsigned(JobId(1).unit(unit).replica(0), outcome));
        attach(&mut report, &manifest()).unwrap();
        report
    }

    fn signed(reports: Vec<v1::Report>) -> v1::Reports {
        let mut batch = v1::Reports { batch: 1, reports, signature: Bytes::new() };
        sign(&host(), &mut batch);
        batch
    }

    fn verify_as_host(batch: &v1::Reports) -> Vec<Result<ReplicaReport, ReportError>> {
        open(&host().public_key(), batch.clone())
    }

    /// Extracts the signed statement from a verified report, as a coordinator stores it.
    fn signed_statement(report: &ReplicaReport) -> SignedStatement {
        let Signed { manifest, proof } = report.signed.as_deref().unwrap().clone();
        let class = report.outcome.class().unwrap();
        let statement = Statement { manifest, replica: report.replica, class };
        SignedStatement { key: Key(*host().public_key().as_bytes()), statement, proof }
    }

    #[test]
    fn each_result_of_a_batch_can_be_verified_individually() {
        for count in [1, 2, 3, 100] {
            let reports = (0..count).map(|unit| success(unit, "42")).collect();
            for report in verify_as_host(&signed(reports)) {
                assert_eq!(verify(&signed_statement(&report.unwrap())), Ok(()));
            }
        }
    }

    #[test]
    fn reports_without_a_result_need_no_signature() {
        let broken = Outcome::HostError { message: "disk full".to_owned() };
        let reports = vec![report_with(0, broken), report_with(1, Outcome::Aborted)];
        let batch = signed(reports.clone());
        assert_eq!(batch.signature, Bytes::new());
        assert!(verify_as_host(&batch).iter().all(|r| r.as_ref().unwrap().signed.is_none()));
        // In a batch with results, the other reports are not part of the Merkle tree.
        let mixed = signed([reports, vec![success(2, "42")]].concat());
        let mixed: Vec<_> = verify_as_host(&mixed).into_iter().map(Result::unwrap).collect();
        assert_eq!(verify(&signed_statement(&mixed[2])), Ok(()));
    }

    #[test]
    fn results_without_the_hosts_signature_are_rejected() {
        let batch = signed(vec![success(0, "42"), success(1, "43")]);
        let all_rejected = vec![Err(ReportError::Signature); 2];
        let unsigned = v1::Reports { signature: Bytes::new(), ..batch.clone() };
        assert_eq!(verify_as_host(&unsigned), all_rejected);
        let other_key = Identity::from_seed(&[2; 32]).public_key();
        assert_eq!(open(&other_key, batch.clone()), all_rejected);
        let mut truncated = batch;
        truncated.reports.pop();
        assert_eq!(verify_as_host(&truncated), all_rejected[1..]);
    }

    #[test]
    fn report_that_differs_from_its_statement_is_rejected_individually() {
        let good = || success(0, "42");
        let check = |report: v1::Report, error: &ReportError| {
            let results = verify_as_host(&signed(vec![report, good()]));
            assert_eq!(results[0].as_ref(), Err(error));
            assert_eq!(verify(&signed_statement(results[1].as_ref().unwrap())), Ok(()));
        };
        let statement = success(1, "43").statement;
        check(v1::Report { statement, ..success(1, "42") }, &ReportError::Statement);
        check(v1::Report { statement: Bytes::new(), ..success(1, "42") }, &ReportError::Statement);
        let manifest = digest_bytes(&Digest::of(b"another"));
        check(v1::Report { manifest, ..success(1, "42") }, &ReportError::Statement);
        let no_replica = v1::Report { replica: None, ..success(1, "42") };
        let broken = verify_as_host(&signed(vec![no_replica, good()]));
        assert!(matches!(broken[0], Err(ReportError::Wire(_))) && broken[1].is_ok());
    }

    #[test]
    fn two_different_results_prove_equivocation() {
        let [first, second] = ["42", "43"].map(|text| {
            let results = verify_as_host(&signed(vec![success(7, "x"), success(0, text)]));
            signed_statement(results[1].as_ref().unwrap())
        });
        assert_eq!(equivocation(&first, &second), Ok(()));
        assert_eq!((verify(&first), verify(&second)), (Ok(()), Ok(())));
        // A coordinator cannot fabricate evidence by swapping statements.
        let forged = SignedStatement { statement: second.statement, ..first };
        assert_eq!(verify(&forged), Err(BadSignature));
    }
}
