//! A blocking database connection for asynchronous callers.

use std::sync::Arc;

use manyhands_core::store::StoreError;
use manyhands_store::postgres::spawn_blocking;
use manyhands_store::sql::{Connection, Result, Sql};
use tokio::sync::Mutex;

use crate::engine::EngineError;

/// Clones share the connection. Callers wait for it without taking a thread.
#[derive(Clone, Debug)]
pub(crate) struct AsyncSql(Arc<Mutex<Connection>>);

impl AsyncSql {
    pub(crate) fn new(connection: impl Sql + 'static) -> Self {
        Self(Arc::new(Mutex::new(Box::new(connection))))
    }

    /// Runs statements on a thread for which no transfer competes.
    pub(crate) async fn try_run<T: Send + 'static>(
        &self,
        task: impl FnOnce(&dyn Sql) -> Result<T> + Send + 'static,
    ) -> Result<T> {
        let connection = Arc::clone(&self.0).lock_owned().await;
        let done = spawn_blocking(move || task(&**connection)).await;
        done.unwrap_or_else(|stopped| Err(StoreError::Backend(stopped.into())))
    }

    /// The same, and logs a failure.
    pub(crate) async fn run<T: Send + 'static>(
        &self,
        task: impl FnOnce(&dyn Sql) -> Result<T> + Send + 'static,
    ) -> std::result::Result<T, EngineError> {
        self.try_run(task).await.map_err(|error| EngineError::of_statement(&error))
    }
}
