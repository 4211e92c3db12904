//! The worker's handling of stale state when jobs are replaced and leases end.

use std::fs;
use std::path::Path;

use manyhands_core::base::time::Span;
use manyhands_proto::v1;
use manyhands_proto::v1::coordinator_message::Message as Out;
use manyhands_proto::v1::report::Outcome;
use manyhands_worker::sandbox::checkpoint;
use manyhands_worker::{Config, Stop};

use super::coordinator::Coordinator;
use super::harness::{HELLO, Harness, Job, LARGE, LOOP, Worker, lease, one_slot, output, replica};

const ENDLESS_STEPS: &str = r#"(module (memory (export "memory") 1)
  (func (export "manyhands_step") (result i32) (i32.const 0)))"#;

#[tokio::test]
async fn reused_job_number_replaces_a_running_job() {
    for restarts in [false, true] {
        let mut harness = Harness::start().await;
        harness.lease(LOOP, [0, 1]).await;
        harness.worker.wait_until_running().await;
        if restarts {
            harness.worker.stop(Stop::Now).await.unwrap();
            harness.worker = Worker::start(harness.dir.path(), &harness.coordinator.invite());
        }
        drop(harness.stream);
        harness.stream = harness.coordinator.accept().await;
        harness.lease(HELLO, [0]).await;
        let report = harness.stream.report().await;
        assert_eq!(report.manifest, Job::new(HELLO).leased.manifest);
        assert_eq!(output(report).size_bytes, 6);
    }
}

#[tokio::test]
async fn acknowledgement_for_a_replaced_job_does_not_end_the_new_lease() {
    let mut harness = Harness::start().await;
    harness.lease(LARGE, [0]).await;
    let stale = harness.stream.reports().await;
    harness.lease(HELLO, [0]).await;
    harness.stream.acknowledge(stale.batch).await;
    assert_eq!(output(harness.stream.report().await).size_bytes, 6);
}

#[tokio::test]
async fn lease_is_returned_when_a_restore_lost_its_outputs() {
    let mut harness = Harness::start().await;
    harness.lease(LARGE, [0]).await;
    let batch = harness.stream.reports().await.batch;
    harness.stream.send(Out::Renewed(v1::Renewed { leases: vec![lease(replica(0))] })).await;
    let refused = vec![v1::RefusedReport { replica: Some(replica(0)), reason: "no blob".into() }];
    harness
        .stream
        .send(Out::Acknowledged(v1::Acknowledged { batch, refused, credit_micro: 0 }))
        .await;
    let outcome = harness.stream.report().await.outcome;
    assert!(matches!(outcome, Some(Outcome::Aborted(v1::Aborted { is_unbegun: true, .. }))));
}

#[tokio::test]
async fn lease_past_its_deadline_is_computed_and_reported() {
    let (mut harness, job) = (Harness::start().await, Job::new(HELLO));
    job.put(&harness.coordinator);
    let late = v1::Lease { deadline_at_ms: 1, hard_deadline_at_ms: 1, ..lease(replica(0)) };
    harness
        .stream
        .send(Out::Leases(v1::Leases { leases: vec![late], jobs: vec![job.leased] }))
        .await;
    assert_eq!(output(harness.stream.report().await).size_bytes, 6);
}

/// The step of the latest checkpoint in a worker's cache.
fn cached_step(data: &Path) -> Option<u64> {
    let files = fs::read_dir(data.join("blobs/whole")).unwrap().flatten();
    files.filter_map(|file| Some(checkpoint::inspect(&file.path()).ok()?.step)).max()
}

#[tokio::test]
async fn checkpoint_that_was_never_uploaded_is_resumed_under_a_new_lease() {
    let (dir, job) = (tempfile::tempdir().unwrap(), Job::new(ENDLESS_STEPS));
    let mut coordinator = Coordinator::start().await;
    job.put(&coordinator);
    let mut steps = Vec::new();
    // The first run lasts until its first checkpoint; later ones are drained at once.
    for number in 0..3 {
        let mut worker = Worker::with(Config {
            checkpoint_upload_bytes_max: 0,
            checkpoint_interval: Span::seconds(1),
            ..one_slot(dir.path(), &coordinator.invite())
        });
        let mut stream = coordinator.accept().await;
        assert_eq!(stream.hello.held, []);
        let leases = vec![lease(v1::ReplicaId { number, ..replica(0) })];
        stream.send(Out::Leases(v1::Leases { leases, jobs: vec![job.leased.clone()] })).await;
        worker.wait_until_running().await;
        while cached_step(dir.path()).is_none() {
            stream.receive().await.unwrap();
        }
        worker.stop.send_replace(Stop::Drain);
        assert_eq!(stream.report().await.outcome, Some(Outcome::Aborted(v1::Aborted::default())));
        worker.join().await.unwrap();
        steps.push(cached_step(dir.path()));
    }
    assert!(steps.is_sorted_by(|earlier, later| earlier < later), "{steps:?}");
}
