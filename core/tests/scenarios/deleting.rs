//! Jobs that are deleted after their end.

use manyhands_core::api::command::{Command, Delete, Retry};
use manyhands_core::api::refusal::Refusal;
use manyhands_core::api::reply::Reply;
use manyhands_core::base::id::JobId;
use manyhands_core::base::key::Key;
use manyhands_core::base::time::Span;
use manyhands_core::job::raised_limits::RaisedLimits;
use manyhands_core::query::{Answer, Query, Subject};
use manyhands_core::store::Store as _;

use crate::grid::{Grid, SCIENTIST, draft, quorum_of, submission};

fn delete(grid: &mut Grid, job: JobId) -> Reply {
    grid.tell(Command::Delete(Delete { job, by: SCIENTIST }))
}

/// A job of so many units that one host has computed.
fn ended(grid: &mut Grid, units: u16) -> JobId {
    let job = grid.job(units.into(), quorum_of(1));
    let host = grid.host();
    let mut left = units;
    while left > 0 {
        let replicas = grid.lease(host, left.min(1_000));
        left -= u16::try_from(replicas.len()).unwrap();
        grid.answer_all(host, replicas, "an answer");
        grid.assimilate();
    }
    job
}

/// Nobody finds it, what it wrote is gone, and what its hosts earned is theirs.
#[test]
fn a_deleted_job_leaves_only_what_credit_rests_on() {
    let mut grid = Grid::new();
    let job = ended(&mut grid, 2_500);
    let unit = job.unit(2_400);
    let host = grid.unit_row(unit).replicas[0].host;
    let credit = grid.host_row(host).credit;
    assert!(credit.0 > 0);
    assert_eq!(delete(&mut grid, job), Reply::Deleted);
    assert_eq!(grid.job_row(job).stored_bytes, 0);
    let gone = || Answer::Refused(Refusal::Deleted(job));
    let queries = [Query::Job(job), Query::Why(Subject::Job(job)), Query::Unit(unit)];
    queries.iter().for_each(|query| assert_eq!(grid.ask(query), gone()));
    let all = Query::Jobs { submitter: None, before: None, limit: 9 };
    assert_eq!(grid.ask(&all), Answer::Jobs(Vec::new()));

    // The units are emptied some at a time, and a crash in between does no harm.
    grid.tell(Command::Expire);
    let inline = |grid: &Grid| grid.unit_row(unit).replicas[0].outputs()[0].inline.is_some();
    assert!(inline(&grid));
    grid.restart();
    grid.wait(Span(0));
    assert!(!inline(&grid));
    assert_eq!(grid.store.jobs_swept(9).unwrap(), []);
    assert_eq!(grid.host_row(host).credit, credit);
    assert_eq!(delete(&mut grid, job), Reply::Refused(Refusal::Deleted(job)));
    let retry = Command::Retry(Retry { job, by: SCIENTIST, raised: RaisedLimits::default() });
    assert_eq!(grid.tell(retry), Reply::Refused(Refusal::Deleted(job)));
}

#[test]
fn only_its_scientist_deletes_a_job_and_only_after_its_end() {
    let mut grid = Grid::new();
    let job = grid.job(3, quorum_of(1));
    assert_eq!(delete(&mut grid, job), Reply::Refused(Refusal::NotEnded(job)));
    grid.cancel(job);
    let other = Command::Delete(Delete { job, by: Key([8; 32]) });
    assert_eq!(grid.tell(other), Reply::Refused(Refusal::NotSubmitter(job)));
    assert_eq!(delete(&mut grid, job), Reply::Deleted);
    assert_eq!(delete(&mut grid, JobId(9)), Reply::Refused(Refusal::UnknownJob(JobId(9))));
    grid.wait(Span(0));
}

/// The same description is a new job then, with a number of its own.
#[test]
fn what_was_deleted_may_be_submitted_again() {
    let mut grid = Grid::new();
    let again = || submission(draft("again", 1, quorum_of(2)));
    let Reply::Submitted { job: first, is_new: true } = grid.tell(again()) else { panic!() };
    grid.cancel(first);
    delete(&mut grid, first);
    let Reply::Submitted { job: second, is_new: true } = grid.tell(again()) else { panic!() };
    assert_ne!(first, second);
    grid.wait(Span(0));
    assert_eq!(grid.tell(again()), Reply::Submitted { job: second, is_new: false });
}
