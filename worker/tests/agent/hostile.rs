//! Given bad data by a compromised or faulty coordinator, the worker runs nothing wrong and reports
//! an error.

use bytes::Bytes;
use manyhands_core::base::digest::Digest;
use manyhands_core::internal::{Isa, NativeApp};
use manyhands_core::job::requirement::Kind;
use manyhands_proto::identity::Identity;
use manyhands_proto::v1;
use manyhands_proto::v1::coordinator_message::Message as Out;
use manyhands_proto::v1::report::Outcome;
use manyhands_worker::internal::NativeSettings;

use super::coordinator::Coordinator;
use super::harness::{HELLO, Harness, Job, LOOP, Worker, host_error, lease, one_slot, replica};

/// Leases a unit of `job`, and returns the resulting host error.
async fn refusal(job: Job, unit: u32) -> String {
    let mut harness = Harness::start().await;
    job.put(&harness.coordinator);
    harness.stream.send(job.leases([unit])).await;
    host_error(harness.stream.report().await)
}

#[track_caller]
fn assert_contains(message: &str, expected: &str) {
    assert!(message.contains(expected), "{message:?} does not contain {expected:?}");
}

#[tokio::test]
async fn manifest_without_its_submitters_signature_is_not_run() {
    let mut job = Job::new(HELLO);
    let mut signature = job.leased.signature.to_vec();
    signature[5] ^= 1;
    job.leased.signature = signature.into();
    assert_contains(&refusal(job, 0).await, "is not signed by its submitter");
}

fn native_job() -> Job {
    let isa = Isa::from_name(std::env::consts::ARCH).unwrap_or(Isa::X86_64);
    Job::with_kind(HELLO, Kind::Native(NativeApp { cores: 1, isa, is_pinned: true }))
}

#[tokio::test]
async fn default_worker_refuses_a_native_job() {
    assert_contains(&refusal(native_job(), 0).await, "has not opted in");
}

#[tokio::test]
async fn native_job_runs_only_with_the_signature_of_a_listed_key() {
    let listed = Identity::from_seed(&[8; 32]).public_key();
    let mut forged = native_job();
    forged.leased.submitter = Bytes::copy_from_slice(listed.as_bytes());
    for job in [native_job(), forged] {
        let (dir, mut coordinator) = (tempfile::tempdir().unwrap(), Coordinator::start().await);
        let mut config = one_slot(dir.path(), &coordinator.invite());
        let native =
            NativeSettings { signers: vec![listed], scratch_bytes: 1 << 30, image_bytes: 1 << 30 };
        config.projects[0].native = Some(native);
        let _worker = Worker::with(config);
        let mut stream = coordinator.accept().await;
        job.put(&coordinator);
        stream.send(job.leases([0])).await;
        let message = host_error(stream.report().await);
        // The last is for a machine that cannot isolate native programs.
        let causes =
            ["do not list its scientist's key", "not signed by its", "lacks the isolation"];
        assert!(causes.iter().any(|cause| message.contains(cause)), "{message}");
    }
}

#[tokio::test]
async fn manifest_with_wrong_digest_is_not_run() {
    let mut harness = Harness::start().await;
    let job = Job::new(HELLO);
    job.put(&harness.coordinator);
    let mut other = job.manifest.to_vec();
    *other.last_mut().unwrap() ^= 1;
    harness.coordinator.put(&job.leased.manifest, other);
    harness.stream.send(job.leases([0])).await;
    assert_contains(&host_error(harness.stream.report().await), "sent corrupt data for file");
}

#[tokio::test]
async fn module_with_wrong_digest_is_not_run() {
    let mut harness = Harness::start().await;
    let job = Job::new(HELLO);
    job.put(&harness.coordinator);
    let mut other = job.module.clone();
    *other.last_mut().unwrap() ^= 1;
    harness.coordinator.put(Digest::of(&job.module).as_bytes(), other);
    harness.stream.send(job.leases([0])).await;
    assert_contains(&host_error(harness.stream.report().await), "sent corrupt data for file");
}

#[tokio::test]
async fn missing_manifest_is_reported() {
    let mut harness = Harness::start().await;
    harness.stream.send(Job::new(HELLO).leases([0])).await;
    assert_contains(&host_error(harness.stream.report().await), "refused to send file");
}

#[tokio::test]
async fn unit_index_out_of_range_is_refused() {
    assert_contains(&refusal(Job::new(HELLO), 100).await, "unit 100, but the job has no such");
}

#[tokio::test]
async fn malformed_submitter_key_is_refused() {
    let mut job = Job::new(HELLO);
    job.leased.submitter = Bytes::from_static(&[1, 2, 3]);
    assert_contains(&refusal(job, 0).await, "submitter");
}

#[tokio::test]
async fn oversized_manifest_is_not_fetched() {
    let mut job = Job::new(HELLO);
    job.leased.manifest_bytes = u64::MAX;
    assert_contains(&refusal(job, 0).await, "the job's definition has");
}

#[tokio::test]
async fn module_of_wrong_kind_is_an_app_error() {
    let mut harness = Harness::start().await;
    let job = Job::with_kind(LOOP, Kind::Step);
    job.put(&harness.coordinator);
    harness.stream.send(job.leases([0])).await;
    match harness.stream.report().await.outcome {
        Some(Outcome::AppError(error)) => assert_contains(&error.message, "but its module is a"),
        other => panic!("expected app error, got {other:?}"),
    }
}

#[tokio::test]
async fn malformed_leases_are_skipped() {
    let mut harness = Harness::start().await;
    let malformed = [
        v1::Lease::default(),
        lease(v1::ReplicaId { job: u64::MAX, unit: u32::MAX, number: u32::MAX }),
    ];
    let unknown = lease(v1::ReplicaId { job: u64::MAX, unit: u32::MAX, number: 1 });
    let leases = malformed.into_iter().chain([unknown]).collect();
    harness.stream.send(Out::Leases(v1::Leases { leases, jobs: Vec::new() })).await;
    assert_contains(&host_error(harness.stream.report().await), "did not send its job's details");
    // And the worker still works.
    harness.lease(HELLO, [0]).await;
    assert_eq!(harness.stream.report().await.replica, Some(replica(0)));
}

#[tokio::test]
async fn unexpected_messages_are_ignored() {
    let mut harness = Harness::start().await;
    harness.stream.send(Out::Welcome(v1::Welcome::default())).await;
    harness.stream.acknowledge(u64::MAX).await;
    harness.stream.abort(v1::ReplicaId { job: 9, unit: 9, number: u32::MAX }).await;
    harness.stream.send(Out::Renewed(v1::Renewed { leases: vec![v1::Lease::default()] })).await;
    harness.lease(HELLO, [0, 0]).await;
    assert_eq!(harness.stream.report().await.replica, Some(replica(0)));
}

#[tokio::test]
async fn unit_that_needs_too_much_memory_is_not_run() {
    let job = Job::with_memory(HELLO, Kind::Command, 1 << 30);
    assert_contains(&refusal(job, 0).await, "needs 1 GiB of memory");
}
