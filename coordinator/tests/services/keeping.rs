//! Backups of a grid that runs, and pauses for maintenance.

use std::fs;
use std::path::PathBuf;
use std::time::Duration;

use manyhands_coordinator::backup::{BackupError, backup, restore};
use manyhands_core::base::digest::Digest;
use manyhands_core::base::time::Span;
use manyhands_proto::v1;
use manyhands_test_support::messages::{blob_output, success, with_outputs};
use tonic::Code;

use crate::grid::{Grid, Person, manifest};

/// Larger than what travels inside a report, so that it is a blob.
const RESULT: &[u8] = &[7; 100_000];

/// A grid with a job of two units, one of which has an answer of one host.
async fn grid_with_results() -> (Grid, Person, u64) {
    let grid = Grid::start().await;
    let mut ada = grid.scientist().await;
    let job = ada.submit(&manifest("kept", 2)).await.job;
    let mut worker = grid.host().await;
    let replica = worker.lease().await;
    worker.person.put(RESULT).await.unwrap();
    let output = blob_output("stdout", RESULT);
    assert_eq!(worker.report(vec![with_outputs(replica, vec![output])]).await, []);
    (grid, ada, job)
}

#[tokio::test]
async fn what_was_backed_up_while_the_grid_ran_goes_on_elsewhere() {
    let (grid, mut ada, job) = grid_with_results().await;
    let place = tempfile::tempdir().unwrap();
    let (kept, data) = (place.path().join("backup"), tempfile::tempdir().unwrap());
    let first = backup(grid.dir(), &kept).unwrap();
    assert!(first.blobs >= 3 && first.fresh_bytes > RESULT.len() as u64, "{first:?}");

    let second = ada.submit(&manifest("later", 1)).await.job;
    let again = backup(grid.dir(), &kept).unwrap();
    assert_eq!(again.blobs, first.blobs + 1, "the manifest of the second job");
    assert!(again.fresh_bytes < 1_000, "{again:?}");
    grid.stop().await;

    restore(&kept, data.path()).unwrap();
    let grid = Grid::in_dir(data, |_| {}).await;
    let mut ada = Person::new(&grid, ada.identity.clone()).await;
    assert_eq!(ada.job(second).await.units.unwrap().total, 1);
    assert_eq!(ada.job(job).await.units.unwrap().open, 1);
    assert_eq!(ada.read(Digest::of(RESULT)).await.unwrap(), RESULT);
    let mut other = grid.host().await;
    let replica = other.lease().await;
    assert_eq!(other.report(vec![success(replica, b"x")]).await, []);
}

#[tokio::test]
async fn a_backup_never_replaces_something_else() {
    let (grid, _ada, _job) = grid_with_results().await;
    let place = tempfile::tempdir().unwrap();
    let [kept, notes, empty] = ["kept", "notes", "empty"].map(|name| place.path().join(name));
    fs::create_dir_all(&notes).unwrap();
    fs::write(notes.join("diary.txt"), "mine").unwrap();
    assert!(matches!(backup(grid.dir(), &notes), Err(BackupError::Taken(_))));
    assert!(matches!(backup(&notes, &kept), Err(BackupError::NotOne { .. })));
    backup(grid.dir(), &kept).unwrap();
    assert!(matches!(restore(&kept, grid.dir()), Err(BackupError::Taken(_))));

    let other = Grid::start().await;
    assert!(matches!(backup(other.dir(), &kept), Err(BackupError::Other(_))));

    // A result that a bad disk changed is named, and the rest is backed up.
    let name = Digest::of(RESULT).to_string();
    let file = grid.dir().join("blobs").join(&name[..2]).join(&name[2..]);
    fs::write(&file, [8; 100_000]).unwrap();
    let refused = backup(grid.dir(), &empty).unwrap_err().to_string();
    assert!(refused.contains(&format!("blobs/{}/{}", &name[..2], &name[2..])), "{refused}");
    restore(&empty, &place.path().join("new")).unwrap();

    // The next backup completes it.
    fs::write(&file, RESULT).unwrap();
    assert_eq!(backup(grid.dir(), &empty).unwrap().fresh_bytes, RESULT.len() as u64);
}

#[tokio::test]
async fn a_paused_grid_takes_results_and_gives_nothing_out() {
    let grid = Grid::start().await;
    let mut operator = grid.operator().await;
    let mut ada = grid.scientist().await;
    let job = ada.submit(&manifest("paused", 2)).await.job;
    let mut worker = grid.host().await;
    let replica = worker.lease().await;
    operator.admin.pause(v1::PauseRequest { paused: true }).await.unwrap();
    let left = |status: v1::StatusReply| status.leases;
    let status = operator.admin.status(v1::StatusRequest {}).await.unwrap().into_inner();
    assert_eq!(left(status), 1);
    assert!(ada.job(job).await.waits_for.contains("paused by its operator"));
    assert_eq!(worker.report(vec![success(replica, b"x")]).await, []);
    let status = operator.admin.status(v1::StatusRequest {}).await.unwrap().into_inner();
    assert_eq!(left(status), 0);
    worker.want(1).await;

    operator.admin.pause(v1::PauseRequest { paused: false }).await.unwrap();
    // What it wished for during the pause comes now.
    assert_eq!(worker.leases().await.leases.len(), 1);
}

/// Where the results of [`grid_with_results`] lie.
fn result_file(grid: &Grid) -> PathBuf {
    let name = Digest::of(RESULT).to_string();
    grid.dir().join("blobs").join(&name[..2]).join(&name[2..])
}

#[tokio::test]
async fn a_job_is_deleted_by_whose_it_is_once_it_has_ended() {
    let (grid, mut ada, job) = grid_with_results().await;
    let mut eve = grid.scientist().await;
    let delete = v1::DeleteRequest { job };
    assert_eq!(ada.jobs.delete(delete).await.unwrap_err().code(), Code::FailedPrecondition);
    ada.jobs.cancel(v1::CancelRequest { job }).await.unwrap();
    ada.finished(job).await;
    assert_eq!(eve.jobs.delete(delete).await.unwrap_err().code(), Code::PermissionDenied);
    ada.jobs.delete(delete).await.unwrap();
    let gone = ada.jobs.get(v1::GetJobRequest { job }).await.unwrap_err();
    assert_eq!(
        (gone.code(), gone.message()),
        (Code::NotFound, "job 1 was deleted, with its results")
    );
    let listed = ada.jobs.list(v1::ListJobsRequest::default()).await.unwrap().into_inner();
    assert_eq!(listed.jobs, []);
}

/// The operator bounds how long jobs stay: they are deleted, that is written down, and their files go.
#[tokio::test]
async fn what_is_kept_no_longer_leaves_the_disk() {
    let (grid, mut ada, job) = grid_with_results().await;
    ada.jobs.cancel(v1::CancelRequest { job }).await.unwrap();
    ada.finished(job).await;
    assert_eq!(ada.job(job).await.kept_until_ms, None);
    assert!(result_file(&grid).exists());

    let grid = Grid::in_dir(grid.stop().await, |config| {
        config.keep.span = Some(Span(0));
        (config.blobs.sweep, config.blobs.grace) = (Duration::from_millis(20), Duration::ZERO);
    });
    let grid = grid.await;
    let mut owner = grid.operator().await;
    while result_file(&grid).exists() {
        owner.admin.acts(v1::ActsRequest::default()).await.unwrap();
    }
    let acts = owner.admin.acts(v1::ActsRequest::default()).await.unwrap().into_inner().acts;
    assert_eq!(acts[0].what, format!("deleted job {job}"));
}
