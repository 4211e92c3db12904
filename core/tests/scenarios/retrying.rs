//! Retrying a job recomputes only its failed and cancelled units.

use manyhands_core::api::command::Command;
use manyhands_core::api::refusal::Refusal;
use manyhands_core::api::reply::Reply;
use manyhands_core::base::key::Key;
use manyhands_core::base::time::Span;
use manyhands_core::credit::MicroCredits;
use manyhands_core::job::policy::Policy;
use manyhands_core::job::{Counts, JobState};
use manyhands_core::unit::replica::Usage;

use crate::scenarios::grid::{Grid, app_error, host_error, quorum_of, retry_command, success_with};

const WORK: Usage = Usage {
    cpu_ms: 0,
    wall_ms: 0,
    memory_bytes_peak: 0,
    work: 1_000_000,
    steps: 0,
    ignored_seed: false,
    had_enough_memory: false,
    file_bytes_peak: None,
    is_optimised: false,
};

/// The grid has only two hosts. Both recompute the failed unit, and keep their earlier credit.
#[test]
fn same_hosts_can_retry_a_failed_unit() {
    let mut grid = Grid::new();
    let job = grid.job(3, quorum_of(2));
    let hosts = [grid.host(), grid.host()];
    for host in hosts {
        for replica in grid.lease(host, 3) {
            let fails = replica.unit == job.unit(1);
            let outcome =
                if fails { app_error("no such star") } else { success_with("star", WORK) };
            grid.report(host, replica, outcome);
        }
    }
    grid.assimilate();
    let ended = Counts { done: 2, failed: 1, ..Counts::default() };
    assert_eq!((grid.job_row(job).state, grid.job_row(job).counts), (JobState::Finished, ended));
    let earned = grid.host_row(hosts[0]).credit;

    assert_eq!(grid.retry(job), 1);
    grid.wait(Span(0));
    assert_eq!(grid.job_row(job).state, JobState::Open);
    assert_eq!(grid.host_row(hosts[0]).credit, earned);
    for host in hosts {
        let [replica] = grid.lease(host, 9)[..] else { panic!("one unit is computed again") };
        assert_eq!(replica.unit, job.unit(1));
        grid.report(host, replica, success_with("found", WORK));
    }
    assert_eq!(grid.assimilate(), [job.unit(1)]);
    assert_eq!(grid.job_row(job).counts, Counts { done: 3, ..Counts::default() });
    assert_eq!(grid.job_row(job).state, JobState::Finished);
    assert!(grid.host_row(hosts[0]).credit > earned && earned > MicroCredits(0));
    assert_eq!(grid.retry(job), 0, "no failed unit remains");
    grid.take_effects();
}

#[test]
fn retry_resets_the_replica_limit() {
    let mut grid = Grid::new();
    let policy = Policy { replicas_max: 2, ..quorum_of(1) };
    let job = grid.job(1, policy);
    for round in 1..=3 {
        // Errors of hosts that are already failing do not count.
        for host in [grid.host(), grid.host()] {
            grid.wait(Span::minutes(5));
            let replica = grid.lease_one(host).replica;
            grid.report(host, replica, host_error("disk full"));
        }
        assert_eq!(grid.job_row(job).counts.failed, 1, "round {round}");
        assert_eq!(grid.retry(job), 1);
    }
    grid.take_effects();
}

/// Done units are kept and every other unit is computed once, even across a restart.
#[test]
fn retry_resumes_a_cancelled_job() {
    let mut grid = Grid::new();
    let job = grid.job(5_000, quorum_of(1));
    let host = grid.host();
    let started = grid.lease(host, 1_000);
    for replica in &started[..10] {
        grid.succeed(host, *replica, "done");
    }
    for _ in 0..2 {
        let other = grid.host();
        assert_eq!(grid.lease(other, 1_000).len(), 1_000);
    }
    grid.assimilate();
    grid.cancel(job);
    grid.wait(Span(0));
    grid.take_effects();
    assert_eq!(grid.job_row(job).state, JobState::Cancelled);

    assert_eq!(grid.retry(job), 4_990);
    assert_eq!(grid.send(Command::Expire), Reply::Expired { leases: 0 });
    assert!(matches!(grid.job_row(job).state, JobState::Retrying { next: 1_000, .. }));
    grid.restart();
    grid.wait(Span(0));
    let counts = Counts { waiting: 2_000, open: 2_990, done: 10, ..Counts::default() };
    assert_eq!((grid.job_row(job).state, grid.job_row(job).counts), (JobState::Open, counts));
    for _ in 0..5 {
        let leased = grid.lease(host, 1_000);
        grid.succeed_all(host, leased, "done");
        grid.assimilate();
    }
    assert_eq!(grid.job_row(job).counts, Counts { done: 5_000, ..Counts::default() });
    grid.take_effects();
}

#[test]
fn cancel_and_retry_can_interrupt_each_other() {
    let mut grid = Grid::new();
    let job = grid.job(3_000, quorum_of(1));
    let host = grid.host();
    grid.lease(host, 1_000);
    grid.cancel(job);
    assert_eq!(grid.retry(job), 2_000, "the others are still being computed");
    grid.wait(Span(0));
    let counts = Counts { waiting: 2_000, open: 1_000, ..Counts::default() };
    assert_eq!((grid.job_row(job).state, grid.job_row(job).counts), (JobState::Open, counts));
    grid.cancel(job);
    grid.wait(Span(0));
    assert_eq!(grid.retry(job), 3_000);
    grid.cancel(job);
    grid.wait(Span(0));
    assert_eq!(grid.job_row(job).state, JobState::Cancelled);
    assert_eq!(grid.job_row(job).counts.cancelled, 3_000);
    grid.take_effects();
}

#[test]
fn only_the_submitter_can_retry_a_job() {
    let mut grid = Grid::new();
    let job = grid.job(1, quorum_of(1));
    let reply = grid.send(retry_command(job, Key([8; 32])));
    assert_eq!(reply, Reply::Refused(Refusal::NotSubmitter(job)));
}
