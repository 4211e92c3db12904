//! Replay leases, which ask for a step program's intermediate state instead of its result.

use bytes::Bytes;
use manyhands_proto::v1;
use manyhands_proto::v1::coordinator_message::Message as Out;
use manyhands_proto::v1::report::Outcome;

use super::harness::{COUNT, COUNT_STEPS, HELLO, Harness, Job, host_error, lease, output};

/// [`COUNT`] with short steps.
fn count() -> Job {
    Job::new(&COUNT.replace("(i32.const 2000000)", "(i32.const 10)"))
}

/// Leases a replay of unit 0 as replica `number`, and waits for the report.
async fn run_replay(
    harness: &mut Harness,
    job: &Job,
    number: u32,
    replay: v1::Replay,
    resume: Option<v1::Checkpoint>,
) -> v1::Report {
    let replica = v1::ReplicaId { job: 1, unit: 0, number };
    let lease = v1::Lease { replay: Some(replay), resume, ..lease(replica) };
    let leases = v1::Leases { leases: vec![lease], jobs: vec![job.leased.clone()] };
    harness.stream.send(Out::Leases(leases)).await;
    let report = harness.stream.report().await;
    assert_eq!(report.replica, Some(replica));
    report
}

#[track_caller]
fn state(report: v1::Report) -> v1::Replayed {
    match report.outcome {
        Some(Outcome::Replayed(replayed)) => replayed,
        other => panic!("expected state, got {other:?}"),
    }
}

#[tokio::test]
async fn replay_uploads_state_and_can_resume_from_it() {
    let mut harness = Harness::start().await;
    let job = count();
    job.put(&harness.coordinator);
    let until = |until_step, keep_state| v1::Replay { until_step, keep_state };
    let half = state(run_replay(&mut harness, &job, 0, until(500, true), None).await);
    let checkpoint = half.state.unwrap();
    assert_eq!((checkpoint.step, &checkpoint.state_hash), (500, &half.state_hash));
    assert!(harness.coordinator.blob(&checkpoint.digest).is_some(), "uploaded before the report");

    let resume = Some(checkpoint.clone());
    let resumed = state(run_replay(&mut harness, &job, 1, until(501, false), resume).await);
    let from_start = state(run_replay(&mut harness, &job, 2, until(501, false), None).await);
    assert_eq!(resumed, from_start);
    assert!(resumed.state.is_none() && resumed.state_hash != half.state_hash);

    // A checkpoint whose state hash does not match is ignored.
    let other = v1::Checkpoint { state_hash: Bytes::from_static(&[7; 32]), ..checkpoint };
    let mismatched = state(run_replay(&mut harness, &job, 3, until(501, false), Some(other)).await);
    assert_eq!(mismatched, from_start);
}

#[tokio::test]
async fn replay_past_last_step_reports_result() {
    let mut harness = Harness::start().await;
    let job = count();
    job.put(&harness.coordinator);
    let replay = v1::Replay { until_step: COUNT_STEPS, keep_state: true };
    let report = run_replay(&mut harness, &job, 0, replay, None).await;
    assert_eq!(report.usage.unwrap().steps, COUNT_STEPS);
    assert!(!report.statement.is_empty(), "the result must have a signed statement");
    assert_eq!(output(report).size_bytes, 8);
}

#[tokio::test]
async fn command_cannot_be_replayed() {
    let mut harness = Harness::start().await;
    let job = Job::new(HELLO);
    job.put(&harness.coordinator);
    let replay = v1::Replay { until_step: 1, keep_state: false };
    let report = run_replay(&mut harness, &job, 0, replay, None).await;
    assert!(host_error(report).contains("does not support checkpoints"));
}
