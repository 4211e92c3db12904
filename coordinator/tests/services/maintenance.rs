//! Live backups, maintenance pauses, and deletion of jobs.

use std::fs;
use std::path::PathBuf;
use std::time::Duration;

use manyhands_coordinator::backup::{backup, restore};
use manyhands_coordinator::internal::{BackupOfOtherGrid, InvalidSource, TargetNotEmpty};
use manyhands_core::base::digest::Digest;
use manyhands_core::base::time::Span;
use manyhands_proto::v1;
use manyhands_test_support::messages::{blob_output, success, with_outputs};
use tonic::Code;

use crate::grid::{Client, Grid, manifest};

/// Too large to be sent inline in a report, so it is stored as a blob.
const RESULT: &[u8] = &[7; 100_000];

/// Starts a grid with a job of two units, one of which has a result from one host.
async fn grid_with_results() -> (Grid, Client, u64) {
    let grid = Grid::start().await;
    let mut ada = grid.scientist().await;
    let job = ada.submit(&manifest("kept", 2)).await.job;
    let mut worker = grid.host().await;
    let replica = worker.lease().await;
    worker.client.put(RESULT).await.unwrap();
    let output = blob_output("stdout", RESULT);
    assert_eq!(worker.report(vec![with_outputs(replica, vec![output])]).await, []);
    (grid, ada, job)
}

#[tokio::test]
async fn live_backup_can_be_restored_and_continued() {
    let (grid, mut ada, job) = grid_with_results().await;
    let temp = tempfile::tempdir().unwrap();
    let backup_dir = temp.path().join("backup");
    let data = tempfile::tempdir().unwrap();
    let first = backup(grid.dir(), &backup_dir).unwrap();
    assert!(first.blobs >= 3 && first.fresh_bytes > RESULT.len() as u64, "{first:?}");

    let second = ada.submit(&manifest("later", 1)).await.job;
    let again = backup(grid.dir(), &backup_dir).unwrap();
    assert_eq!(again.blobs, first.blobs + 1, "the manifest of the second job");
    assert!(again.fresh_bytes < 1_000, "{again:?}");
    grid.stop().await;

    restore(&backup_dir, data.path()).unwrap();
    let grid = Grid::in_dir(data, |_| {}).await;
    let mut ada = Client::new(&grid, ada.identity.clone()).await;
    assert_eq!(ada.job(second).await.units.unwrap().total, 1);
    assert_eq!(ada.job(job).await.units.unwrap().open, 1);
    assert_eq!(ada.read(Digest::of(RESULT)).await.unwrap(), RESULT);
    let mut other = grid.host().await;
    let replica = other.lease().await;
    assert_eq!(other.report(vec![success(replica, b"x")]).await, []);
}

#[tokio::test]
async fn backup_and_restore_never_overwrite_unrelated_data() {
    let (grid, _ada, _job) = grid_with_results().await;
    let temp = tempfile::tempdir().unwrap();
    let [backup_dir, notes, empty] = ["kept", "notes", "empty"].map(|name| temp.path().join(name));
    fs::create_dir_all(&notes).unwrap();
    fs::write(notes.join("notes.txt"), "mine").unwrap();
    assert!(matches!(backup(grid.dir(), &notes), Err(TargetNotEmpty(_))));
    assert!(matches!(backup(&notes, &backup_dir), Err(InvalidSource { .. })));
    backup(grid.dir(), &backup_dir).unwrap();
    assert!(matches!(restore(&backup_dir, grid.dir()), Err(TargetNotEmpty(_))));

    let other = Grid::start().await;
    assert!(matches!(backup(other.dir(), &backup_dir), Err(BackupOfOtherGrid(_))));

    // The error names a corrupt blob, and everything else is still backed up.
    let name = Digest::of(RESULT).to_string();
    let file = grid.dir().join("blobs").join(&name[..2]).join(&name[2..]);
    fs::write(&file, [8; 100_000]).unwrap();
    let refused = backup(grid.dir(), &empty).unwrap_err().to_string();
    assert!(refused.contains(&format!("blobs/{}/{}", &name[..2], &name[2..])), "{refused}");
    restore(&empty, &temp.path().join("new")).unwrap();

    // The next backup completes it.
    fs::write(&file, RESULT).unwrap();
    assert_eq!(backup(grid.dir(), &empty).unwrap().fresh_bytes, RESULT.len() as u64);
}

#[tokio::test]
async fn paused_grid_accepts_results_but_grants_no_leases() {
    let grid = Grid::start().await;
    let mut operator = grid.operator().await;
    let mut ada = grid.scientist().await;
    let job = ada.submit(&manifest("paused", 2)).await.job;
    let mut worker = grid.host().await;
    let replica = worker.lease().await;
    operator.admin.pause(v1::PauseRequest { paused: true }).await.unwrap();
    let open_leases = |status: v1::StatusReply| status.leases;
    let status = operator.admin.status(v1::StatusRequest {}).await.unwrap().into_inner();
    assert_eq!(open_leases(status), 1);
    assert!(ada.job(job).await.waits_for.contains("the operator has paused the grid"));
    assert_eq!(worker.report(vec![success(replica, b"x")]).await, []);
    let status = operator.admin.status(v1::StatusRequest {}).await.unwrap().into_inner();
    assert_eq!(open_leases(status), 0);
    worker.want(1).await;

    operator.admin.pause(v1::PauseRequest { paused: false }).await.unwrap();
    // The lease request from during the pause is now served.
    assert_eq!(worker.leases().await.leases.len(), 1);
}

/// The path of the result blob of [`grid_with_results`].
fn result_file(grid: &Grid) -> PathBuf {
    let name = Digest::of(RESULT).to_string();
    grid.dir().join("blobs").join(&name[..2]).join(&name[2..])
}

#[tokio::test]
async fn only_owner_can_delete_job_and_only_after_it_ends() {
    let (grid, mut ada, job) = grid_with_results().await;
    let mut eve = grid.scientist().await;
    let delete = v1::DeleteRequest { job };
    assert_eq!(ada.jobs.delete(delete).await.unwrap_err().code(), Code::FailedPrecondition);
    ada.jobs.cancel(v1::CancelRequest { job }).await.unwrap();
    ada.finished(job).await;
    assert_eq!(eve.jobs.delete(delete).await.unwrap_err().code(), Code::PermissionDenied);
    ada.jobs.delete(delete).await.unwrap();
    let error = ada.jobs.get(v1::GetJobRequest { job }).await.unwrap_err();
    assert_eq!(
        (error.code(), error.message()),
        (Code::NotFound, "job 1 and its results were deleted")
    );
    let listed = ada.jobs.list(v1::ListJobsRequest::default()).await.unwrap().into_inner();
    assert_eq!(listed.jobs, []);
}

/// After the retention period, the job is deleted, the deletion is logged and its blobs are swept.
#[tokio::test]
async fn expired_job_is_removed_from_disk() {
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
    let audit_log = owner.admin.acts(v1::ActsRequest::default()).await.unwrap().into_inner().acts;
    assert_eq!(audit_log[0].what, format!("deleted job {job}"));
}
