//! Tests the store on a real PostgreSQL server. `deploy/cluster/check.sh` runs this.
#![expect(clippy::unwrap_used, reason = "the helpers are test code too")]

use std::time::Duration;

use manyhands_core::base::id::{HostId, JobId};
use manyhands_core::job::Counts;
use manyhands_core::store::conformance::{Fixture, rows};
use manyhands_core::store::{Store, Write};
use manyhands_store::SqlStore;
use manyhands_store::postgres::{DatabaseUrl, Outage, Postgres, Writer, lease};
use manyhands_store::sql::Queries as _;
use manyhands_test_support::servers::{new_database, psql};

const HOUR: Duration = Duration::from_secs(3_600);

fn migrated() -> DatabaseUrl {
    let url = new_database().parse().unwrap();
    Postgres::new(&url).migrate().unwrap();
    url
}

fn put_host(writer: &mut Writer, id: u64) {
    writer.apply(vec![Write::PutHost(Box::new(rows::host(id, &[])))]).unwrap();
}

fn hosts(url: &DatabaseUrl) -> Vec<HostId> {
    SqlStore::new(Postgres::new(url)).hosts(None, 9).unwrap().iter().map(|it| it.id).collect()
}

/// The leader's store. With `IS_COLD`, each step of a case gets a new leader with an empty cache.
struct Leader<const IS_COLD: bool> {
    url: DatabaseUrl,
    epoch: u64,
    writer: Writer,
}

impl<const IS_COLD: bool> Leader<IS_COLD> {
    fn new() -> Self {
        let url = migrated();
        Self { writer: Writer::open(&url, 1).unwrap(), url, epoch: 1 }
    }
}

impl<const IS_COLD: bool> Fixture for Leader<IS_COLD> {
    fn store(&mut self) -> &mut dyn Store {
        if IS_COLD {
            self.writer.commit().unwrap().wait().unwrap();
            self.writer.rollback().unwrap();
        }
        &mut self.writer
    }

    fn reopen(&mut self) {
        self.writer.commit().unwrap().wait().unwrap();
        self.epoch += 1;
        self.writer = Writer::open(&self.url, self.epoch).unwrap();
    }

    fn roll_back(&mut self, work: &mut dyn FnMut(&mut dyn Store)) {
        self.writer.commit().unwrap();
        work(&mut self.writer);
        // Makes the writes reach the server.
        self.writer.jobs_settling(1).unwrap();
        self.writer.rollback().unwrap();
    }
}

/// The store without the leader's cache, as every coordinator's readers use it.
struct Plain(DatabaseUrl, SqlStore<Postgres>);

impl Plain {
    fn new() -> Self {
        let url = migrated();
        Self(url.clone(), SqlStore::new(Postgres::new(&url)))
    }
}

impl Fixture for Plain {
    fn store(&mut self) -> &mut dyn Store {
        &mut self.1
    }

    fn reopen(&mut self) {
        self.1 = SqlStore::new(Postgres::new(&self.0));
    }

    fn roll_back(&mut self, work: &mut dyn FnMut(&mut dyn Store)) {
        self.1.connection().execute("begin", ()).unwrap();
        work(&mut self.1);
        self.reopen();
    }
}

mod warm_leader {
    manyhands_core::store_conformance!(super::Leader::<false>::new());
}

mod cold_leader {
    manyhands_core::store_conformance!(super::Leader::<true>::new());
}

mod plain {
    manyhands_core::store_conformance!(super::Plain::new());
}

#[test]
fn one_candidate_gets_the_lease_until_it_is_released() {
    let db = Postgres::new(&migrated());
    assert_eq!(["a", "b"].map(|it| lease::acquire(&db, it, HOUR).unwrap()), [Some(1), None]);
    assert!(lease::renew(&db, 1, Duration::ZERO).unwrap());
    assert_eq!(lease::acquire(&db, "b", HOUR).unwrap(), Some(2));
    assert!(!lease::renew(&db, 1, HOUR).unwrap());
    let leader = lease::Leader { epoch: 2, address: "b".to_owned(), is_alive: true };
    assert_eq!(lease::leader(&db).unwrap(), leader);
}

#[test]
fn the_fence_stops_an_earlier_epoch_whose_connection_is_still_open() {
    let url = migrated();
    let mut old = Writer::open(&url, 1).unwrap();
    put_host(&mut old, 1);
    old.commit().unwrap().wait().unwrap();
    Postgres::new(&url).execute("update fence set epoch = 2", ()).unwrap();
    put_host(&mut old, 2);
    let refused = old.commit().unwrap().wait().unwrap_err().to_string();
    assert!(refused.contains("another coordinator is the leader"), "{refused}");
    assert_eq!(hosts(&url), [HostId(1)]);
    assert!(Writer::open(&url, 1).is_err());

    let mut idle = Writer::open(&url, 3).unwrap();
    Postgres::new(&url).execute("update fence set epoch = 4", ()).unwrap();
    assert!(idle.commit().unwrap().wait().is_err(), "replies without writes are fenced too");
}

#[test]
fn a_leader_that_is_frozen_within_a_transaction_does_not_block_the_next() {
    let url = migrated();
    let mut old = Writer::open(&url, 1).unwrap();
    put_host(&mut old, 1);
    old.jobs_settling(1).unwrap();
    let mut new = Writer::open(&url, 2).unwrap();
    put_host(&mut new, 2);
    new.commit().unwrap().wait().unwrap();
    assert!(old.commit().unwrap().wait().is_err());
    assert_eq!(hosts(&url), [HostId(2)]);
}

#[test]
fn no_transaction_commits_after_one_that_failed() {
    let url = migrated();
    let mut writer = Writer::open(&url, 1).unwrap();
    Postgres::new(&url).execute_batch("alter table unit add check (id < 0)").unwrap();
    put_host(&mut writer, 1);
    writer.apply(vec![Write::PutUnit(rows::unit(JobId(1).unit(0)))]).unwrap();
    let first = writer.commit().unwrap();
    put_host(&mut writer, 2);
    let second = writer.commit().unwrap();
    assert!(first.wait().is_err() && second.wait().is_err());
    assert_eq!(hosts(&url), []);
}

#[test]
fn migration_repairs_unit_counts() {
    let url = migrated();
    let mut store = SqlStore::new(Postgres::new(&url));
    let job = rows::job(1);
    let rows = vec![Write::PutUnit(rows::unit(job.id.unit(0))), Write::PutJob(Box::new(job))];
    store.apply(rows).unwrap();
    let keys = ["leader", "fence", "summed", "manyhands_format"]
        .map(|table| format!("alter table {table} drop constraint {table}_pkey;"));
    let undo = keys.concat()
        + "drop table claim, result, merged, computer, showcase, remote; drop index job_by_manifest;
           drop table deletion, deletion_backfill, blob_reader, recipient, uptime, subscription;
           drop index unit_failed;
           alter table volunteer drop first_code_by, drop first_code_until;
           alter table volunteer drop merged_into, drop link, drop link_expires_at, drop recovery;
           alter table job drop column unindexed, add unique (manifest);
           delete from manyhands_format where step > 1";
    store.connection().execute_batch(&undo).unwrap();
    store.connection().migrate().unwrap();
    let counts = store.job(JobId(1)).unwrap().unwrap().counts;
    assert_eq!(counts, Counts { waiting: 999_999, open: 1, ..Counts::default() });
}

#[test]
fn a_newer_format_and_an_unverified_server_are_refused() {
    let text = new_database();
    let migrate = |text: &str| Postgres::new(&text.parse().unwrap()).migrate();
    migrate(&text).unwrap();
    let (without_authority, _) = text.split_once("&sslrootcert").unwrap();
    for other in [without_authority, &text.replace("@localhost", "@127.0.0.1")] {
        let refused = migrate(other).unwrap_err().to_string();
        assert!(refused.contains("certificate"), "{refused}");
    }
    let any_name = text.replace("@localhost", "@127.0.0.1").replace("verify-full", "verify-ca");
    migrate(&any_name).unwrap();
    let (without_authority, _) = any_name.split_once("&sslrootcert").unwrap();
    assert!(migrate(without_authority).unwrap_err().to_string().contains("certificate"));
    let later_steps = "select generate_series(count(*) + 1, 99) from manyhands_format";
    psql(&text, &format!("insert into manyhands_format {later_steps}"));
    assert!(migrate(&text).unwrap_err().to_string().contains("format 99"));
}

/// Logical replication refuses updates to tables without a primary key.
#[test]
fn every_table_has_a_primary_key() {
    let sql = "select relname::text from pg_class c
               where relkind = 'r' and relnamespace = 'public'::regnamespace
               and not exists (select from pg_index where indrelid = c.oid and indisprimary)";
    let without: Vec<(String,)> = Postgres::new(&migrated()).list(sql, (), Ok).unwrap();
    assert_eq!(without, []);
}

#[test]
fn statements_that_time_out_leave_no_backends() {
    let url = migrated();
    let holder = Postgres::new(&url);
    let db = Postgres::new(&url).with_timeout(Duration::from_secs(1));
    holder.execute("begin", ()).unwrap();
    holder.execute("lock table leader", ()).unwrap();
    for _ in 0..4 {
        assert_eq!(Outage::of(&lease::leader(&db).unwrap_err()), Some(Outage::TIMEOUT));
    }
    let waiting =
        "select count(*) from pg_locks where not granted and relation = 'leader'::regclass";
    assert!(holder.number(waiting, ()).unwrap() <= Some(1));
}

#[test]
fn unresponsive_first_server_is_skipped() {
    let silent = std::net::TcpListener::bind("127.0.0.1:0").unwrap();
    let hosts = format!("@localhost:{},localhost", silent.local_addr().unwrap().port());
    let url: DatabaseUrl = new_database().replace("@localhost", &hosts).parse().unwrap();
    let first = url.addresses().remove(0);
    let db = Postgres::new(&url).with_timeout(Duration::from_secs(3));
    assert_eq!(db.number("select count(*)", ()).unwrap(), Some(1));
    assert_eq!(url.addresses()[1], first);
}
