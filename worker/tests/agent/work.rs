//! The worker's behaviour with a coordinator that follows the protocol.

use manyhands_core::base::digest::Digest;
use manyhands_proto::identity::Identity;
use manyhands_proto::v1::coordinator_message::Message as Out;
use manyhands_proto::v1::report::Outcome;
use manyhands_proto::{statement, v1};
use manyhands_worker::config::Fault;
use manyhands_worker::{Config, SlotProgram, Stop, WorkerError};

use super::coordinator::Coordinator;
use super::harness::{
    COUNT, COUNT_STEPS, HELLO, Harness, Job, LARGE, LOOP, TRAP, Worker, lease, one_slot, output,
    replica,
};

#[tokio::test]
async fn unit_is_computed_and_reported() {
    let mut harness = Harness::start().await;
    assert_eq!(harness.stream.hello.held, []);
    assert!(harness.stream.want().await > 0);
    harness.lease(HELLO, [3]).await;
    let report = harness.stream.report().await;
    assert_eq!(report.replica, Some(replica(3)));
    assert!(report.usage.is_some());
    let output = output(report);
    assert_eq!((output.name.as_str(), output.inline.as_deref()), ("stdout", Some(&b"hello\n"[..])));
    let reported = harness.worker.status.wait_for(|status| status.reported == 1).await;
    assert_eq!(reported.unwrap().credit_micro, 5);
    harness.worker.stop(Stop::Drain).await.unwrap();
}

#[tokio::test]
async fn many_units_are_reported_in_batches_and_each_once() {
    let mut harness = Harness::start().await;
    harness.lease(HELLO, 0..100).await;
    let mut units = Vec::new();
    while units.len() < 100 {
        let batch = harness.stream.reports().await;
        harness.stream.acknowledge(batch.batch).await;
        units.extend(batch.reports.into_iter().map(|report| report.replica.unwrap().unit));
    }
    assert_eq!(units, Vec::from_iter(0..100));
}

#[tokio::test]
async fn large_outputs_are_uploaded_before_report() {
    let mut harness = Harness::start().await;
    harness.lease(LARGE, [0]).await;
    let output = output(harness.stream.report().await);
    assert_eq!((output.inline, output.size_bytes), (None, 65_536));
    let content = harness.coordinator.blob(&output.digest).unwrap();
    assert_eq!(Digest::of(&content).as_bytes(), &*output.digest);
}

#[tokio::test]
async fn program_failure_is_identical_on_all_workers() {
    let mut errors = Vec::new();
    for _ in 0..2 {
        let mut harness = Harness::start().await;
        harness.lease(TRAP, [0]).await;
        match harness.stream.report().await.outcome {
            Some(Outcome::AppError(error)) => errors.push(error),
            other => panic!("expected app error, got {other:?}"),
        }
    }
    assert!(errors[0].message.contains("unreachable"), "{}", errors[0].message);
    assert_eq!(errors[0], errors[1]);
}

#[tokio::test]
async fn results_are_signed_with_host_key() {
    let mut harness = Harness::start().await;
    harness.lease(HELLO, [0]).await;
    let batch = harness.stream.reports().await;
    let host = Identity::load_or_create(&harness.dir.path().join("key")).unwrap();
    let report = statement::open(&host.public_key(), batch).remove(0).unwrap();
    let manifest = report.signed.unwrap().manifest;
    assert_eq!(manifest.as_bytes(), &*Job::new(HELLO).leased.manifest);
}

#[tokio::test]
async fn abort_frees_the_slot() {
    let mut harness = Harness::start().await;
    harness.lease(LOOP, [0]).await;
    harness.worker.wait_until_running().await;
    harness.stream.abort(replica(0)).await;
    let other = Job::new(HELLO);
    other.put(&harness.coordinator);
    let mut leased = other.leased;
    leased.job = 2;
    let replica = v1::ReplicaId { job: 2, unit: 0, number: 0 };
    let leases = v1::Leases { leases: vec![lease(replica)], jobs: vec![leased] };
    harness.stream.send(Out::Leases(leases)).await;
    assert_eq!(harness.stream.report().await.replica, Some(replica));
}

#[tokio::test]
async fn drained_unit_resumes_on_another_worker_with_same_result() {
    let mut harness = Harness::start().await;
    harness.lease(COUNT, [0]).await;
    harness.worker.wait_until_running().await;
    harness.worker.stop.send(Stop::Drain).unwrap();
    let checkpoint = harness.stream.checkpoint().await;
    assert!(harness.coordinator.blob(&checkpoint.digest).is_some());
    let report = harness.stream.report().await;
    assert_eq!(report.outcome, Some(Outcome::Aborted(v1::Aborted::default())));
    harness.worker.join().await.unwrap();

    // A second worker resumes from the first one's checkpoint.
    let other = tempfile::tempdir().unwrap();
    let worker = Worker::start(other.path(), &harness.coordinator.invite());
    let mut stream = harness.coordinator.accept().await;
    let Out::Leases(mut leases) = Job::new(COUNT).leases([0, 1]) else { unreachable!() };
    leases.leases[0].resume = Some(checkpoint);
    stream.send(Out::Leases(leases)).await;
    let mut outputs = Vec::new();
    for _ in 0..2 {
        let report = stream.report().await;
        let steps = report.usage.unwrap().steps;
        outputs.push((steps, output(report).digest));
    }
    // Steps and output equal those of an uninterrupted unit. The program ignores its argument, so
    // the two units are comparable.
    assert_eq!(outputs[0], outputs[1]);
    assert_eq!(outputs[0].0, COUNT_STEPS);
    worker.stop(Stop::Drain).await.unwrap();
}

#[tokio::test]
async fn drain_returns_unstarted_leases() {
    let mut harness = Harness::start().await;
    harness.lease(LOOP, 0..3).await;
    harness.worker.wait_until_running().await;
    harness.worker.stop.send(Stop::Drain).unwrap();
    let mut returned = Vec::new();
    while returned.len() < 2 {
        let batch = harness.stream.reports().await;
        harness.stream.acknowledge(batch.batch).await;
        for report in batch.reports {
            assert!(matches!(report.outcome, Some(Outcome::Aborted(_))), "{report:?}");
            returned.push(report.replica.unwrap().unit);
        }
    }
    returned.sort_unstable();
    assert_eq!(returned, [1, 2]);
    // The running command cannot be drained; `Stop::Now` does not wait for it.
    harness.worker.stop(Stop::Now).await.unwrap();
}

#[tokio::test]
async fn lie_fault_corrupts_output() {
    let dir = tempfile::tempdir().unwrap();
    let mut coordinator = Coordinator::start().await;
    let worker = Worker::start(dir.path(), &coordinator.invite());
    worker.stop(Stop::Now).await.unwrap();
    let config = manyhands_worker::config::RawConfig {
        invite: Some(coordinator.invite().parse().unwrap()),
        data_dir: Some(dir.path().to_owned()),
        always: Some(true), // compute even while the machine is in use
        priority: Some(manyhands_worker::slots::Priority::Inherited),
        fault: Some(Fault::Lie),
        ..Default::default()
    };
    let _worker = Worker::with(Config::new(config).unwrap());
    let mut stream = coordinator.accept().await;
    let job = Job::new(HELLO);
    job.put(&coordinator);
    stream.send(job.leases([0])).await;
    let output = output(stream.report().await);
    assert_eq!(output.inline.as_deref(), Some(&b"iello\n"[..]));
    assert_eq!(&*output.digest, Digest::of(b"iello\n").as_bytes());
}

/// The worker reports the slot's instruction set to the coordinator, not its own.
#[tokio::test]
async fn capabilities_come_from_slot() {
    // A fake slot that only sends its `Ready` message.
    const OTHER: &str = r"printf '\000\000\000\011\052\007\012\005other'; exec cat >/dev/null";
    let dir = tempfile::tempdir().unwrap();
    let mut coordinator = Coordinator::start().await;
    let config = one_slot(dir.path(), &coordinator.invite());
    let slot = SlotProgram { program: "/bin/sh".into(), args: vec!["-c".into(), OTHER.into()] };
    let worker = Worker::with_slots(config, slot);
    let stream = coordinator.accept().await;
    assert_eq!(stream.hello.capabilities.unwrap().isa, "other");
    worker.stop(Stop::Now).await.unwrap();
}

/// A worker whose slots cannot start exits immediately, instead of failing every unit.
#[tokio::test]
async fn broken_slot_program_stops_worker() {
    let dir = tempfile::tempdir().unwrap();
    let coordinator = Coordinator::start().await;
    let config = one_slot(dir.path(), &coordinator.invite());
    let slot = SlotProgram { program: "/bin/false".into(), args: Vec::new() };
    let error = Worker::with_slots(config, slot).join().await.unwrap_err();
    assert!(matches!(error, WorkerError::Slot(_)), "{error}");
}
