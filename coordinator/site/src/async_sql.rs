//! Wraps a blocking database connection for asynchronous callers.

use std::sync::Arc;

use manyhands_core::store::StoreError;
use manyhands_store::postgres::{Outage, spawn_blocking};
use manyhands_store::sql::{Connection, Result, Sql};
use tokio::sync::Mutex;
use tonic::Status;

/// Clones share the connection. Callers wait for it without occupying a thread.
#[derive(Clone, Debug)]
pub(crate) struct AsyncSql(Arc<Mutex<Connection>>);

impl AsyncSql {
    pub(crate) fn new(connection: impl Sql + 'static) -> Self {
        Self(Arc::new(Mutex::new(Box::new(connection))))
    }

    /// Runs statements on the database's thread pool, which blob transfers do not use.
    pub(crate) async fn run<T: Send + 'static>(
        &self,
        task: impl FnOnce(&dyn Sql) -> Result<T> + Send + 'static,
    ) -> std::result::Result<T, Status> {
        let connection = Arc::clone(&self.0).lock_owned().await;
        let result = spawn_blocking(move || task(&**connection)).await;
        result.unwrap_or_else(|panic| Err(StoreError::Backend(panic.into()))).map_err(|error| {
            // Outages are logged by the coordinator's leader election instead.
            let Some(outage) = Outage::of(&error) else {
                tracing::error!(%error, "a database statement failed");
                return Status::unavailable("the coordinator's database failed: try again later");
            };
            Status::unavailable(format!("the grid is waiting for its database, which {outage}"))
        })
    }
}

/// Converts a count column. A total is negative if more credit was revoked than granted; that
/// counts as 0.
pub(crate) fn count(column: i64) -> u64 {
    u64::try_from(column).unwrap_or(0)
}
