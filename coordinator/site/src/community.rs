//! The community database: volunteers' names and teams, published jobs, papers and credit totals.
//!
//! It is separate from the engine's store, because the engine never uses this data and must not
//! wait for it.

pub(crate) mod papers;
pub(crate) mod profiles;
pub(crate) mod totals;

use std::path::Path;

use manyhands_core::base::id::VolunteerId;
use manyhands_store::postgres::{DatabaseUrl, Postgres};
use manyhands_store::sql::Sql;
use manyhands_store::{OpenError, sql};
use rusqlite::Connection;
use rusqlite_migration::{M, Migrations};
use tonic::Status;

pub use self::profiles::{Profile, departed_volunteers};
use crate::async_sql::AsyncSql;

/// One writing and one reading connection. Clones share them.
#[derive(Clone, Debug)]
pub struct Community {
    writer: AsyncSql,
    reader: AsyncSql,
}

impl Community {
    /// Opens or creates the SQLite file.
    pub fn open(path: &Path) -> Result<Self, OpenError> {
        let (writer, reader) = (Self::connect(path)?, Self::connect(path)?);
        Ok(Self { writer: AsyncSql::new(writer), reader: AsyncSql::new(reader) })
    }

    /// Uses the site's tables in the grid's PostgreSQL database.
    pub fn postgres(url: &DatabaseUrl) -> Self {
        let connect = || AsyncSql::new(Postgres::new(url));
        Self { writer: connect(), reader: connect() }
    }

    /// Connects to the SQLite file and migrates its schema.
    pub fn connect(path: &Path) -> Result<Connection, OpenError> {
        let open = || {
            let mut db = Connection::open(manyhands_os::disk::long_path(path))?;
            // With `secure_delete`, a removed name leaves no trace in the file.
            db.execute_batch(
                "pragma journal_mode = wal; pragma synchronous = full; pragma fullfsync = on;
                 pragma secure_delete = on",
            )?;
            let schema = M::up(include_str!("community/0001_start.sql"));
            Migrations::new(vec![schema]).to_latest(&mut db)?;
            Ok(db)
        };
        open().map_err(|source| OpenError::Failed { path: path.to_owned(), source })
    }

    /// Reads a volunteer's name and team.
    pub async fn profile(&self, volunteer: VolunteerId) -> Result<Profile, Status> {
        self.read(move |db| profiles::get(db, volunteer)).await
    }

    /// Erases these volunteers' names and teams.
    pub async fn erase_profiles(&self, volunteers: Vec<VolunteerId>) -> Result<(), Status> {
        let empty = Profile::default();
        self.write(move |db| {
            volunteers.into_iter().try_for_each(|id| profiles::set(db, id, &empty))
        })
        .await
    }

    pub(crate) async fn read<T: Send + 'static>(
        &self,
        query: impl FnOnce(&dyn Sql) -> sql::Result<T> + Send + 'static,
    ) -> Result<T, Status> {
        self.reader.run(query).await
    }

    /// The change is durable when this returns.
    pub(crate) async fn write(
        &self,
        change: impl FnOnce(&dyn Sql) -> sql::Result<()> + Send + 'static,
    ) -> Result<(), Status> {
        self.writer.run(change).await
    }
}
