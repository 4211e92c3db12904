//! Claims for units that hosts assigned to themselves during a coordinator outage.

use manyhands_core::api::command::ReplicaReport;
use manyhands_core::base::digest::Digest;
use manyhands_core::base::key::Key;
use manyhands_core::job::manifest::{Draft, Manifest};
use manyhands_core::job::policy::Policy;
use manyhands_core::trust::Confidence;
use manyhands_core::worker::self_assign::{Commitment, Salt};
use manyhands_proto::convert::encode_manifest;
use manyhands_proto::v1;
use manyhands_proto::v1::coordinator_message::Message as In;
use manyhands_test_support::messages::success;
use tokio::task::JoinSet;
use tokio_util::sync::CancellationToken;

use crate::grid::{Grid, draft, manifest};
use crate::worker::Worker;

/// Needs eight founding volunteers, and ten compared results before a host counts as reliable.
const CONFIDENCE: Confidence =
    Confidence { error_ppb: 10_000_000, hostile_ppm: 100_000, colluding_ppm: 50_000 };
const SALT: Salt = [9; 32];

fn manifest_with_confidence(name: &str, units: u32) -> Manifest {
    let policy = Policy { confidence: Some(CONFIDENCE), ..Policy::default() };
    Manifest::new(Draft { policy, ..draft(name, units) }).unwrap()
}

/// Starts a grid whose hosts have become reliable by computing a job together.
async fn grid_with_reliable_hosts() -> (Grid, Vec<Worker>) {
    let grid = Grid::start().await;
    let mut scientist = grid.scientist().await;
    let stop = CancellationToken::new();
    let mut hosts = JoinSet::new();
    for name in ["a", "b", "c", "d", "e", "f", "g", "h", "i", "j"] {
        hosts.spawn(grid.host_for_volunteer(name).await.compute_until(stop.clone()));
    }
    let job = scientist.submit(&manifest_with_confidence("warm-up", 250)).await.job;
    assert_eq!(scientist.finished(job).await.state(), v1::JobState::Finished);
    stop.cancel();
    let hosts = hosts.join_all().await;
    // The restart disconnects all hosts, so none of them starts on the next job.
    (grid.restart().await, hosts)
}

/// Builds a claim with the host's commitment to one result for each unit.
fn claim(host: &Worker, job: u64, manifest: Digest, units: &[u32]) -> v1::Claim {
    let key = Key(*host.client.identity.public_key().as_bytes());
    let report_for = |unit| success(v1::ReplicaId { job, unit, number: 0 }, b"x");
    let commit = |unit: &u32| {
        let report = ReplicaReport::try_from(report_for(*unit)).unwrap();
        let class = report.outcome.class().unwrap();
        let commitment = Commitment::new(manifest, *unit, key, class, &SALT);
        v1::ChosenUnit { unit: *unit, sealed: commitment.result_hash().0.to_vec().into() }
    };
    v1::Claim { job, units: units.iter().map(commit).collect() }
}

#[tokio::test]
async fn claimed_unit_is_granted_only_to_first_reliable_host() {
    let (grid, mut hosts) = grid_with_reliable_hosts().await;
    let manifest = manifest_with_confidence("self-assigned", 20);
    let (_, digest) = encode_manifest(&manifest).unwrap();
    let (first, second) = (hosts.remove(0), hosts.remove(0));
    let job = grid.scientist().await.submit(&manifest).await.job;

    let units_claim = claim(&first, job, digest, &[3, 7]);
    let mut first = first.reconnect_with_claim(&grid, units_claim.clone()).await;
    let granted = first.claimed().await;
    let replicas = |claimed: &v1::Claimed| -> Vec<v1::ReplicaId> {
        claimed.leases.iter().map(|lease| lease.replica.unwrap()).collect()
    };
    let expected = [3, 7].map(|unit| v1::ReplicaId { job, unit, number: 0 });
    assert_eq!((replicas(&granted), &granted.taken), (expected.to_vec(), &vec![]));
    // If the reply was lost, repeating the claim returns the same leases.
    let mut first = first.reconnect_with_claim(&grid, units_claim).await;
    assert_eq!(replicas(&first.claimed().await), expected);
    assert!(
        matches!(first.next().await.unwrap(), Some(In::Renewed(both)) if both.leases.len() == 2)
    );

    let units_claim = claim(&second, job, digest, &[7]);
    let mut second = second.reconnect_with_claim(&grid, units_claim).await;
    let late = second.claimed().await;
    assert_eq!((replicas(&late), late.taken), (vec![], vec![7]));

    first.add_manifest(job, digest);
    let report = |at: usize, salt: Salt| {
        let report = success(expected[at], b"x");
        v1::Report { salt: salt.to_vec().into(), ..report }
    };
    let refused = first.report(vec![report(0, SALT), report(1, [8; 32])]).await;
    assert_eq!(refused.len(), 1, "the wrong salt is refused: {refused:?}");
    assert_eq!(refused[0].replica.unwrap().unit, 7);
}

#[tokio::test]
async fn rejected_claim_leaves_stream_open() {
    let grid = Grid::start().await;
    let job = grid.scientist().await.submit(&manifest("with quorum", 5)).await.job;
    let host = grid.host().await;
    let ineligible = claim(&host, job, Digest([1; 32]), &[2, 4]);
    let mut host = host.reconnect_with_claim(&grid, ineligible.clone()).await;
    assert_eq!(host.claimed().await, v1::Claimed { job, leases: vec![], taken: vec![2, 4] });
    host.send(v1::worker_message::Message::Claim(ineligible)).await;
    assert_eq!(host.claimed().await, v1::Claimed { job, leases: vec![], taken: vec![2, 4] });
    let unknown = v1::Claim { job: 99, units: vec![] };
    host.send(v1::worker_message::Message::Claim(unknown)).await;
    assert_eq!(host.claimed().await, v1::Claimed { job: 99, leases: vec![], taken: vec![] });
    assert!(host.is_silent().await);
}
