//! Tests of the committer on a full disk and on a failing disk.

use std::sync::Arc;

use manyhands_core::api::command::Enrol;
use manyhands_core::api::settings::Settings;
use manyhands_core::base::key::Key;
use manyhands_core::job::requirement::Capabilities;
use manyhands_core::store::Store as _;
use manyhands_store::SqliteStore;
use tokio::sync::oneshot;

use super::*;
use crate::engine::hub::Hub;

const UNLIMITED_PAGES: u32 = 1 << 30;

fn enrol(n: u32) -> Command {
    let mut key = [0; 32];
    key[..4].copy_from_slice(&n.to_le_bytes());
    let capabilities = Capabilities {
        supports_confidential: false,
        native: None,
        slots: 1,
        memory_bytes: 1,
        profiles: [1].into(),
        isa: "x".to_owned(),
        os: "y".to_owned(),
        applies_raised_limits: false,
        version: "z".to_owned(),
    };
    let nickname = "n".repeat(100);
    let (key, block, token, copied_from) = (Key(key), None, None, None);
    Command::Enrol(Enrol { key, nickname, block, capabilities, token, copied_from })
}

/// Executes a batch of enrolments and returns their outcomes.
fn execute_batch(
    committer: &mut BatchCommitter<SqliteStore>,
    ids: std::ops::Range<u32>,
) -> Vec<Result<Reply, EngineError>> {
    let (senders, receivers): (Vec<_>, Vec<_>) = ids.clone().map(|_| oneshot::channel()).unzip();
    committer.execute_batch(ids.map(enrol).zip(senders.into_iter().map(Some)).collect()).unwrap();
    receivers.into_iter().map(|receiver| receiver.blocking_recv().unwrap()).collect()
}

#[test]
fn full_disk_fails_the_batch_and_the_engine_recovers() {
    let dir = tempfile::tempdir().unwrap();
    let store = SqliteStore::open(&dir.path().join("c.db")).unwrap();
    let settings = Settings { open_enrolment: true, ..Settings::default() };
    let (_mailbox, inbox) = mpsc::channel(1);
    let (flusher, _durability) =
        Flusher::start(WriteStore::log(&store).unwrap(), Hub::new(1), Arc::default()).unwrap();
    let mut committer = BatchCommitter::new(Engine::new(settings, [7; 32]), store, inbox, flusher);
    assert!(execute_batch(&mut committer, 0..3).iter().all(Result::is_ok));

    // The batch's first enrolments would still fit, but not its last.
    committer.store.limit_pages(30);
    let outcomes = execute_batch(&mut committer, 3..1_000);
    let is_full = |outcome: &Result<_, _>| matches!(outcome, Err(EngineError::Full));
    assert!(outcomes.iter().all(is_full), "{:?}", outcomes[0]);
    assert_eq!(committer.store.last_ids().unwrap().host, 3, "the whole batch is rolled back");
    assert!(committer.needs_recovery);

    committer.store.limit_pages(UNLIMITED_PAGES);
    assert!(execute_batch(&mut committer, 3..1_000).iter().all(Result::is_ok));
    assert_eq!(committer.store.last_ids().unwrap().host, 1_000);
    assert!(!committer.needs_recovery, "lost effects are regenerated");
}

/// `/dev/null` stands in for a failing disk, since syncing it fails.
#[cfg(target_os = "linux")]
#[test]
fn failed_flush_acknowledges_nothing_and_stops_the_engine() {
    let dir = tempfile::tempdir().unwrap();
    let store = SqliteStore::open(&dir.path().join("c.db")).unwrap();
    let settings = Settings { open_enrolment: true, ..Settings::default() };
    let log = std::fs::File::options().write(true).open("/dev/null").unwrap();
    let (flusher, durability) = Flusher::start(Some(log), Hub::new(1), Arc::default()).unwrap();
    let (mailbox, inbox) = mpsc::channel(10);
    let committer = BatchCommitter::new(Engine::new(settings, [7; 32]), store, inbox, flusher);
    let receivers = (0..10).map(|n| {
        let (responder, receiver) = oneshot::channel();
        mailbox.blocking_send(Envelope { command: enrol(n), responder }).unwrap();
        receiver
    });
    let receivers: Vec<_> = receivers.collect();
    drop(mailbox);
    assert!(matches!(committer.run(), Err(TransactionError::Flush(_))));
    let mut outcomes = receivers.into_iter().map(oneshot::Receiver::blocking_recv);
    assert!(outcomes.all(|outcome| outcome.is_err()), "no caller gets a reply");
    let runtime = tokio::runtime::Builder::new_current_thread().build().unwrap();
    assert_eq!(runtime.block_on(durability.wait()), Err(EngineError::Closed));
}
