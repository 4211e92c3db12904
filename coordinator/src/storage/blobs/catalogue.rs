//! The table of a bucket's objects. It decides which blobs exist, and which objects are deleted.
//!
//! Each upload gets a new object name, and a row before its first byte is sent. Every change of a
//! row is one conditional statement, so uploads and collectors need no other lock.

use std::io;
use std::path::Path;
use std::sync::Mutex;

use manyhands_core::base::digest::Digest;
use manyhands_core::base::time::Timestamp;
use manyhands_core::store::StoreError;
use manyhands_store::postgres::Postgres;
use manyhands_store::sql::{Connection, Params, Queries as _, ToSql, params};

use super::error::{BlobError, Result};
use super::stats::BlobStats;
use crate::storage::database::Database;
use crate::storage::folder::CATALOGUE;
use crate::sync::lock;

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
const LOOKUP_DIGESTS: usize = 32;

/// The values of the column `state`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum State {
    /// 0: being written. `unused_since` is the upload's start time.
    Uploading,
    /// 1: verified. A digest has at most one such object.
    Live,
    /// 2: about to be deleted. It never becomes live again.
    Deleting,
}

/// A row of the `object` table.
#[derive(Clone, Debug)]
pub(crate) struct Object {
    pub(super) name: String,
    pub(crate) digest: Digest,
    pub(crate) bytes: u64,
    pub(super) state: State,
    /// When a sweep first found the object unreferenced. Any use clears this.
    pub(super) unused_since: Option<Timestamp>,
}

/// A database's claim to its blobs. The owner's record has the same token.
#[derive(Clone, Debug)]
pub(super) struct Claim {
    /// The lineage of the database that made the claim. A restored dump has the same row but a
    /// different lineage.
    pub(super) lineage: String,
    pub(super) token: String,
}

/// All calls block.
#[derive(Debug)]
pub(crate) struct Catalogue(Mutex<Connection>);

impl Catalogue {
    /// Opens a database's catalogue. With SQLite, that is the file `blobs.db`, created if missing.
    pub(crate) fn open(database: &Database) -> Result<Self> {
        Ok(Self(Mutex::new(match database {
            Database::Sqlite(path) => Self::connect(&path.with_file_name(CATALOGUE))?,
            Database::Postgres(url) => Box::new(Postgres::new(url)),
        })))
    }

    pub(crate) fn in_memory() -> Result<Self> {
        let connection = rusqlite::Connection::open_in_memory().and_then(with_schema);
        Ok(Self(Mutex::new(Box::new(connection.map_err(io::Error::other)?))))
    }

    /// Opens or creates the SQLite file of a catalogue.
    pub(crate) fn connect(path: &Path) -> Result<Connection> {
        let connection = rusqlite::Connection::open(manyhands_os::disk::long_path(path));

        let to_blob_error = |error| io::Error::other(format!("{}: {error}", path.display()));
        Ok(Box::new(connection.and_then(with_schema).map_err(to_blob_error)?))
    }

    pub(super) fn claim(&self) -> Result<Option<Claim>> {
        let claim = |(lineage, token)| Ok(Claim { lineage, token });
        lock(&self.0).one("select lineage, token from claim", (), claim).map_err(to_blob_error)
    }

    /// Stores a claim unless another coordinator did so first. Returns the stored claim.
    pub(super) fn first_claim(&self, claim: &Claim) -> Result<Claim> {
        let sql = "insert into claim values (1, ?1, ?2) on conflict do nothing";
        self.change(sql, [&claim.lineage, &claim.token])?;
        Ok(self.claim()?.unwrap_or_else(|| claim.clone()))
    }

    pub(super) fn set_claim(&self, claim: &Claim) -> Result<()> {
        let sql = "insert into claim values (1, ?1, ?2)
                   on conflict (singleton) do update set lineage = ?1, token = ?2";
        self.change(sql, [&claim.lineage, &claim.token]).map(drop)
    }

    /// The live objects of these blobs.
    pub(super) fn live(&self, digests: &[Digest]) -> Result<Vec<Object>> {
        if let [digest] = digests {
            return self.select("where state = 1 and digest = ?1", [digest.0]);
        }
        let names: Vec<String> = (1..=LOOKUP_DIGESTS).map(|number| format!("?{number}")).collect();
        let condition = format!("where state = 1 and digest in ({})", names.join(", "));
        let mut objects = Vec::new();
        for chunk in digests.chunks(LOOKUP_DIGESTS) {
            let padded =
                chunk.iter().cycle().take(LOOKUP_DIGESTS).map(|digest| -> &dyn ToSql { &digest.0 });
            objects.extend(self.select(&condition, &padded.collect::<Vec<_>>()[..])?);
        }
        Ok(objects)
    }

    pub(super) fn by_name(&self, name: &str) -> Result<Option<Object>> {
        Ok(self.select("where name = ?1", [name])?.pop())
    }

    /// Calls `visit` with each row whose name starts with `prefix`. It may change rows.
    pub(super) fn for_each(
        &self,
        prefix: &str,
        mut visit: impl FnMut(Object) -> Result<()>,
    ) -> Result<()> {
        let (mut next, end) = (Some(prefix.to_owned()), format!("{prefix}~"));
        while let Some(after) = next {
            let condition = "where name > ?1 and name < ?2 order by name limit 1000";
            let page = self.select(condition, [&after, &end])?;
            next = page.last().map(|object| object.name.clone());
            page.into_iter().try_for_each(&mut visit)?;
        }
        Ok(())
    }

    pub(super) fn stats(&self) -> Result<BlobStats> {
        let sql = "select count(*), cast(coalesce(sum(bytes), 0) as bigint) from object
                   where state = 1";
        let stats = lock(&self.0).one(sql, (), |(blobs, bytes): (i64, i64)| {
            Ok(BlobStats { blobs: blobs.cast_unsigned(), bytes: bytes.cast_unsigned() })
        });
        Ok(stats.map_err(to_blob_error)?.unwrap_or_default())
    }

    /// Records an upload that is about to start.
    pub(super) fn begin(
        &self,
        name: &str,
        digest: Digest,
        bytes: u64,
        now: Timestamp,
    ) -> Result<()> {
        let row = params![name, digest.0, bytes.cast_signed(), now.0.cast_signed()];
        self.change("insert into object values (?1, ?2, ?3, 0, ?4)", row).map(drop)
    }

    /// Adds objects as live in one transaction, skipping blobs that already have a live object.
    /// Returns the number added.
    pub(super) fn adopt(&self, objects: impl IntoIterator<Item = Object>) -> Result<u64> {
        let db = lock(&self.0);
        let sql = "insert into object values (?1, ?2, ?3, 1, null) on conflict do nothing";
        let insert =
            |row: Object| db.execute(sql, params![row.name, row.digest.0, row.bytes.cast_signed()]);
        db.atomically(|| objects.into_iter().map(insert).sum()).map_err(to_blob_error)
    }

    pub(super) fn has_blobs(&self) -> Result<bool> {
        Ok(!self.select("where state = 1 limit 1", ())?.is_empty())
    }

    pub(crate) fn clear(&self) -> Result<()> {
        self.change("delete from object", ()).map(drop)
    }

    /// Makes an upload live, unless its blob has a live object or a sweep marked it for deletion.
    pub(super) fn finish(&self, name: &str) -> Result<bool> {
        let sql = "update object set state = 1, unused_since = null
                   where name = ?1 and state = 0 and not exists (
                       select 1 from object other
                       where other.digest = object.digest and state = 1)";
        self.change(sql, [name])
    }

    /// Marks a live object as unused, or with `None` as used. Returns whether it is still live.
    pub(super) fn mark(&self, name: &str, since: Option<Timestamp>) -> Result<bool> {
        let sql = "update object set unused_since = ?2 where name = ?1 and state = 1";
        self.change(sql, params![name, since.map(|at| at.0.cast_signed())])
    }

    /// Marks an object for deletion if its state is unchanged and it has been unused since
    /// `cutoff`.
    pub(super) fn condemn(&self, object: &Object, cutoff: Timestamp) -> Result<bool> {
        let sql =
            "update object set state = 2 where name = ?1 and state = ?2 and unused_since <= ?3";
        self.change(sql, params![object.name, object.state as u8, cutoff.0.cast_signed()])
    }

    pub(super) fn remove(&self, name: &str) -> Result<()> {
        self.change("delete from object where name = ?1", [name]).map(drop)
    }

    fn select(&self, condition: &str, params: impl Params) -> Result<Vec<Object>> {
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
        lock(&self.0).list(&format!("{SELECT} {condition}"), params, object).map_err(to_blob_error)
    }

    fn change(&self, sql: &str, params: impl Params) -> Result<bool> {
        Ok(lock(&self.0).execute(sql, params).map_err(to_blob_error)? > 0)
    }
}

fn with_schema(db: rusqlite::Connection) -> rusqlite::Result<rusqlite::Connection> {
    db.execute_batch(SCHEMA).map(|()| db)
}

fn to_blob_error(error: StoreError) -> BlobError {
    BlobError::Io(io::Error::other(error))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn use_and_deletion_exclude_each_other_and_only_one_upload_wins() {
        let catalogue = Catalogue::in_memory().unwrap();
        let digest = Digest::of(b"x");
        ["a", "b", "c"]
            .iter()
            .for_each(|name| catalogue.begin(name, digest, 1, Timestamp(5)).unwrap());
        assert_eq!(["a", "b"].map(|name| catalogue.finish(name).unwrap()), [true, false]);

        // A use between the sweep's read and its decision prevents the deletion.
        catalogue.mark("a", Some(Timestamp(10))).unwrap();
        let seen = catalogue.live(&[digest, Digest::of(b"y")]).unwrap().remove(0);
        assert!(!catalogue.condemn(&seen, Timestamp(9)).unwrap());
        assert!(catalogue.mark("a", None).unwrap());
        assert!(!catalogue.condemn(&seen, Timestamp(99)).unwrap());

        // After the decision, the blob is missing and can be uploaded under another name.
        catalogue.mark("a", Some(Timestamp(10))).unwrap();
        assert!(catalogue.condemn(&seen, Timestamp(10)).unwrap());
        assert!(
            !catalogue.mark("a", None).unwrap() && catalogue.live(&[digest]).unwrap().is_empty()
        );
        assert!(
            catalogue.condemn(&catalogue.by_name("b").unwrap().unwrap(), Timestamp(5)).unwrap()
        );
        assert_eq!(["b", "c"].map(|name| catalogue.finish(name).unwrap()), [false, true]);
        assert_eq!(catalogue.stats().unwrap(), BlobStats { blobs: 1, bytes: 1 });
    }
}
