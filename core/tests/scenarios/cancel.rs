//! Cancelling jobs.

use manyhands_core::api::command::{Cancel, Command};
use manyhands_core::api::refusal::Refusal;
use manyhands_core::api::reply::{Idle, Renewed, Reply, Reported};
use manyhands_core::base::key::Key;
use manyhands_core::base::time::Span;
use manyhands_core::job::{Counts, JobState};

use crate::scenarios::grid::{Grid, quorum_of, success};

/// No new leases are granted, running replicas are aborted, and validated units are delivered.
#[test]
fn cancelled_job_keeps_its_validated_results() {
    let mut grid = Grid::new();
    let job = grid.job(10, quorum_of(1));
    let host = grid.host();
    let replicas = grid.lease(host, 3);
    grid.succeed(host, replicas[0], "0");
    assert_eq!(grid.cancel(job), Reply::Cancelling { is_new: true });
    assert_eq!(grid.cancel(job), Reply::Cancelling { is_new: false });
    assert_eq!(grid.request(host, 1).idle, Some(Idle::NoJobs));
    assert_eq!(grid.job_row(job).counts.cancelled, 7);

    grid.wait(Span(0));
    assert_eq!(grid.take_aborts(), [(host, replicas[1..].to_vec())]);
    assert_eq!(grid.host_row(host).leases, []);
    let dropped = Refusal::LeaseExpired(replicas[1]);
    assert_eq!(grid.renew(host, replicas[1], None), Renewed::Lost(dropped.clone()));
    assert_eq!(grid.report(host, replicas[1], success("1")), Reported::Refused(dropped));

    assert_eq!(grid.assimilate(), [job.unit(0)]);
    let row = grid.job_row(job);
    assert_eq!(row.state, JobState::Cancelled);
    assert_eq!(row.counts, Counts { done: 1, cancelled: 9, ..Counts::default() });
    assert_eq!(grid.cancel(job), Reply::Cancelling { is_new: false });
}

#[test]
fn unstarted_job_is_cancelled_immediately() {
    let mut grid = Grid::new();
    let job = grid.job(1_000_000, quorum_of(2));
    grid.cancel(job);
    assert_eq!(grid.job_row(job).state, JobState::Cancelled);
    assert_eq!(grid.job_row(job).counts.cancelled, 1_000_000);
}

#[test]
fn large_job_is_cancelled_in_batches_across_a_restart() {
    let mut grid = Grid::new();
    let job = grid.job(5_000, quorum_of(1));
    for _ in 0..3 {
        let host = grid.host();
        assert_eq!(grid.lease(host, 1_000).len(), 1_000);
    }
    grid.cancel(job);
    assert_eq!(grid.send(Command::Expire), Reply::Expired { leases: 0 });
    assert_eq!(grid.job_row(job).counts.open, 2_000);
    grid.restart();
    grid.wait(Span(0));
    assert_eq!(grid.job_row(job).state, JobState::Cancelled);
    grid.take_aborts();
}

#[test]
fn only_the_submitter_can_cancel_a_job() {
    let mut grid = Grid::new();
    let job = grid.job(1, quorum_of(1));
    let reply = grid.send(Command::Cancel(Cancel { job, by: Key([8; 32]) }));
    assert_eq!(reply, Reply::Refused(Refusal::NotSubmitter(job)));
    assert_eq!(grid.job_row(job).state, JobState::Open);
}
