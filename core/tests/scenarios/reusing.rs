//! Extending a sweep: results of an earlier job are reused.

mod matching;

use manyhands_core::account::quota::Change;
use manyhands_core::api::command::{Command, Delete, Extend, Outcome};
use manyhands_core::api::refusal::Refusal;
use manyhands_core::api::reply::Reply;
use manyhands_core::base::id::{HostId, JobId};
use manyhands_core::base::key::Key;
use manyhands_core::base::limits::REUSE_BATCH;
use manyhands_core::base::time::Span;
use manyhands_core::internal::{PromptEffect, QuotaExceeded, SetQuota, SetQuotaCommand};
use manyhands_core::job::JobState;
use manyhands_core::job::manifest::{Draft, Manifest, Values};
use manyhands_core::job::reuse::ReuseMap;
use manyhands_core::query::{Answer, Query};

use crate::scenarios::confidence::HostGroup;
use crate::scenarios::grid::{
    Grid, SCIENTIST, app_error, checkpoint, confidence_policy, draft, quorum_of, submission,
    success,
};
use crate::scenarios::reopening::{canonical_output, catch, compute_all, credit};

/// Builds a command that extends a sweep over `1..=n` to `start..=end`.
pub(crate) fn extension(
    grid: &Grid,
    source: JobId,
    start: i64,
    end: i64,
) -> (Box<Extend>, ReuseMap) {
    let row = grid.job_row(source);
    let old = draft("sweep", row.units_total.into(), row.policy);
    let mut new: Draft = old.clone();
    new.axes[0].values = Values::Range { start, end, step: 1 };
    let Command::Submit(submit) = submission(new) else { panic!("not a submission") };
    let map = ReuseMap::new(Manifest::new(old).unwrap(), submit.manifest.clone()).unwrap();
    (Box::new(Extend { submit: *submit, source }), map)
}

fn start_extension(grid: &mut Grid, source: JobId, start: i64, end: i64) -> (JobId, ReuseMap) {
    let (extend, map) = extension(grid, source, start, end);
    match grid.send(Command::Extend(extend)) {
        Reply::Submitted { job, .. } => (job, map),
        other => panic!("{other:?}"),
    }
}

fn next_batch(grid: &Grid, job: JobId, map: &ReuseMap) -> Option<Command> {
    Some(Command::CopyResults(map.batch(job, grid.job_row(job).reusing?)))
}

fn extend(grid: &mut Grid, source: JobId, start: i64, end: i64) -> JobId {
    let (job, map) = start_extension(grid, source, start, end);
    while let Some(batch) = next_batch(grid, job, &map) {
        assert_eq!(grid.send(batch), Reply::Copied);
    }
    job
}

fn compute(grid: &mut Grid, hosts: &[HostId], text: &str) -> Vec<u32> {
    compute_all(grid, hosts, &success(text));
    grid.assimilate().iter().map(|unit| unit.index).collect()
}

fn delete(grid: &mut Grid, job: JobId) -> Reply {
    let reply = grid.send(Command::Delete(Delete { job, by: SCIENTIST }));
    grid.wait(Span(1));
    reply
}

#[test]
fn only_new_and_failed_units_are_computed_and_paid() {
    let mut grid = Grid::new();
    let source = grid.job(3, quorum_of(2));
    let hosts = [grid.host(), grid.host()];
    for host in hosts {
        let replica = grid.lease_one(host).replica;
        grid.report(host, replica, app_error("no"));
    }
    compute(&mut grid, &hosts, "old");
    let job = extend(&mut grid, source, 0, 4);
    // Reporting a copied replica earns nothing either.
    grid.report(hosts[0], job.unit(2).replica(0), success("old"));
    assert_eq!(credit(&grid, hosts), [2_000; 2]);
    assert_eq!(delete(&mut grid, source), Reply::Deleted);

    assert_eq!(compute(&mut grid, &hosts, "new"), [0, 1, 4]);
    assert_eq!(credit(&grid, hosts), [5_000; 2]);
    assert_eq!(grid.job_row(job).state, JobState::Finished);
    assert_eq!(canonical_output(&grid, job, 2), b"old");
    assert_eq!(grid.unit_row(job.unit(2)).reused_from, Some(source.unit(1)));
}

#[test]
fn copying_resumes_after_a_restart_and_protects_its_source() {
    let mut grid = Grid::new();
    let source = grid.job(250, quorum_of(1));
    let host = grid.host();
    compute(&mut grid, &[host], "old");
    let (job, map) = start_extension(&mut grid, source, 1, 251);
    let batch = next_batch(&grid, job, &map).unwrap();
    grid.send(batch.clone());
    grid.restart();
    grid.send(batch);
    assert_eq!(grid.job_row(job).reused as usize, REUSE_BATCH);
    assert_eq!(grid.lease(host, 1), []);
    let refused = Reply::Refused(Refusal::StillCopying { job, from: source });
    assert_eq!(delete(&mut grid, source), refused);
    grid.send(next_batch(&grid, job, &map).unwrap());
    assert_eq!(compute(&mut grid, &[host], "new"), [250]);
}

#[test]
fn cancelling_stops_the_copy_and_an_open_job_can_start_one() {
    let mut grid = Grid::new();
    let source = grid.job(3, quorum_of(1));
    let host = grid.host();
    compute(&mut grid, &[host], "old");
    let (job, map) = start_extension(&mut grid, source, 1, 4);
    let batch = next_batch(&grid, job, &map).unwrap();
    grid.cancel(job);
    grid.send(batch);
    assert_eq!(grid.retry(job), 4);
    grid.wait(Span(1));
    let running = grid.lease_one(host).replica;
    assert_eq!(extend(&mut grid, source, 1, 4), job);
    grid.succeed(host, running, "new");
    assert_eq!(compute(&mut grid, &[host], "new"), [0, 3]);
}

#[test]
fn host_is_notified_to_retry_while_reused_units_are_skipped() {
    let mut grid = Grid::new();
    let source = grid.job(1_100, quorum_of(1));
    let host = grid.host();
    compute(&mut grid, &[host, host], "old");
    extend(&mut grid, source, 0, 1_101);
    assert_eq!(compute(&mut grid, &[host], "new"), [0]);
    assert!(grid.take_effects().contains(&PromptEffect { host }));
    assert_eq!(compute(&mut grid, &[host], "new"), [1_101]);
}

#[test]
fn caught_host_reopens_results_reused_through_deleted_jobs() {
    let mut grid = Grid::new();
    let [mallory, eve, alice, bob] = [(); 4].map(|()| grid.host());
    let first = grid.job(3, quorum_of(2));
    compute(&mut grid, &[mallory, eve], "lie");
    let second = extend(&mut grid, first, 1, 3);
    let job = extend(&mut grid, second, 2, 3);
    assert_eq!(grid.unit_row(job.unit(0)).reused_from, Some(first.unit(1)));
    assert_eq!(grid.job_row(job).state, JobState::Finished);
    assert_eq!([first, second].map(|job| delete(&mut grid, job)), [Reply::Deleted, Reply::Deleted]);

    catch(&mut grid, mallory, [alice, bob]);
    let row = grid.job_row(job);
    assert_eq!((row.state, row.reused, row.counts.open), (JobState::Open, 0, 2));
    assert_eq!(compute(&mut grid, &[alice, bob], "truth"), [0, 1]);
    assert_eq!(canonical_output(&grid, job, 0), b"truth");
    // Without a seed, the new results are not comparable with the old ones.
    assert_eq!(grid.host_row(eve).counters.invalid, 0);
}

#[test]
fn result_that_continued_a_caught_hosts_checkpoint_is_not_reused() {
    let mut grid = Grid::new();
    let [mallory, alice, bob] = [(); 3].map(|()| grid.host());
    let source = grid.job(2, quorum_of(1));
    let replica = grid.lease_one(mallory).replica;
    grid.renew(mallory, replica, Some(checkpoint(5)));
    grid.report(mallory, replica, Outcome::Aborted);
    let resumed = grid.lease_one(alice);
    assert!(resumed.resume_from.is_some());
    grid.succeed(alice, resumed.replica, "poisoned");
    grid.assimilate();
    grid.cancel(source);
    let before = extend(&mut grid, source, 1, 1);
    assert_eq!(grid.job_row(before).reused, 1);

    catch(&mut grid, mallory, [alice, bob]);
    let after = extend(&mut grid, source, 1, 3);
    assert_eq!([source, before, after].map(|job| grid.job_row(job).counts.done), [1, 0, 0]);
}

#[test]
fn confidence_job_audits_only_its_new_units() {
    let mut grid = Grid::new();
    let crowd = HostGroup::bootstrapped(&mut grid);
    let source = grid.job(30, confidence_policy());
    let early = Command::Extend(extension(&grid, source, -4, 35).0);
    assert_eq!(grid.send(early), Reply::Refused(Refusal::NotAudited(source)));
    crowd.work_until_done(&mut grid, source, 4);

    let job = extend(&mut grid, source, -4, 35);
    let newcomer = grid.host();
    assert_eq!(grid.lease(newcomer, 9), []);
    crowd.work_until_done(&mut grid, job, 4);
    let Answer::Receipt(receipt) = grid.query(&Query::Receipt(job)) else { panic!("no receipt") };
    let reached = receipt.reached.unwrap();
    assert_eq!((receipt.reused, reached.accepted()), (30, 10));
    assert_eq!(reached.error_ppb, u64::from(reached.confidence.error_ppb));

    let subset = extend(&mut grid, source, 2, 9);
    grid.wait(Span(1));
    assert_eq!(grid.job_row(subset).state, JobState::Finished);
}

#[test]
fn source_must_have_the_same_submitter_and_fit_the_storage_quota() {
    let mut grid = Grid::new();
    let source = grid.job(1, quorum_of(1));
    let host = grid.host();
    compute(&mut grid, &[host], &"x".repeat(5_000));
    let (extend, _) = extension(&grid, source, 1, 2);
    let mut foreign = extend.clone();
    foreign.submit.submitter = Key([8; 32]);
    assert_eq!(grid.send(Command::Extend(foreign)), Reply::Refused(Refusal::NotSubmitter(source)));
    let changes = vec![Change::StoredBytesMax(Some(9_000))];
    grid.send(SetQuotaCommand(SetQuota { scientist: SCIENTIST, changes }));
    let reply = grid.send(Command::Extend(extend.clone()));
    assert!(matches!(reply, Reply::Refused(QuotaExceeded(_))));
    delete(&mut grid, source);
    assert_eq!(grid.send(Command::Extend(extend)), Reply::Refused(Refusal::Deleted(source)));
}
