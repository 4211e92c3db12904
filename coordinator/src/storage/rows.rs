//! Copies a grid's rows and secrets between SQLite files and PostgreSQL.

use std::fs::File;
use std::io;
use std::path::Path;

use manyhands_os::disk;
use manyhands_site::Community;
use manyhands_store::sql::{Connection, Queries as _, Sql};
use manyhands_store::transfer::Table;
use manyhands_store::{SqliteStore, transfer};

use super::blobs::Catalogue;
use super::database::for_maintenance;
use super::error::StorageError;
use super::folder::{CATALOGUE, COMMUNITY, DATABASE, Placement, SECRETS};
use super::location::{GridRow, Location};
use super::secrets::Secrets;

type Result<T> = std::result::Result<T, StorageError>;

impl Location {
    /// Exports the databases and the secrets to a folder, and returns the number of rows. With
    /// PostgreSQL this is one snapshot, so the grid may be running. It leaves no write-ahead logs.
    pub(crate) fn export(&self, to: &Path) -> Result<u64> {
        let store = SqliteStore::open(&to.join(DATABASE))?.into_connection();
        let mut rows = 0;
        if let Some(url) = self.database.url() {
            let db = for_maintenance(url);
            db.execute("begin isolation level repeatable read, read only", ())?;
            let tables = db.engine_tables()?;
            rows += store.atomically(|| copy_tables(&tables, &db, &store))?;
            store.atomically(|| db.migrate_copy(&store))?;
            rows += export_site(&db.site_tables()?, &db, to)?;
        } else {
            let engine = self.database.reader()?.into_connection();
            rows += store.atomically(|| copy_tables(&transfer::engine(), &engine, &store))?;
            rows += self
                .site_file()?
                .map_or(Ok(0), |site| export_site(&transfer::site(), &site, to))?;
        }
        close(store, &to.join(DATABASE))?;
        // A secret is stored before its job, so every job in the snapshot has its secret.
        self.secrets()?.copy_to(&Secrets::open(to.join(SECRETS))?)?;
        Ok(rows)
    }

    /// Copies this stopped grid from SQLite to the empty PostgreSQL database of `target`, in one
    /// transaction, and returns the number of rows. `before_commit` runs just before the commit.
    pub(crate) fn import(
        &self,
        target: &Self,
        before_commit: impl FnOnce() -> Result<()>,
    ) -> Result<u64> {
        let Some(url) = target.database.url() else { return Ok(0) };
        self.secrets()?.copy_to(&target.secrets()?)?;
        let db = for_maintenance(url);
        let rows = db.atomically(|| {
            if !GridRow::insert(&db, self.identity()?.public_key(), target.bucket.as_ref())? {
                return Err(StorageError::Occupied(url.to_string()));
            }
            let engine = self.database.reader()?.into_connection();
            let mut rows = copy_tables(&transfer::engine(), &engine, &db)?;
            if let Some(site) = self.site_file()? {
                rows += copy_tables(&transfer::site(), &site, &db)?;
            }
            if self.bucket.is_some() {
                let catalogue = Catalogue::connect(&self.data.join(CATALOGUE))?;
                rows += copy_tables(&[transfer::OBJECTS], &catalogue, &db)?;
            }
            // After the commit, the folder must not run without PostgreSQL, or the grid would fork.
            let bucket = self.bucket.clone();
            Placement { bucket, is_migrating: true, ..target.placement() }.write(&self.data)?;
            before_commit().map(|()| rows)
        })?;
        // Autovacuum does this too, but only after a while.
        let names = transfer::engine().into_iter().chain(transfer::site()).map(|table| table.name);
        drop(db.execute_batch(&format!("analyze {}", names.collect::<Vec<_>>().join(", "))));
        Ok(rows)
    }

    fn site_file(&self) -> Result<Option<Connection>> {
        let path = self.data.join(COMMUNITY);
        Ok(if path.exists() { Some(Box::new(Community::connect(&path)?)) } else { None })
    }
}

fn export_site(tables: &[Table], from: &dyn Sql, to: &Path) -> Result<u64> {
    let site = Community::connect(&to.join(COMMUNITY))?;
    let rows = site.atomically(|| copy_tables(tables, from, &site))?;
    close(site, &to.join(COMMUNITY))?;
    Ok(rows)
}

fn copy_tables(tables: &[Table], from: &dyn Sql, to: &dyn Sql) -> Result<u64> {
    tables.iter().map(|table| Ok(table.copy(from, to)?)).sum()
}

/// Closes a database as a single durable, private file that is readable on read-only media.
fn close(db: rusqlite::Connection, path: &Path) -> io::Result<()> {
    db.pragma_update(None, "journal_mode", "delete").map_err(io::Error::other)?;
    db.close().map_err(|(_db, error)| io::Error::other(error))?;
    let file = File::options().write(true).open(path)?;
    #[cfg(unix)]
    file.set_permissions(std::os::unix::fs::PermissionsExt::from_mode(0o600))?;
    file.sync_all()?;
    path.parent().map_or(Ok(()), disk::sync_folder)
}
