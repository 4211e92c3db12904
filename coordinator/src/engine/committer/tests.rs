//! A disk that is full for a while, and one that fails.

use std::sync::Arc;

use manyhands_core::api::command::Enrol;
use manyhands_core::api::settings::Settings;
use manyhands_core::base::key::Key;
use manyhands_core::job::requirement::Capabilities;
use manyhands_core::store::Store as _;
use tokio::sync::oneshot;

use super::*;
use crate::hub::Hub;
use crate::store::sqlite::SqliteStore;

const PLENTY: u32 = 1 << 30;

fn enrol(n: u32) -> Command {
    let mut key = [0; 32];
    key[..4].copy_from_slice(&n.to_le_bytes());
    let capabilities = Capabilities {
        slots: 1,
        memory_bytes: 1,
        profiles: [1].into(),
        isa: "x".to_owned(),
        os: "y".to_owned(),
        applies_raised_limits: false,
        version: "z".to_owned(),
    };
    let nickname = "n".repeat(100);
    Command::Enrol(Enrol {
        key: Key(key),
        nickname,
        block: None,
        capabilities,
        token: None,
        copied_from: None,
    })
}

/// Settles a group of enrolments and returns what each was told.
fn settle(
    committer: &mut BatchCommitter<SqliteStore>,
    group: std::ops::Range<u32>,
) -> Vec<Result<Reply, EngineError>> {
    let (asks, answers): (Vec<_>, Vec<_>) = group
        .map(|n| {
            let (answer, told) = oneshot::channel();
            ((enrol(n), Some(answer)), told)
        })
        .unzip();
    committer.settle(asks).unwrap();
    answers.into_iter().map(|told| told.blocking_recv().unwrap()).collect()
}

#[test]
fn nothing_is_acknowledged_on_a_full_disk_and_service_continues_with_space() {
    let dir = tempfile::tempdir().unwrap();
    let store = SqliteStore::open(&dir.path().join("c.db")).unwrap();
    let settings = Settings { open_enrolment: true, ..Settings::default() };
    let (_mailbox, asks) = mpsc::channel(1);
    let (flusher, _on_disk) =
        Flusher::start(WriteStore::log(&store).unwrap(), Hub::new(1), Arc::default()).unwrap();
    let mut committer = BatchCommitter::new(Engine::new(settings, [7; 32]), store, asks, flusher);
    assert!(settle(&mut committer, 0..3).iter().all(Result::is_ok));

    // The first enrolments of the group would still fit; its last ones do not.
    committer.store.limit_pages(30);
    let told = settle(&mut committer, 3..1_000);
    assert!(told.iter().all(|told| matches!(told, Err(EngineError::Full))), "{:?}", told[0]);
    assert_eq!(committer.store.last_ids().unwrap().host, 3, "none of the group happened");
    assert!(committer.is_behind);

    committer.store.limit_pages(PLENTY);
    assert!(settle(&mut committer, 3..1_000).iter().all(Result::is_ok));
    assert_eq!(committer.store.last_ids().unwrap().host, 1_000);
    assert!(!committer.is_behind, "effects that were swallowed have been derived again");
}

/// No disk at all: it cannot be flushed.
#[cfg(target_os = "linux")]
#[test]
fn nothing_is_acknowledged_that_the_disk_did_not_take_and_the_engine_ends() {
    let dir = tempfile::tempdir().unwrap();
    let store = SqliteStore::open(&dir.path().join("c.db")).unwrap();
    let settings = Settings { open_enrolment: true, ..Settings::default() };
    let log = std::fs::File::options().write(true).open("/dev/null").unwrap();
    let (flusher, on_disk) = Flusher::start(Some(log), Hub::new(1), Arc::default()).unwrap();
    let (mailbox, asks) = mpsc::channel(10);
    let committer = BatchCommitter::new(Engine::new(settings, [7; 32]), store, asks, flusher);
    let told = (0..10).map(|n| {
        let (answer, told) = oneshot::channel();
        mailbox.blocking_send(Ask { command: enrol(n), answer }).unwrap();
        told
    });
    let told: Vec<_> = told.collect();
    drop(mailbox);
    assert!(matches!(committer.run(), Err(TransactionError::Flush(_))));
    assert!(told.into_iter().all(|told| told.blocking_recv().is_err()), "nobody was answered");
    let runtime = tokio::runtime::Builder::new_current_thread().build().unwrap();
    assert_eq!(runtime.block_on(on_disk.reached()), Err(EngineError::Closed));
}
