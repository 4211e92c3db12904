//! The store type that both databases share.

use crate::checkpoint::Checkpointer;
use crate::recent::Recent;
use crate::sql;

/// The engine's store on one database connection.
#[derive(Debug)]
pub struct SqlStore<C = sql::Connection> {
    pub(crate) connection: C,
    pub(crate) recent: Recent,
    /// Declared after the connection, which must be dropped first.
    pub(crate) checkpointer: Option<Checkpointer>,
}

/// The engine's store in an SQLite file.
pub type SqliteStore = SqlStore<rusqlite::Connection>;

impl<C: sql::Sql + 'static> SqlStore<C> {
    /// Wraps a connection to a database that is already migrated.
    #[must_use]
    pub fn new(connection: C) -> Self {
        Self { connection, recent: Recent::default(), checkpointer: None }
    }

    /// Boxes the connection, which hides the database type.
    #[must_use]
    pub fn erased(self) -> SqlStore {
        let Self { connection, recent, checkpointer } = self;
        SqlStore { connection: Box::new(connection), recent, checkpointer }
    }

    /// The underlying connection, for custom statements.
    pub fn connection(&self) -> &C {
        &self.connection
    }

    /// Consumes the store and returns its connection.
    pub fn into_connection(self) -> C {
        self.connection
    }
}
