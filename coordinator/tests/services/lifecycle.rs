//! The lifecycle of a job, from submission to outputs.

use manyhands_core::base::digest::Digest;
use manyhands_core::trust::statement::equivocation;
use manyhands_proto::v1::coordinator_message::Message as In;
use manyhands_proto::v1::unit_outputs::End;
use manyhands_proto::v1::worker_message::Message as Out;
use manyhands_proto::{convert, statement, v1};
use manyhands_test_support::messages::{blob_output, success, with_outputs};

use crate::grid::{Grid, manifest};

/// The bytes of a unit's only output.
fn output_bytes(unit: &v1::UnitOutputs) -> &[u8] {
    match &unit.end {
        Some(End::Canonical(canonical)) => canonical.outputs[0].inline.as_deref().unwrap(),
        other => panic!("expected outputs, got {other:?}"),
    }
}

#[tokio::test]
async fn job_is_computed_by_two_volunteers_and_returns_outputs() {
    let grid = Grid::start().await;
    let mut scientist = grid.scientist().await;
    let reply = scientist.submit(&manifest("life", 2)).await;
    assert!(!reply.existed && reply.missing.is_empty());

    let (mut first, mut second) = (grid.host().await, grid.host().await);
    for worker in [&mut first, &mut second] {
        worker.want(2).await;
        let batch = worker.leases().await;
        assert_eq!(batch.leases.len(), 2);
        assert_eq!(batch.jobs[0].submitter, scientist.identity.public_key().as_bytes().as_slice());
        let replicas = batch.leases.iter().map(|lease| lease.replica.unwrap());
        let reports = replicas.map(|replica| success(replica, &replica.unit.to_le_bytes()));
        assert_eq!(worker.report(reports.collect()).await, []);
    }

    let job = scientist.finished(reply.job).await;
    assert_eq!(job.state(), v1::JobState::Finished);
    assert_eq!(job.credit_micro, 4 * 5);
    let outputs = scientist.outputs(reply.job).await;
    assert_eq!(outputs.iter().map(|unit| unit.unit).collect::<Vec<_>>(), [0, 1]);
    assert_eq!(outputs.iter().map(output_bytes).collect::<Vec<_>>(), [[0, 0, 0, 0], [1, 0, 0, 0]]);
    let receipt = scientist.receipt(reply.job).await;
    assert_eq!((receipt.volunteers, receipt.replicas.valid), (2, 4));
    assert_eq!(receipt.outputs.unwrap().files, 2);
    grid.stop().await;
}

#[tokio::test]
async fn submitting_same_manifest_twice_creates_one_job() {
    let grid = Grid::start().await;
    let mut scientist = grid.scientist().await;
    let first = scientist.submit(&manifest("twice", 3)).await;
    let second = scientist.submit(&manifest("twice", 3)).await;
    assert_eq!((first.existed, second.existed), (false, true));
    assert_eq!(first.job, second.job);
    let list = scientist.jobs.list(v1::ListJobsRequest { before: 0, limit: 0 }).await.unwrap();
    assert_eq!(list.into_inner().jobs.len(), 1);
}

#[tokio::test]
async fn hosts_of_one_volunteer_never_get_two_replicas_of_a_unit() {
    let grid = Grid::start().await;
    let mut scientist = grid.scientist().await;
    let reply = scientist.submit(&manifest("twins", 1)).await;
    let (mut left, mut right) =
        (grid.host_for_volunteer("ada").await, grid.host_for_volunteer("ada").await);
    let replica = left.lease().await;
    left.want(5).await;
    right.want(5).await;
    assert!(left.is_silent().await && right.is_silent().await);
    // Not even when the first has reported and asks again.
    assert_eq!(left.report(vec![success(replica, b"x")]).await, []);
    left.want(5).await;
    right.want(5).await;
    assert!(left.is_silent().await && right.is_silent().await);
    // Another volunteer's host gets the replica immediately, although the others asked first.
    let mut other = grid.host().await;
    let replica = other.lease().await;
    assert_eq!(other.report(vec![success(replica, b"x")]).await, []);
    assert_eq!(scientist.finished(reply.job).await.state(), v1::JobState::Finished);
}

#[tokio::test]
async fn waiting_host_gets_work_when_job_is_submitted() {
    let grid = Grid::start().await;
    let mut waiting = grid.host().await;
    waiting.want(1).await;
    assert!(waiting.is_silent().await);
    grid.scientist().await.submit(&manifest("later", 1)).await;
    assert_eq!(waiting.leases().await.leases.len(), 1);
}

#[tokio::test]
async fn repeated_report_is_accepted_unless_outcome_differs() {
    let grid = Grid::with_job("again", 1).await;
    let mut worker = grid.host().await;
    let replica = worker.lease().await;
    assert_eq!(worker.report(vec![success(replica, b"a")]).await, []);
    assert_eq!(worker.report(vec![success(replica, b"a")]).await, []);
    let refused = worker.report(vec![success(replica, b"b")]).await;
    assert!(refused[0].reason.contains("a different outcome"), "{refused:?}");
}

#[tokio::test]
async fn contradictory_reports_leave_verifiable_evidence() {
    let grid = Grid::with_job("equivocation", 2).await;
    let mut worker = grid.host().await;
    let replicas = worker.replicas(2).await;
    let reports = replicas.iter().map(|replica| success(*replica, b"a")).collect();
    assert_eq!(worker.report(reports).await, []);
    let mut operator = grid.operator().await;
    let host = worker.host;
    let none = operator.admin.evidence(v1::EvidenceRequest { host }).await.unwrap().into_inner();
    assert_eq!(convert::contradiction(none), Ok(None));

    assert_eq!(worker.report(vec![success(replicas[1], b"b")]).await.len(), 1);
    let proof = operator.admin.evidence(v1::EvidenceRequest { host }).await.unwrap().into_inner();
    let proof = convert::contradiction(proof).unwrap().unwrap();
    assert_eq!(proof.first.key.as_bytes(), worker.client.identity.public_key().as_bytes());
    assert_eq!(equivocation(&proof.first, &proof.second), Ok(()));
    assert_eq!(statement::verify(&proof.first), Ok(()));
    assert_eq!(statement::verify(&proof.second), Ok(()));
    // Only the operator may read the evidence.
    let refused = worker.client.admin.evidence(v1::EvidenceRequest { host }).await.unwrap_err();
    assert_eq!(refused.code(), tonic::Code::PermissionDenied);
}

#[tokio::test]
async fn pardon_requires_operator_reason_and_suspended_host() {
    let grid = Grid::start().await;
    let mut worker = grid.host().await;
    let mut operator = grid.operator().await;
    let pardon = |host, reason: &str| v1::PardonRequest { host, reason: reason.to_owned() };
    let host = worker.host;
    let refused = operator.admin.pardon(pardon(host, "memory replaced")).await.unwrap_err();
    assert_eq!(refused.code(), tonic::Code::FailedPrecondition);
    assert_eq!(
        refused.message(),
        format!("host {host} is neither suspended nor revoked, so it needs no pardon")
    );
    let refused = operator.admin.pardon(pardon(host + 1, "why not")).await.unwrap_err();
    assert_eq!(refused.code(), tonic::Code::FailedPrecondition);
    let refused = operator.admin.pardon(pardon(host, "")).await.unwrap_err();
    assert_eq!(refused.code(), tonic::Code::InvalidArgument);
    let refused = worker.client.admin.pardon(pardon(host, "mine")).await.unwrap_err();
    assert_eq!(refused.code(), tonic::Code::PermissionDenied);
}

#[tokio::test]
async fn large_output_must_be_uploaded_before_report() {
    let grid = Grid::with_job("large", 1).await;
    let mut worker = grid.host().await;
    let replica = worker.lease().await;
    let bytes = vec![3; 300_000];
    let digest = Digest::of(&bytes);
    let report = with_outputs(replica, vec![blob_output("big", &bytes)]);
    let refused = worker.report(vec![report.clone()]).await;
    assert!(refused[0].reason.contains(&digest.to_string()), "{refused:?}");
    worker.client.put(&bytes).await.unwrap();
    assert_eq!(worker.report(vec![report]).await, []);
    assert_eq!(worker.client.read(digest).await.unwrap(), bytes);
}

#[tokio::test]
async fn reconnecting_worker_keeps_only_leases_it_lists() {
    let grid = Grid::with_job("back", 2).await;
    let mut worker = grid.host().await;
    worker.want(2).await;
    let leases = worker.leases().await.leases;
    let [listed, unlisted] = [0, 1].map(|at| leases[at].replica.unwrap());
    let unknown = v1::ReplicaId { job: listed.job, unit: listed.unit, number: 7 };
    let mut worker = worker.reattach(&grid, vec![listed, unknown]).await;
    match worker.next().await.unwrap() {
        Some(In::Renewed(renewed)) => assert_eq!(renewed.leases[0].replica, Some(listed)),
        other => panic!("expected renewal, got {other:?}"),
    }
    match worker.next().await.unwrap() {
        Some(In::Abort(abort)) => assert_eq!(abort.replicas, [unknown]),
        other => panic!("expected abort, got {other:?}"),
    }
    assert_eq!(worker.report(vec![success(listed, b"x")]).await, []);
    let refused = worker.report(vec![success(unlisted, b"x")]).await;
    assert_eq!(refused[0].replica, Some(unlisted));
}

#[tokio::test]
async fn cancelling_a_job_aborts_its_replicas() {
    let grid = Grid::start().await;
    let mut scientist = grid.scientist().await;
    let reply = scientist.submit(&manifest("stop", 1)).await;
    let mut worker = grid.host().await;
    let replica = worker.lease().await;
    scientist.jobs.cancel(v1::CancelRequest { job: reply.job }).await.unwrap();
    match worker.next().await.unwrap() {
        Some(In::Abort(abort)) => assert_eq!(abort.replicas, [replica]),
        other => panic!("expected abort, got {other:?}"),
    }
    // The worker is also notified that the job has ended.
    assert_eq!(worker.ended_job().await, reply.job);
    assert_eq!(scientist.finished(reply.job).await.state(), v1::JobState::Cancelled);
}

#[tokio::test]
async fn renewal_extends_deadline() {
    let grid = Grid::with_job("renew", 1).await;
    let mut worker = grid.host().await;
    worker.want(1).await;
    let lease = worker.leases().await.leases.remove(0);
    let renewal = v1::Renewal { replica: lease.replica, progress_ppm: 500_000, checkpoint: None };
    worker.send(Out::Renew(v1::Renew { renewals: vec![renewal] })).await;
    match worker.next().await.unwrap() {
        Some(In::Renewed(renewed)) => {
            assert!(renewed.leases[0].deadline_at_ms >= lease.deadline_at_ms);
        }
        other => panic!("expected renewal, got {other:?}"),
    }
}
