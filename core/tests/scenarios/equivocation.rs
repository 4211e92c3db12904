//! Hosts that contradict what they signed.

use manyhands_core::api::command::{ReplicaReport, Signed};
use manyhands_core::api::refusal::Refusal;
use manyhands_core::api::reply::Reported;
use manyhands_core::base::digest::Digest;
use manyhands_core::base::id::{HostId, ReplicaId};
use manyhands_core::base::key::Signature;
use manyhands_core::query::{Answer, Query};
use manyhands_core::trust::statement::{Equivocation, Path, Proof, equivocation};

use crate::scenarios::grid::{Grid, quorum_of, success};

/// Reports `text` with a signature, as the RPC layer would pass it to the engine.
fn report(grid: &mut Grid, host: HostId, id: ReplicaId, text: &str) -> Reported {
    report_of(grid, host, id, text, grid.job_row(id.unit.job).manifest)
}

fn report_of(
    grid: &mut Grid,
    host: HostId,
    id: ReplicaId,
    text: &str,
    manifest: Digest,
) -> Reported {
    let path = Path::from_parts(1, vec![Digest::of(text.as_bytes())]).unwrap();
    let proof = Proof { signature: Signature([text.as_bytes()[0]; 64]), path };
    let signed = Some(Box::new(Signed { manifest, proof }));
    grid.send_report(host, ReplicaReport { signed, ..ReplicaReport::unsigned(id, success(text)) })
}

fn evidence(grid: &Grid, host: HostId) -> Option<Equivocation> {
    match grid.query(&Query::Evidence(host)) {
        Answer::Evidence(proof) => proof.map(|proof| *proof),
        other => panic!("{other:?}"),
    }
}

#[test]
fn signed_contradiction_is_stored_with_both_statements() {
    let mut grid = Grid::new();
    let job = grid.job(1, quorum_of(2));
    let host = grid.host();
    let replica = grid.lease_one(host).replica;
    assert_eq!(report(&mut grid, host, replica, "42"), Reported::Accepted);
    assert_eq!(report(&mut grid, host, replica, "42"), Reported::Duplicate);
    assert_eq!(evidence(&grid, host), None, "a duplicate is not a contradiction");

    let conflict = Reported::Refused(Refusal::ReportedDifferently(replica));
    assert_eq!(report(&mut grid, host, replica, "a lie"), conflict);
    let proof = evidence(&grid, host).unwrap();
    assert_eq!(equivocation(&proof.first, &proof.second), Ok(()));
    assert_eq!(proof.first.key, grid.host_row(host).key);
    assert_eq!(proof.first.statement.manifest, grid.job_row(job).manifest);
    assert_eq!(proof.second.statement.replica, replica);
    assert_eq!(proof.first.proof.signature, Signature([b'4'; 64]));
    assert_eq!(proof.second.proof.signature, Signature([b'a'; 64]));

    // Only the first proof against a host is stored.
    assert_eq!(report(&mut grid, host, replica, "another lie"), conflict);
    assert_eq!(evidence(&grid, host), Some(proof));
}

#[test]
fn unsigned_contradiction_is_refused_without_evidence() {
    let mut grid = Grid::new();
    grid.job(1, quorum_of(2));
    let host = grid.host();
    let replica = grid.compute(host, "42");
    let conflict = Reported::Refused(Refusal::ReportedDifferently(replica));
    assert_eq!(report(&mut grid, host, replica, "a lie"), conflict);
    assert_eq!(evidence(&grid, host), None);
    assert_eq!(
        grid.query(&Query::Evidence(HostId(99))),
        Answer::Refused(Refusal::UnknownHost(HostId(99)))
    );
}

/// A coordinator that is restored from a backup reuses job ids. A result for the old job must not
/// count for the new one.
#[test]
fn result_for_another_manifest_is_refused() {
    let mut grid = Grid::new();
    grid.job(1, quorum_of(1));
    let host = grid.host();
    let replica = grid.lease_one(host).replica;
    let manifest = Digest::of(b"the job that had this number before");
    let refused = Refusal::OtherManifest { replica, manifest };
    let reply = report_of(&mut grid, host, replica, "42", manifest);
    assert_eq!(reply, Reported::Refused(refused));
    assert_eq!(report(&mut grid, host, replica, "42"), Reported::Accepted);
    assert_eq!(grid.assimilate(), [replica.unit]);
}
