//! Tests opening, migrating and erasing SQLite databases, and runs the store conformance suite.

use std::fs;
use std::path::PathBuf;

use manyhands_core::account::Account;
use manyhands_core::base::id::{HostId, JobId, VolunteerId};
use manyhands_core::base::key::Key;
use manyhands_core::base::time::Timestamp;
use manyhands_core::credit::MicroCredits;
use manyhands_core::credit::ledger::Replay;
use manyhands_core::host::{Host, HostState, Reopening};
use manyhands_core::internal::TrustRecord;
use manyhands_core::job::order::Order;
use manyhands_core::job::{Counts, Job};
use manyhands_core::store::conformance::{Fixture, rows};
use manyhands_core::store::{Store, Write};
use prost::Message as _;
use rusqlite::Connection;

use super::*;

fn temp_path() -> (tempfile::TempDir, PathBuf) {
    let dir = tempfile::tempdir().unwrap();
    let path = dir.path().join("c.db");
    (dir, path)
}

#[test]
fn new_database_can_be_reopened() {
    let (_dir, path) = temp_path();
    SqliteStore::open(&path).unwrap().close().unwrap();
    let store = SqliteStore::open(&path).unwrap();
    assert_eq!(store.last_ids().unwrap().job, 0);
}

#[test]
fn close_empties_the_log_while_another_connection_is_open() {
    let (dir, path) = temp_path();
    let store = SqliteStore::open(&path).unwrap();
    let reader = Connection::open(&path).unwrap();
    reader.pragma_query_value(None, "user_version", |row| row.get::<_, u32>(0)).unwrap();
    let log_bytes = || fs::metadata(dir.path().join("c.db-wal")).unwrap().len();
    assert!(log_bytes() > 0);
    store.close().unwrap();
    assert_eq!(log_bytes(), 0);
}

#[test]
fn a_database_from_a_newer_version_is_left_untouched() {
    let (_dir, path) = temp_path();
    SqliteStore::open(&path).unwrap().close().unwrap();
    Connection::open(&path).unwrap().pragma_update(None, "user_version", 99).unwrap();
    let before = fs::read(&path).unwrap();
    let error = SqliteStore::open(&path).unwrap_err();
    assert!(matches!(error, OpenError::Newer { found: 99, .. }), "{error}");
    assert_eq!(fs::read(&path).unwrap(), before);
}

#[test]
fn overwritten_unit_is_never_read_from_the_cache() {
    let dir = tempfile::tempdir().unwrap();
    let mut store = SqliteStore::open(&dir.path().join("c.db")).unwrap();
    for unit in rows::units(JobId(1)) {
        store.apply(vec![Write::PutUnit(rows::unit(unit.id))]).unwrap();
        store.apply(vec![Write::PutUnit(unit.clone())]).unwrap();
        assert_eq!(store.unit(unit.id).unwrap(), Some(unit));
    }
}

#[test]
fn rollback_clears_the_cache() {
    let dir = tempfile::tempdir().unwrap();
    let mut store = SqliteStore::open(&dir.path().join("c.db")).unwrap();
    let unit = rows::unit(JobId(1).unit(3));
    let host = rows::host(7, &[30]);
    let writes = vec![Write::PutUnit(unit.clone()), Write::PutHost(Box::new(host.clone()))];
    store.apply(writes).unwrap();
    let changed = Host { nickname: "other".to_owned(), ..host.clone() };
    store.begin().unwrap();
    let writes = vec![Write::PutUnit(rows::ready(unit.id, 9)), Write::PutHost(Box::new(changed))];
    store.apply(writes).unwrap();
    store.rollback().unwrap();
    // The first read would hit the cache, and the second the database.
    for _ in 0..2 {
        assert_eq!(store.unit(unit.id).unwrap().as_ref(), Some(&unit));
        assert_eq!(store.host(host.id).unwrap().as_ref(), Some(&host));
    }
}

/// Existing ledger rows must fill the table of votes (`vouched`) and form a valid hash chain.
#[test]
fn format_1_is_migrated() {
    let (_dir, path, old) = old_database(1);
    let rows = "with recursive n (n) as (values (0) union all select n + 1 from n where n < 2499)
                insert into ledger (unit, number, host, volunteer, claim, \"grant\", granted_at)
                select (1 << 32) + 3 + n, 0, 7, 1, 9, 8, 1000 + n from n";
    old.execute_batch(rows).unwrap();
    old.close().unwrap();
    let store = SqliteStore::open(&path).unwrap();
    let store: &dyn Store = &store;
    let voted_on = store.units_voted_on(HostId(7), JobId(0).unit(0), 2).unwrap();
    assert_eq!(voted_on, [JobId(1).unit(3), JobId(1).unit(4)]);

    let mut replay = Replay::default();
    let rows = store.ledger(0, 9_999).unwrap();
    rows.iter().for_each(|row| replay.follow(row).unwrap());
    assert_eq!((rows.len(), store.ledger_head().unwrap()), (2_500, replay.head()));
    assert_eq!(replay.hosts()[&HostId(7)].1.balance(), MicroCredits(2_500 * 8));
    assert_eq!(rows[1].entry.at, Timestamp(1001));
}

#[test]
fn ledger_with_a_missing_row_is_not_migrated() {
    let (_dir, path, old) = old_database(1);
    let rows = "insert into ledger
                (seq, unit, number, host, volunteer, claim, \"grant\", granted_at)
                values (1, 3, 0, 7, 1, 9, 8, 1000), (3, 4, 0, 7, 1, 9, 8, 1001)";
    old.execute_batch(rows).unwrap();
    old.close().unwrap();
    let error = SqliteStore::open(&path).unwrap_err().to_string();
    assert!(error.contains("row 2 is missing"), "{error}");
}

/// Replicas keep their vote, suspensions become permanent and start a new epoch, and active hosts
/// keep the strikes in their trust record.
#[test]
fn format_2_is_migrated() {
    let (_dir, path, old) = old_database(2);
    let capabilities = [&[0x1a_u8, 0][..]];
    let counters = [&[0x2a_u8, 4, 5, 2, 0, 0][..]];
    // Field 4: suspended_at = 70; field 10: reopen_from = unit 3 of job 1, as in the key below.
    let suspended = [&[0x20_u8, 70][..], &[0x50, 0x83, 0x80, 0x80, 0x80, 0x10]];
    let active = [&capabilities[..], &counters].concat().concat();
    let suspended = [active.clone(), suspended.concat()].concat();
    let host = "insert into host (id, key, next_deadline_at, body) values (?1, ?2, ?3, ?4)";
    old.execute(host, rusqlite::params![1, [1_u8; 32], None::<i64>, active]).unwrap();
    old.execute(host, rusqlite::params![2, [2_u8; 32], 70, suspended]).unwrap();
    // One leased replica of host 1.
    let unit = "insert into unit (id, state, ready_at, body) values ((1 << 32) + 3, 0, null, ?1)";
    old.execute(unit, [[0x12_u8, 2, 0x08, 1]]).unwrap();
    // Leased, valid, invalid, reopened: 9, 8, 1, 0.
    let job = [&[0x3a_u8, 0][..], &[0x42, 6, 0, 1, 0, 0, 0, 0], &[0x4a, 4, 9, 8, 1, 0]];
    let job = [[0x0a, 64].to_vec(), vec![7; 64], job.concat()].concat();
    let row = "insert into job (id, manifest, submitter, state, body) values (1, ?1, ?2, 0, ?3)";
    old.execute(row, rusqlite::params![[3_u8; 32], [4_u8; 32], job]).unwrap();
    old.close().unwrap();

    let store = SqliteStore::open(&path).unwrap();
    let from = JobId(1).unit(3);
    let replicas = store.unit(from).unwrap().unwrap().replicas;
    let votes: Vec<_> = replicas.iter().map(|it| (it.host, it.epoch(), it.has_vote())).collect();
    assert_eq!(votes, [(HostId(1), 0, true)]);
    let [active, suspended] = store.hosts(None, 9).unwrap().try_into().unwrap();
    assert_eq!(active.state, HostState::Active);
    assert_eq!(active.trust(), TrustRecord { strikes: 2, ..TrustRecord::default() });
    let suspended_at = Timestamp(70);
    assert_eq!(suspended.state, HostState::Suspended { suspended_at, until: None, unit: None });
    assert_eq!(suspended.reopening, Some(Box::new(Reopening { since: suspended_at, from })));
    assert_eq!(suspended.epoch(), 1, "its earlier results no longer count");
    assert_eq!(store.hosts_due(suspended_at, 9).unwrap(), [suspended]);
    let job = store.job(JobId(1)).unwrap().unwrap();
    assert_eq!(
        (job.policy.confidence, job.order, job.hosts_with_results()),
        (None, Order(None), 0)
    );
    assert_eq!((job.tally.leased, job.tally.compared, job.tally.valid), (9, 0, 8));
    let store: &dyn Store = &store;
    assert_eq!(store.trusted_party_count(1, Timestamp(0), 9).unwrap(), 0);
}

/// The migrations up to format 9.
const STEPS: [&str; 9] = [
    include_str!("../migrations/0001_start.sql"),
    include_str!("../migrations/0002_vouched.sql"),
    include_str!("../migrations/0003_trust.sql"),
    include_str!("../migrations/0004_ledger.sql"),
    include_str!("../migrations/0005_evidence.sql"),
    include_str!("../migrations/0006_disputes.sql"),
    include_str!("../migrations/0007_blocks.sql"),
    include_str!("../migrations/0008_samples.sql"),
    include_str!("../migrations/0009_forgotten.sql"),
];

/// A database as the release with this schema version created it.
fn old_database(version: u8) -> (tempfile::TempDir, PathBuf, Connection) {
    let (dir, path) = temp_path();
    let old = Connection::open(&path).unwrap();
    STEPS[..version.into()].iter().for_each(|step| old.execute_batch(step).unwrap());
    old.pragma_update(None, "application_id", 0x4d48_4e44).unwrap();
    old.pragma_update(None, "user_version", version).unwrap();
    (dir, path, old)
}

/// The `volunteer` column of hosts and invites is filled from their bodies.
#[test]
fn format_8_is_migrated() {
    let (_dir, path, old) = old_database(8);
    for id in [1, 2] {
        let host = rows::host(id, &[]);
        let body = body::HostBody::from(&host).encode_to_vec();
        let row = "insert into host (id, key, body) values (?1, ?2, ?3)";
        old.execute(row, rusqlite::params![id.cast_signed(), host.key.0, body]).unwrap();
    }
    for invite in rows::invites() {
        let body = body::InviteBody::from(&invite).encode_to_vec();
        let row = "insert into invite (token, body) values (?1, ?2)";
        old.execute(row, rusqlite::params![invite.token.0, body]).unwrap();
    }
    old.close().unwrap();

    let mut store = SqliteStore::open(&path).unwrap();
    assert_eq!(store.hosts_of(VolunteerId(102), 9).unwrap(), [HostId(2)]);
    let [ada, others @ ..] = &rows::invites()[..] else { panic!("no invites") };
    store.apply(vec![Write::DropInvites { volunteer: "Ada".to_owned() }]).unwrap();
    assert_eq!(store.invite(&ada.token).unwrap(), None);
    assert!(others.iter().all(|other| store.invite(&other.token).unwrap().is_some()));
}

/// Scientists get the default quota, and their jobs a stored size of zero.
#[test]
fn format_9_is_migrated() {
    let (_dir, path, old) = old_database(9);
    // Name and time of admission.
    let ada = [&[0x0a_u8, 3][..], b"Ada", &[0x10, 70]].concat();
    let row = "insert into account (key, body) values (?1, ?2)";
    old.execute(row, rusqlite::params![[7_u8; 32], ada]).unwrap();
    let counts = Counts { waiting: rows::job(1).units_total, ..Counts::default() };
    let job = Job { submitter: Key([7; 32]), stored_bytes: 0, counts, ..rows::job(1) };
    let body = body::JobBody::from(&job).encode_to_vec();
    let row = "insert into job (id, manifest, submitter, state, body) values (1, ?1, ?2, 0, ?3)";
    old.execute(row, rusqlite::params![job.manifest.0, job.submitter.0, body]).unwrap();
    old.close().unwrap();

    let mut store = SqliteStore::open(&path).unwrap();
    let key = Key([7; 32]);
    let name = "Ada".to_owned();
    let ada = Account::new(key, name, Timestamp(70));
    assert_eq!(store.accounts(None, 9).unwrap(), [ada]);
    assert_eq!(
        (store.job(job.id).unwrap(), store.stored_bytes(&key).unwrap()),
        (Some(job.clone()), 0)
    );
    store.apply(vec![Write::PutJob(Box::new(Job { stored_bytes: 5, ..job }))]).unwrap();
    assert_eq!(store.stored_bytes(&key).unwrap(), 5);
}

/// Neither the database nor its log retains the data, even with a reader open.
#[test]
fn erased_names_leave_no_trace_on_disk() {
    let (dir, path) = temp_path();
    let mut store = SqliteStore::open(&path).unwrap();
    let reader = SqliteStore::open_reader(&path).unwrap();
    let named = |id| Host { nickname: format!("grace-{id}"), ..rows::host(id, &[7; 30]) };
    let hosts = (1..99).map(|id| Write::PutHost(Box::new(named(id))));
    store.apply(hosts.collect()).unwrap();
    store.apply(vec![Write::PutVolunteer(rows::volunteer(1, Some("Hopper")))]).unwrap();
    let files = || {
        let files = fs::read_dir(dir.path()).unwrap().map(|file| file.unwrap().path());
        files.flat_map(|file| fs::read(file).unwrap()).collect::<Vec<u8>>()
    };
    let has = |text: &str| files().windows(text.len()).any(|it| it == text.as_bytes());
    assert!(has("grace-50") && has("Hopper"));
    store.apply(vec![Write::PutHost(Box::new(rows::forgotten(50, 150)))]).unwrap();
    store.apply(vec![Write::PutVolunteer(rows::volunteer(1, None))]).unwrap();
    assert_eq!(reader.host(HostId(50)).unwrap(), Some(rows::forgotten(50, 150)));
    assert!(has("grace-50") && has("Hopper"), "the log still has the names");
    store.truncate_log().unwrap();
    assert!(!has("grace-50") && !has("Hopper"));
    assert!(has("grace-51"));
}

#[test]
fn foreign_database_is_left_untouched() {
    let (_dir, path) = temp_path();
    Connection::open(&path).unwrap().execute_batch("create table t (x)").unwrap();
    let before = fs::read(&path).unwrap();
    assert!(matches!(SqliteStore::open(&path), Err(OpenError::Foreign(_))));
    assert_eq!(fs::read(&path).unwrap(), before);
}

/// Covers a corrupt header, a corrupt middle page and truncation.
#[test]
fn damaged_database_is_reported_and_left_untouched() {
    let (_dir, path) = temp_path();
    let mut store = SqliteStore::open(&path).unwrap();
    let writes = (1..999).map(|id| Write::PutHost(Box::new(rows::host(id, &[7; 30])))).collect();
    store.apply(writes).unwrap();
    store.close().unwrap();
    let intact = fs::read(&path).unwrap();
    let noise = b"this is not a database page!!".repeat(400);
    let overwrite_at =
        |from: usize| [&intact[..from], &noise, &intact[from + noise.len()..]].concat();
    for damaged in
        [overwrite_at(0), overwrite_at(intact.len() / 2), intact[..intact.len() / 2].to_vec()]
    {
        fs::write(&path, &damaged).unwrap();
        let error = SqliteStore::open(&path).unwrap_err();
        assert!(matches!(error, OpenError::Damaged { .. }), "{error}");
        assert!(error.to_string().contains("c.db is damaged ("), "{error}");
        assert!(fs::read(&path).unwrap() == damaged);
    }
}

/// Formats before 11 left deleted names in free pages.
#[test]
fn free_pages_of_an_old_database_are_cleaned() {
    let (_dir, path, old) = old_database(9);
    old.pragma_update(None, "secure_delete", "fast").unwrap();
    let row = "insert into account (key, body) values (?1, ?2)";
    let body = b"Grace Hopper ".repeat(2_000);
    old.execute(row, rusqlite::params![[7_u8; 32], body]).unwrap();
    old.execute("delete from account", []).unwrap();
    old.close().unwrap();
    let has_name = || fs::read(&path).unwrap().windows(12).any(|it| it == b"Grace Hopper");
    assert!(has_name(), "the name remains before the migration");
    SqliteStore::open(&path).unwrap().close().unwrap();
    assert!(!has_name());
}

#[test]
fn locked_database_is_refused() {
    let (_dir, path) = temp_path();
    let other = Connection::open(&path).unwrap();
    other.execute_batch("begin exclusive; create table t (x)").unwrap();
    let error = SqliteStore::open(&path).unwrap_err();
    assert!(matches!(error, OpenError::Locked(_)), "{error}");
}

/// A database in a temporary folder.
struct Database {
    dir: tempfile::TempDir,
    store: Option<SqliteStore>,
}

impl Database {
    fn new() -> Self {
        let mut new = Self { dir: tempfile::tempdir().unwrap(), store: None };
        new.reopen();
        new
    }

    fn open(&mut self) -> &mut SqliteStore {
        self.store.as_mut().unwrap()
    }
}

impl Fixture for Database {
    fn store(&mut self) -> &mut dyn Store {
        self.open()
    }

    fn reopen(&mut self) {
        // Drop the store without closing it, to simulate a crash.
        self.store = None;
        self.store = Some(SqliteStore::open(&self.dir.path().join("c.db")).unwrap());
    }

    fn roll_back(&mut self, work: &mut dyn FnMut(&mut dyn Store)) {
        let store = self.open();
        store.begin().unwrap();
        work(store);
        store.rollback().unwrap();
    }
}

mod conformance {
    use super::Database;

    manyhands_core::store_conformance!(Database::new());
}
