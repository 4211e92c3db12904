//! Tests of durability, with a real database.

use manyhands_core::account::invite::{Invite, Role};
use manyhands_core::api::settings::Settings;
use manyhands_core::base::digest::Digest;
use manyhands_core::base::time::Timestamp;
use manyhands_core::store::Store as _;
use manyhands_store::SqliteStore;

use super::hub::Hub;
use super::*;

struct Fixture {
    dir: tempfile::TempDir,
    engine: EngineHandle,
    thread: EngineThread,
}

impl Fixture {
    fn open(dir: tempfile::TempDir) -> Self {
        let store = SqliteStore::open(&dir.path().join("c.db")).unwrap();
        let engine = Engine::new(Settings::default(), [7; 32]);
        let (engine, thread) =
            EngineHandle::open(engine, store, &Hub::new(10), Arc::default()).unwrap();
        Self { dir, engine, thread }
    }

    fn reader(&self) -> SqliteStore {
        SqliteStore::open_reader(&self.dir.path().join("c.db")).unwrap()
    }

    fn close(self) -> tempfile::TempDir {
        drop(self.engine);
        self.thread.join().unwrap();
        self.dir
    }
}

fn invite(n: u32) -> Command {
    let token = Digest::of(&n.to_le_bytes());
    let (role, expires_at) = (Role::Scientist, Timestamp(u64::MAX));
    Command::Invite(Invite { group: None, token, role, uses_left: 1, expires_at })
}

#[tokio::test]
async fn acknowledged_command_is_visible_at_once_and_after_restart() {
    let fixture = Fixture::open(tempfile::tempdir().unwrap());
    let mut pending = Vec::new();
    for n in 0..300 {
        pending.push(fixture.engine.send(invite(n)).await.unwrap());
    }
    for (n, reply) in (0_u32..).zip(pending) {
        assert_eq!(reply.wait().await.unwrap(), Reply::Invited);
        assert!(fixture.reader().invite(&Digest::of(&n.to_le_bytes())).unwrap().is_some());
    }
    let fixture = Fixture::open(fixture.close());
    let last = Digest::of(&299_u32.to_le_bytes());
    assert!(fixture.reader().invite(&last).unwrap().is_some());
}

#[tokio::test]
async fn acknowledged_command_survives_a_kill() {
    let fixture = Fixture::open(tempfile::tempdir().unwrap());
    assert_eq!(fixture.engine.call(invite(1)).await.unwrap(), Reply::Invited);
    // Copying the open files simulates a killed process.
    let copy = tempfile::tempdir().unwrap();
    for name in ["c.db", "c.db-wal"] {
        std::fs::copy(fixture.dir.path().join(name), copy.path().join(name)).unwrap();
    }
    let reopened = Fixture::open(copy);
    assert!(reopened.reader().invite(&Digest::of(&1_u32.to_le_bytes())).unwrap().is_some());
}
