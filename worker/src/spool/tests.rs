//! Tests the spool with a real database on disk.

use manyhands_core::base::id::{JobId, ReplicaId, UnitId};
use manyhands_proto::v1;
use rusqlite::Connection;
use tempfile::TempDir;

use super::*;

/// Every component has its maximum value.
const REPLICA: ReplicaId =
    ReplicaId { unit: UnitId { job: JobId(u64::MAX), index: u32::MAX }, number: u16::MAX };

fn job(id: u64) -> v1::LeasedJob {
    v1::LeasedJob { job: id, manifest_bytes: 7, ..Default::default() }
}

fn lease(deadline_at_ms: u64) -> v1::Lease {
    v1::Lease { deadline_at_ms, ..Default::default() }
}

fn checkpoint(step: u64) -> v1::Checkpoint {
    v1::Checkpoint { step, ..Default::default() }
}

fn replica(unit: u32) -> ReplicaId {
    JobId(1).unit(unit).replica(0)
}

fn report(unit: u32) -> (ReplicaId, v1::Report) {
    let usage = v1::Usage { cpu_ms: u64::from(unit), ..Default::default() };
    (replica(unit), v1::Report { usage: Some(usage), ..Default::default() })
}

fn open(dir: &TempDir) -> (Spool, Restored) {
    Spool::open(&dir.path().join("spool.db")).unwrap()
}

/// Appends `changes`, closes the spool, and returns its contents after reopening.
async fn reopened(dir: &TempDir, changes: impl IntoIterator<Item = Change>) -> Restored {
    let (mut spool, _) = open(dir);
    for change in changes {
        spool.append(change).await.unwrap();
    }
    spool.close().unwrap();
    open(dir).1
}

#[tokio::test]
async fn appended_changes_survive_reopening() {
    let dir = tempfile::tempdir().unwrap();
    let enrolment = Enrolment { coordinator: "key".into(), host: u64::MAX };
    let (finished, done) = report(5);
    let changes = [
        Change::Enrolled(enrolment.clone()),
        Change::Job(job(1)),
        Change::Job(job(u64::MAX)),
        Change::Leased(REPLICA, lease(9)),
        Change::Checkpointed(REPLICA, checkpoint(3)),
        Change::Checkpointed(REPLICA, checkpoint(4)),
        Change::Leased(finished, lease(1)),
        Change::Finished(finished, done.clone()),
        Change::Leased(replica(6), lease(1)),
        Change::LeaseRemoved(replica(6)),
        Change::JobLeft(1), // removes the job
    ];
    let restored = reopened(&dir, changes).await;
    let stored = StoredLease { replica: REPLICA, lease: lease(9), checkpoint: Some(checkpoint(4)) };
    let expected = Restored {
        enrolment: Some(enrolment),
        jobs: vec![job(u64::MAX)],
        leases: vec![stored],
        reports: vec![(finished, done)],
        retained: Vec::new(),
    };
    assert_eq!(restored, expected);
}

#[tokio::test]
async fn reports_keep_their_order_until_settled() {
    let dir = tempfile::tempdir().unwrap();
    let finish = |unit| {
        let (replica, report) = report(unit);
        Change::Finished(replica, report)
    };
    let restored = reopened(&dir, [9, 2, 5].map(finish)).await;
    assert_eq!(restored.reports, [report(9), report(2), report(5)]);
    let restored = reopened(&dir, [Change::LeaseRemoved(replica(2))]).await;
    assert_eq!(restored.reports, [report(9), report(5)]);
}

#[tokio::test]
async fn renewed_lease_keeps_its_checkpoint() {
    let dir = tempfile::tempdir().unwrap();
    let changes = [
        Change::Leased(REPLICA, lease(1)),
        Change::Checkpointed(REPLICA, checkpoint(3)),
        Change::Leased(REPLICA, lease(2)),
    ];
    let leases = reopened(&dir, changes).await.leases;
    assert_eq!(
        leases,
        [StoredLease { replica: REPLICA, lease: lease(2), checkpoint: Some(checkpoint(3)) }]
    );
}

#[tokio::test]
async fn changes_reported_as_durable_are_committed() {
    let dir = tempfile::tempdir().unwrap();
    let (mut spool, _) = open(&dir);
    let mut durable = spool.durable();
    let mut last = 0;
    for unit in 0..3000 {
        last = spool.append(Change::Leased(replica(unit), lease(1))).await.unwrap();
    }
    durable.wait_for(|progress| progress.last_durable >= last).await.unwrap();
    // A second connection sees the rows while the spool is open, so they are committed.
    let reader = Connection::open(dir.path().join("spool.db")).unwrap();
    let rows: u32 = reader.query_row("select count(*) from lease", [], |row| row.get(0)).unwrap();
    assert_eq!(rows, 3000);
    spool.close().unwrap();
}

#[test]
fn newer_database_is_rejected_and_untouched() {
    let dir = tempfile::tempdir().unwrap();
    let path = dir.path().join("spool.db");
    let newer = Connection::open(&path).unwrap();
    newer.execute_batch("create table future (a); pragma user_version = 99;").unwrap();
    drop(newer);
    let before = std::fs::read(&path).unwrap();
    let error = Spool::open(&path).unwrap_err();
    let is_newer = matches!(error, SpoolError::Database(DatabaseError::Newer { found: 99, .. }));
    assert!(is_newer, "{error}");
    assert_eq!(std::fs::read(&path).unwrap(), before);
}

#[test]
fn corrupt_file_is_reported_as_damaged() {
    let dir = tempfile::tempdir().unwrap();
    let path = dir.path().join("spool.db");
    std::fs::write(&path, "not a database ".repeat(35)).unwrap();
    let error = Spool::open(&path).unwrap_err();
    assert!(matches!(error, SpoolError::Database(DatabaseError::Damaged(_))), "{error}");
}

#[tokio::test]
async fn full_disk_is_reported_as_disk_full() {
    let dir = tempfile::tempdir().unwrap();
    drop(open(&dir));
    // SQLite's own limit gives the same error as a disk without space.
    let path = dir.path().join("spool.db");
    let mut database = database::Database::open(&path).unwrap();
    database.limit_pages(8);
    let text = "x".repeat(100_000);
    let enrolment = Enrolment { coordinator: text, host: 1 };
    let error = database.commit(&[Change::Enrolled(enrolment)]).unwrap_err();
    assert!(matches!(error, DatabaseError::DiskFull(_)), "{error}");
}
