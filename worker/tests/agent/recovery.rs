//! Recovery from lost connections and worker restarts, and conflicts over the data folder.

use manyhands_worker::internal::WorkerFolderError;
use manyhands_worker::personal_data::Folder;
use manyhands_worker::{DataFolderError, Stop};

use super::coordinator::Coordinator;
use super::harness::{COUNT, COUNT_STEPS, HELLO, Harness, LOOP, Worker, output, replica};

#[tokio::test]
async fn report_is_sent_again_until_it_is_acknowledged() {
    let mut harness = Harness::start().await;
    harness.lease(HELLO, [3]).await;
    let first = harness.stream.reports().await;
    // The connection is lost before the acknowledgement.
    drop(harness.stream);
    let mut stream = harness.coordinator.accept().await;
    assert_eq!(stream.hello.held, [replica(3)]);
    let second = stream.reports().await;
    assert_eq!(first.reports, second.reports);
    stream.acknowledge(second.batch).await;
    harness.worker.status.wait_for(|status| status.reported == 1).await.unwrap();
    drop(stream);
    assert_eq!(harness.coordinator.accept().await.hello.held, []);
}

#[tokio::test]
async fn work_continues_while_disconnected() {
    let mut harness = Harness::start().await;
    harness.lease(HELLO, [1, 2]).await;
    let first = harness.stream.reports().await;
    drop(harness.stream);
    let mut stream = harness.coordinator.accept().await;
    let mut reports = Vec::new();
    while reports.len() < 2 {
        let batch = stream.reports().await;
        stream.acknowledge(batch.batch).await;
        reports.extend(batch.reports);
    }
    assert_eq!(reports[0], first.reports[0]);
    let units: Vec<_> = reports.iter().map(|report| report.replica.unwrap().unit).collect();
    assert_eq!(units, [1, 2]);
}

#[tokio::test]
async fn restarted_worker_resends_spooled_reports() {
    let mut harness = Harness::start().await;
    harness.lease(HELLO, [3]).await;
    let before = harness.stream.reports().await;
    harness.worker.stop(Stop::Now).await.unwrap();
    let _worker = Worker::start(harness.dir.path(), &harness.coordinator.invite());
    let mut stream = harness.coordinator.accept().await;
    assert_eq!(stream.hello.held, [replica(3)]);
    assert_eq!(stream.reports().await.reports, before.reports);
}

#[tokio::test]
async fn restarted_worker_continues_its_leases() {
    let mut harness = Harness::start().await;
    harness.lease(LOOP, [0]).await;
    harness.worker.wait_until_running().await;
    harness.worker.stop(Stop::Now).await.unwrap();
    let mut worker = Worker::start(harness.dir.path(), &harness.coordinator.invite());
    let stream = harness.coordinator.accept().await;
    assert_eq!(stream.hello.held, [replica(0)]);
    // It needs nothing from the coordinator to run it again.
    worker.wait_until_running().await;
    stream.abort(replica(0)).await;
    worker.status.wait_for(|status| status.slots.iter().all(Option::is_none)).await.unwrap();
}

#[tokio::test]
async fn local_checkpoint_survives_restart() {
    let dir = tempfile::tempdir().unwrap();
    let mut coordinator = Coordinator::start().await;
    let config = || {
        let raw = manyhands_worker::config::RawConfig {
            invite: Some(coordinator.invite().parse().unwrap()),
            data_dir: Some(dir.path().to_owned()),
            always: Some(true), // compute even while the machine is in use
            priority: Some(manyhands_worker::slots::Priority::Inherited),
            checkpoint_interval: Some(manyhands_core::base::time::Span::seconds(1)),
            ..Default::default()
        };
        manyhands_worker::Config::new(raw).unwrap()
    };
    let (first, second) = (config(), config());
    let worker = Worker::with(first);
    let mut stream = coordinator.accept().await;
    let job = super::harness::Job::new(COUNT);
    job.put(&coordinator);
    stream.send(job.leases([0])).await;
    // The worker stores a checkpoint locally before it uploads it.
    let checkpoint = stream.checkpoint().await;
    worker.stop(Stop::Now).await.unwrap();
    coordinator.blobs.lock().unwrap().remove(&checkpoint.digest);
    let _worker = Worker::with(second);
    let mut stream = coordinator.accept().await;
    let report = stream.report().await;
    let usage = report.usage.unwrap();
    assert_eq!(usage.steps, COUNT_STEPS);
    assert_eq!(output(report).size_bytes, 8);
}

#[tokio::test]
async fn two_workers_do_not_share_a_folder() {
    let harness = Harness::start().await;
    let second = Worker::start(harness.dir.path(), &harness.coordinator.invite());
    let refused = second.join().await.unwrap_err();
    assert!(matches!(refused, WorkerFolderError(DataFolderError::Busy(_))), "{refused}");
}

#[tokio::test]
async fn another_coordinator_gets_its_own_key_and_folder() {
    let harness = Harness::start().await;
    harness.worker.stop(Stop::Drain).await.unwrap();
    let key = "ivwhxdfoakdtjjz3jfchp7bcv5ewoqaqgqwxmxlkx2kvl6cwipda";
    let other = format!("manyhands://127.0.0.1:1/#{key}");
    Worker::start(harness.dir.path(), &other).stop(Stop::Now).await.unwrap();
    let hosts = Folder::peek(harness.dir.path()).unwrap().hosts;
    assert_eq!([hosts[0].enrolment.is_some(), hosts[1].enrolment.is_some()], [true, false]);
    assert_ne!(hosts[0].key, hosts[1].key);
}

#[tokio::test]
async fn refused_worker_exits_with_reason() {
    let dir = tempfile::tempdir().unwrap();
    let coordinator = Coordinator::start_refusing().await;
    let refused = Worker::start(dir.path(), &coordinator.invite()).join().await.unwrap_err();
    assert!(refused.to_string().contains("an invite is needed"), "{refused}");
}
