//! Deleting jobs that have ended.

use manyhands_core::api::command::{Command, Delete};
use manyhands_core::api::refusal::Refusal;
use manyhands_core::api::reply::Reply;
use manyhands_core::base::id::JobId;
use manyhands_core::base::key::Key;
use manyhands_core::base::time::Span;
use manyhands_core::query::{Answer, Query, Subject};

use crate::scenarios::grid::{Grid, SCIENTIST, draft, quorum_of, retry_command, submission};

fn delete(grid: &mut Grid, job: JobId) -> Reply {
    grid.send(Command::Delete(Delete { job, by: SCIENTIST }))
}

/// Submits a job of `units` units and computes all of them on one host.
fn finished_job(grid: &mut Grid, units: u16) -> JobId {
    let job = grid.job(units.into(), quorum_of(1));
    let host = grid.host();
    let mut remaining = units;
    while remaining > 0 {
        let replicas = grid.lease(host, remaining.min(1_000));
        remaining -= u16::try_from(replicas.len()).unwrap();
        grid.succeed_all(host, replicas, "an answer");
        grid.assimilate();
    }
    job
}

/// Queries no longer find the job and its outputs are removed, but hosts keep their credit.
#[test]
fn deleting_a_job_removes_outputs_and_keeps_credit() {
    let mut grid = Grid::new();
    let job = finished_job(&mut grid, 2_500);
    let unit = job.unit(2_400);
    let host = grid.unit_row(unit).replicas[0].host;
    let credit = grid.host_row(host).credit;
    assert!(credit.0 > 0);
    assert_eq!(delete(&mut grid, job), Reply::Deleted);
    assert_eq!(grid.job_row(job).stored_bytes, 0);
    let gone = || Answer::Refused(Refusal::Deleted(job));
    let queries = [Query::Job(job), Query::Why(Subject::Job(job)), Query::Unit(unit)];
    queries.iter().for_each(|query| assert_eq!(grid.query(query), gone()));
    let all = Query::Jobs { submitter: None, before: None, limit: 9 };
    assert_eq!(grid.query(&all), Answer::Jobs(Vec::new()));

    // Outputs are removed in batches, which resume after a restart.
    grid.send(Command::Expire);
    let inline = |grid: &Grid| grid.unit_row(unit).replicas[0].outputs()[0].inline.is_some();
    assert!(inline(&grid));
    grid.restart();
    grid.wait(Span(0));
    assert!(!inline(&grid));
    assert_eq!(grid.store.jobs_being_swept(9).unwrap(), []);
    assert_eq!(grid.host_row(host).credit, credit);
    assert_eq!(delete(&mut grid, job), Reply::Refused(Refusal::Deleted(job)));
    let retry = retry_command(job, SCIENTIST);
    assert_eq!(grid.send(retry), Reply::Refused(Refusal::Deleted(job)));
}

#[test]
fn only_the_submitter_can_delete_and_only_an_ended_job() {
    let mut grid = Grid::new();
    let job = grid.job(3, quorum_of(1));
    assert_eq!(delete(&mut grid, job), Reply::Refused(Refusal::NotEnded(job)));
    grid.cancel(job);
    let other = Command::Delete(Delete { job, by: Key([8; 32]) });
    assert_eq!(grid.send(other), Reply::Refused(Refusal::NotSubmitter(job)));
    assert_eq!(delete(&mut grid, job), Reply::Deleted);
    assert_eq!(delete(&mut grid, JobId(9)), Reply::Refused(Refusal::UnknownJob(JobId(9))));
    grid.wait(Span(0));
}

/// The same manifest creates a new job with a new id.
#[test]
fn deleted_job_can_be_resubmitted() {
    let mut grid = Grid::new();
    let again = || submission(draft("again", 1, quorum_of(2)));
    let Reply::Submitted { job: first, is_new: true } = grid.send(again()) else { panic!() };
    grid.cancel(first);
    delete(&mut grid, first);
    let Reply::Submitted { job: second, is_new: true } = grid.send(again()) else { panic!() };
    assert_ne!(first, second);
    grid.wait(Span(0));
    assert_eq!(grid.send(again()), Reply::Submitted { job: second, is_new: false });
}
