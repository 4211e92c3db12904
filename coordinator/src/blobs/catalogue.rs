//! The table of a bucket's objects. It decides which blobs exist, and which objects are deleted.
//!
//! Each upload gets a new object name, and a row before its first byte is sent. Every change of a
//! row is one conditional statement, so uploads and collectors need no other lock.

use std::io;
use std::path::Path;
use std::sync::{Mutex, MutexGuard, PoisonError};

use manyhands_core::base::digest::Digest;
use manyhands_core::base::time::Timestamp;
use manyhands_core::store::StoreError;
use manyhands_store::postgres::Postgres;
use manyhands_store::sql::{Connection, Params, Queries as _, ToSql, params};

use super::{BlobError, BlobStats};
use crate::database::Database;
use crate::folder::CATALOGUE;

const SCHEMA: &str = "
    pragma journal_mode = wal; pragma synchronous = full; pragma fullfsync = on;
    create table if not exists object (
        name         text primary key,
        digest       blob    not null,
        bytes        integer not null,
        state        integer not null,
        unused_since integer
    ) strict;
    create unique index if not exists object_live on object (digest) where state = 1;
    create table if not exists claim (
        singleton integer primary key,
        lineage   text not null,
        token     text not null
    ) strict";

const SELECT: &str = "select name, digest, bytes, state, unused_since from object";

/// Digests in one lookup.
const LOOKUP: usize = 32;

/// The values of the column `state`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum State {
    /// 0: being written. `unused_since` is when that began.
    Uploading,
    /// 1: verified. A digest has at most one such object.
    Live,
    /// 2: about to be deleted. It never becomes live again.
    Deleting,
}

/// A row.
#[derive(Clone, Debug)]
pub(crate) struct Object {
    pub(super) name: String,
    pub(crate) digest: Digest,
    pub(crate) bytes: u64,
    pub(super) state: State,
    /// When a sweep first found nothing that refers to it. Any use clears this.
    pub(super) unused_since: Option<Timestamp>,
}

/// A database's claim to its blobs. The owner's record has the same token.
#[derive(Clone, Debug)]
pub(super) struct Claim {
    /// That of the database which made the claim. A restored dump has the row, and another lineage.
    pub(super) lineage: String,
    pub(super) token: String,
}

/// See the module. All calls block.
#[derive(Debug)]
pub(crate) struct Catalogue(Mutex<Connection>);

impl Catalogue {
    /// The catalogue of a database. Beside an SQLite file it is `blobs.db`, which may be created.
    pub(crate) fn open(database: &Database) -> Result<Self, BlobError> {
        Ok(Self(Mutex::new(match database {
            Database::Sqlite(path) => Self::connect(&path.with_file_name(CATALOGUE))?,
            Database::Postgres(url) => Box::new(Postgres::new(url)),
        })))
    }

    /// An empty one that is not stored.
    pub(crate) fn in_memory() -> Result<Self, BlobError> {
        let connection = rusqlite::Connection::open_in_memory();
        let connection = connection.and_then(|it| it.execute_batch(SCHEMA).map(|()| it));
        Ok(Self(Mutex::new(Box::new(connection.map_err(io::Error::other)?))))
    }

    /// Opens or creates the SQLite file of a catalogue.
    pub(crate) fn connect(path: &Path) -> Result<Connection, BlobError> {
        let connection = rusqlite::Connection::open(manyhands_os::disk::long_path(path));
        let connection = connection.and_then(|it| it.execute_batch(SCHEMA).map(|()| it));
        let failed = |error| io::Error::other(format!("{}: {error}", path.display()));
        Ok(Box::new(connection.map_err(failed)?))
    }

    pub(super) fn claim(&self) -> Result<Option<Claim>, BlobError> {
        let claim = |(lineage, token)| Ok(Claim { lineage, token });
        self.db().one("select lineage, token from claim", (), claim).map_err(failed)
    }

    /// Stores a claim unless another coordinator was quicker, and returns the stored one.
    pub(super) fn first_claim(&self, claim: &Claim) -> Result<Claim, BlobError> {
        let sql = "insert into claim values (1, ?1, ?2) on conflict do nothing";
        self.change(sql, [&claim.lineage, &claim.token])?;
        Ok(self.claim()?.unwrap_or_else(|| claim.clone()))
    }

    pub(super) fn set_claim(&self, claim: &Claim) -> Result<(), BlobError> {
        let sql = "insert into claim values (1, ?1, ?2)
                   on conflict (singleton) do update set lineage = ?1, token = ?2";
        self.change(sql, [&claim.lineage, &claim.token]).map(drop)
    }

    /// The live objects of these blobs.
    pub(super) fn live(&self, digests: &[Digest]) -> Result<Vec<Object>, BlobError> {
        if let [digest] = digests {
            return self.select("where state = 1 and digest = ?1", [digest.0]);
        }
        let names: Vec<String> = (1..=LOOKUP).map(|number| format!("?{number}")).collect();
        let condition = format!("where state = 1 and digest in ({})", names.join(", "));
        let mut found = Vec::new();
        for some in digests.chunks(LOOKUP) {
            let padded = some.iter().cycle().take(LOOKUP).map(|it| -> &dyn ToSql { &it.0 });
            found.extend(self.select(&condition, &padded.collect::<Vec<_>>()[..])?);
        }
        Ok(found)
    }

    pub(super) fn by_name(&self, name: &str) -> Result<Option<Object>, BlobError> {
        Ok(self.select("where name = ?1", [name])?.pop())
    }

    /// Calls `visit` with each row whose name starts with `prefix`. It may change rows.
    pub(super) fn for_each(
        &self,
        prefix: &str,
        mut visit: impl FnMut(Object) -> Result<(), BlobError>,
    ) -> Result<(), BlobError> {
        let (mut next, end) = (Some(prefix.to_owned()), format!("{prefix}~"));
        while let Some(after) = next {
            let condition = "where name > ?1 and name < ?2 order by name limit 1000";
            let page = self.select(condition, [&after, &end])?;
            next = page.last().map(|object| object.name.clone());
            page.into_iter().try_for_each(&mut visit)?;
        }
        Ok(())
    }

    pub(super) fn stats(&self) -> Result<BlobStats, BlobError> {
        let sql = "select count(*), cast(coalesce(sum(bytes), 0) as bigint) from object
                   where state = 1";
        let stats = self.db().one(sql, (), |(blobs, bytes): (i64, i64)| {
            Ok(BlobStats { blobs: blobs.cast_unsigned(), bytes: bytes.cast_unsigned() })
        });
        Ok(stats.map_err(failed)?.unwrap_or_default())
    }

    /// Records an upload that is about to start.
    pub(super) fn begin(
        &self,
        name: &str,
        digest: Digest,
        bytes: u64,
        now: Timestamp,
    ) -> Result<(), BlobError> {
        let row = params![name, digest.0, bytes.cast_signed(), now.0.cast_signed()];
        self.change("insert into object values (?1, ?2, ?3, 0, ?4)", row).map(drop)
    }

    /// Adds objects as live, in one transaction, unless their blob has one. Returns how many.
    pub(super) fn adopt(
        &self,
        objects: impl IntoIterator<Item = Object>,
    ) -> Result<u64, BlobError> {
        let (db, sql) =
            (self.db(), "insert into object values (?1, ?2, ?3, 1, null) on conflict do nothing");
        let insert =
            |it: Object| db.execute(sql, params![it.name, it.digest.0, it.bytes.cast_signed()]);
        db.atomically(|| objects.into_iter().map(insert).sum()).map_err(failed)
    }

    /// Whether it has a live object.
    pub(super) fn has_blobs(&self) -> Result<bool, BlobError> {
        Ok(!self.select("where state = 1 limit 1", ())?.is_empty())
    }

    /// Forgets all objects.
    pub(crate) fn clear(&self) -> Result<(), BlobError> {
        self.change("delete from object", ()).map(drop)
    }

    /// Makes an upload live, unless its blob has a live object or a sweep has given up on it.
    pub(super) fn finish(&self, name: &str) -> Result<bool, BlobError> {
        let sql = "update object set state = 1, unused_since = null
                   where name = ?1 and state = 0 and not exists (
                       select 1 from object other where other.digest = object.digest and state = 1)";
        self.change(sql, [name])
    }

    /// Marks a live object as unused, or with `None` as used. Says whether it is still live.
    pub(super) fn mark(&self, name: &str, since: Option<Timestamp>) -> Result<bool, BlobError> {
        let sql = "update object set unused_since = ?2 where name = ?1 and state = 1";
        self.change(sql, params![name, since.map(|at| at.0.cast_signed())])
    }

    /// Dooms an object if it is still in this state, and has been unused since `cutoff`.
    pub(super) fn condemn(&self, object: &Object, cutoff: Timestamp) -> Result<bool, BlobError> {
        let sql =
            "update object set state = 2 where name = ?1 and state = ?2 and unused_since <= ?3";
        self.change(sql, params![object.name, object.state as u8, cutoff.0.cast_signed()])
    }

    pub(super) fn remove(&self, name: &str) -> Result<(), BlobError> {
        self.change("delete from object where name = ?1", [name]).map(drop)
    }

    fn select(&self, condition: &str, params: impl Params) -> Result<Vec<Object>, BlobError> {
        type Columns = (String, [u8; 32], i64, u8, Option<i64>);
        let object = |(name, digest, bytes, state, since): Columns| {
            let state = match state {
                0 => State::Uploading,
                1 => State::Live,
                _ => State::Deleting,
            };
            let unused_since = since.map(|at| Timestamp(at.cast_unsigned()));
            let (digest, bytes) = (Digest(digest), bytes.cast_unsigned());
            Ok(Object { name, digest, bytes, state, unused_since })
        };
        self.db().list(&format!("{SELECT} {condition}"), params, object).map_err(failed)
    }

    fn change(&self, sql: &str, params: impl Params) -> Result<bool, BlobError> {
        Ok(self.db().execute(sql, params).map_err(failed)? > 0)
    }

    fn db(&self) -> MutexGuard<'_, Connection> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

fn failed(error: StoreError) -> BlobError {
    BlobError::Io(io::Error::other(error))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_object_is_either_used_or_deleted_and_a_digest_has_one() {
        let all = Catalogue::in_memory().unwrap();
        let digest = Digest::of(b"x");
        ["a", "b", "c"].iter().for_each(|it| all.begin(it, digest, 1, Timestamp(5)).unwrap());
        assert_eq!(["a", "b"].map(|it| all.finish(it).unwrap()), [true, false]);

        // A use between the sweep's read and its decision wins.
        all.mark("a", Some(Timestamp(10))).unwrap();
        let seen = all.live(&[digest, Digest::of(b"y")]).unwrap().remove(0);
        assert!(!all.condemn(&seen, Timestamp(9)).unwrap());
        assert!(all.mark("a", None).unwrap());
        assert!(!all.condemn(&seen, Timestamp(99)).unwrap());

        // After the decision, the blob is missing and can be uploaded under another name.
        all.mark("a", Some(Timestamp(10))).unwrap();
        assert!(all.condemn(&seen, Timestamp(10)).unwrap());
        assert!(!all.mark("a", None).unwrap() && all.live(&[digest]).unwrap().is_empty());
        assert!(all.condemn(&all.by_name("b").unwrap().unwrap(), Timestamp(5)).unwrap());
        assert_eq!(["b", "c"].map(|it| all.finish(it).unwrap()), [false, true]);
        assert_eq!(all.stats().unwrap(), BlobStats { blobs: 1, bytes: 1 });
    }
}
