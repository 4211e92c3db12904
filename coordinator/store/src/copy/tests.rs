//! Tests that database copies are consistent during concurrent writes and after crashes.

use std::sync::atomic::{AtomicI64, Ordering};
use std::thread;

use super::*;

/// Each row fills about one page.
const ROWS: i64 = 500;

/// Creates a database that checkpoints every `log_pages` pages, or never if that is 0.
fn accounts(path: &Path, log_pages: u32) -> Connection {
    let connection = Connection::open(path).unwrap();
    let schema = format!(
        "pragma journal_mode = wal; pragma synchronous = off;
         pragma wal_autocheckpoint = {log_pages}; pragma journal_size_limit = 20000;
         create table account (id integer primary key, amount, padding);
         create table transfer (id integer primary key);
         with recursive n(id) as (select 0 union all select id + 1 from n limit {ROWS})
         insert into account select id, 0, zeroblob(3000) from n"
    );
    connection.execute_batch(&schema).unwrap();
    connection
}

/// Adds `number` to two accounts on distant pages, in one transaction.
fn transfer(connection: &Connection, number: i64) {
    let (one, other) = (number * 37 % ROWS, (number * 37 + ROWS / 2) % ROWS);
    let sql = format!(
        "begin; update account set amount = amount + {number} where id in ({one}, {other});
         insert into transfer values ({number}); commit"
    );
    connection.execute_batch(&sql).unwrap();
}

/// Counts the transfers in a copy, and asserts that none is partial.
fn transfers(copy: &Path) -> i64 {
    assert!(!wal_path(copy).unwrap().exists());
    let copy = Connection::open(copy).unwrap();
    let query = |sql| copy.query_row(sql, [], |row| row.get::<_, i64>(0)).unwrap();
    let count = query("select count(*) from transfer");
    assert_eq!(query("select sum(amount) from account"), count * (count + 1));
    count
}

#[test]
fn copy_is_consistent_despite_concurrent_checkpoints() {
    for log_pages in [1, 7, 100] {
        let dir = tempfile::tempdir().unwrap();
        let (from, to) = (&dir.path().join("from"), &dir.path().join("to"));
        let writer = accounts(from, log_pages);
        let committed = AtomicI64::new(0);
        let copy = || {
            let before = committed.load(Ordering::SeqCst);
            copy_database(from, to).unwrap();
            assert!(transfers(to) >= before);
        };
        thread::scope(|scope| {
            let copying = scope.spawn(|| (0..20).for_each(|_| copy()));
            for number in (1..200_000).take_while(|_| !copying.is_finished()) {
                transfer(&writer, number);
                committed.store(number, Ordering::SeqCst);
            }
        });
    }
}

#[test]
fn files_left_by_a_crash_are_copied_with_their_log() {
    let dir = tempfile::tempdir().unwrap();
    let [from, to] = ["from", "to"].map(|name| dir.path().join(name));
    let writer = accounts(&from, 0);
    (1..=3).for_each(|number| transfer(&writer, number));
    copy_closed_database(&from, &to).unwrap();
    assert_eq!(transfers(&to), 3);
}

#[cfg(unix)]
#[test]
fn log_is_copied_through_a_symlink() {
    let dir = tempfile::tempdir().unwrap();
    let [from, link, to] = ["from", "link", "to"].map(|name| dir.path().join(name));
    let writer = accounts(&from, 0);
    (1..=3).for_each(|number| transfer(&writer, number));
    std::os::unix::fs::symlink(&from, &link).unwrap();
    copy_database(&link, &to).unwrap();
    assert_eq!(transfers(&to), 3);
}

#[test]
fn stale_log_at_the_destination_is_ignored() {
    let dir = tempfile::tempdir().unwrap();
    let [from, other, to] = ["from", "other", "to"].map(|name| dir.path().join(name));
    drop(accounts(&from, 0));
    let writer = accounts(&other, 0);
    transfer(&writer, 1);
    fs::copy(wal_path(&other).unwrap(), dir.path().join("to-wal")).unwrap();
    copy_database(&from, &to).unwrap();
    assert_eq!(transfers(&to), 0);
}

#[test]
fn damaged_page_is_detected() {
    let dir = tempfile::tempdir().unwrap();
    let [from, to] = ["from", "to"].map(|name| dir.path().join(name));
    drop(accounts(&from, 0));
    let mut bytes = fs::read(&from).unwrap();
    bytes[100 << 12..101 << 12].fill(0xff);
    fs::write(&from, bytes).unwrap();
    assert!(matches!(
        copy_database(&from, &to),
        Err(CopyError::Unusable(OpenError::Damaged { .. }))
    ));
}
