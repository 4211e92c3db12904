//! The site's database: one connection that writes, and one that reads beside it.

use std::path::Path;

use manyhands_store::postgres::{DatabaseUrl, Postgres};
use manyhands_store::sql::{self, Sql};
use rusqlite::Connection;
use rusqlite_migration::{M, Migrations};

use crate::async_sql::AsyncSql;
use crate::engine::EngineError;
use crate::store::sqlite::OpenError;

/// Clones share the connections.
#[derive(Clone, Debug)]
pub(crate) struct Community {
    writer: AsyncSql,
    reader: AsyncSql,
}

impl Community {
    /// Opens the SQLite file, or creates it.
    pub(crate) fn open(path: &Path) -> Result<Self, OpenError> {
        let (writer, reader) = (Self::connect(path)?, Self::connect(path)?);
        Ok(Self { writer: AsyncSql::new(writer), reader: AsyncSql::new(reader) })
    }

    /// The site's tables in the grid's PostgreSQL database.
    pub(crate) fn shared(url: &DatabaseUrl) -> Self {
        let connect = || AsyncSql::new(Postgres::new(url));
        Self { writer: connect(), reader: connect() }
    }

    /// A connection to the SQLite file, whose tables are brought up to date.
    pub(crate) fn connect(path: &Path) -> Result<Connection, OpenError> {
        let open = || {
            let mut db = Connection::open(manyhands_os::disk::long_path(path))?;
            // A name that is taken back leaves no trace in the file.
            db.execute_batch(
                "pragma journal_mode = wal; pragma synchronous = full; pragma fullfsync = on;
                 pragma secure_delete = on",
            )?;
            Migrations::new(vec![M::up(include_str!("0001_start.sql"))]).to_latest(&mut db)?;
            Ok(db)
        };
        open().map_err(|source| OpenError::Failed { path: path.to_owned(), source })
    }

    pub(crate) async fn read<T: Send + 'static>(
        &self,
        ask: impl FnOnce(&dyn Sql) -> sql::Result<T> + Send + 'static,
    ) -> Result<T, EngineError> {
        self.reader.run(ask).await
    }

    /// What was written is on disk when this returns.
    pub(crate) async fn write(
        &self,
        change: impl FnOnce(&dyn Sql) -> sql::Result<()> + Send + 'static,
    ) -> Result<(), EngineError> {
        self.writer.run(change).await
    }
}

/// A column that counts something. In a period in which more was taken back than granted, nothing was done.
pub(super) fn count(column: i64) -> u64 {
    u64::try_from(column).unwrap_or(0)
}
