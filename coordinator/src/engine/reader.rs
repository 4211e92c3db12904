//! Runs read-only queries on dedicated threads, and returns only durable state.

use std::sync::{Arc, Mutex};
use std::{io, thread};

use manyhands_core::query::{self, Answer, Query};
use manyhands_core::store::StoreError;
use manyhands_store::SqlStore;
use manyhands_store::postgres::{DatabaseUrl, Postgres};
use tokio::sync::{mpsc, oneshot};

use super::flush::Durability;
use super::mailbox::EngineError;
use crate::clock;

const QUEUE_MAX: usize = 1_024;

/// Connections to PostgreSQL. Each query waits for a round trip, so one would limit the rate.
const CONNECTIONS: usize = 4;

type Task = Box<dyn FnOnce(&SqlStore) + Send>;

/// Clones share the connections. Once a command has been acknowledged, queries see its outcome.
#[derive(Debug, Clone)]
pub(crate) struct Reader {
    tasks: mpsc::Sender<Task>,
    durability: Durability,
}

impl Reader {
    /// Starts a thread for each connection. They end with the last clone.
    pub(super) fn open(stores: Vec<SqlStore>, durability: Durability) -> io::Result<Self> {
        let (tasks, queue) = mpsc::channel::<Task>(QUEUE_MAX);
        let queue = Arc::new(Mutex::new(queue));
        for store in stores {
            let queue = Arc::clone(&queue);
            let next = move || queue.lock().ok()?.blocking_recv();
            let serve = move || std::iter::from_fn(next).for_each(|task| task(&store));
            thread::Builder::new().name("reader".to_owned()).spawn(serve).map(drop)?;
        }
        Ok(Self { tasks, durability })
    }

    /// Reads from PostgreSQL, which shows only what is durable.
    pub(crate) fn postgres(url: &DatabaseUrl) -> io::Result<Self> {
        let stores = (0..CONNECTIONS).map(|_| SqlStore::new(Postgres::new(url)).erased());
        Self::open(stores.collect(), Durability::always())
    }

    /// Runs one of the core's queries.
    pub(crate) async fn query(&self, query: Query) -> Result<Answer, EngineError> {
        self.read(move |store| query::ask(store, &query, clock::engine::now())).await
    }

    /// Runs `rows`, and waits until everything that it may have seen is durable.
    pub(crate) async fn read<T: Send + 'static>(
        &self,
        rows: impl FnOnce(&SqlStore) -> Result<T, StoreError> + Send + 'static,
    ) -> Result<T, EngineError> {
        let result = self.read_unflushed(rows).await;
        self.durability.wait().await?;
        result
    }

    /// Reads rows that may not be durable yet, for a caller who verifies them against durable ones.
    pub(crate) async fn read_unflushed<T: Send + 'static>(
        &self,
        rows: impl FnOnce(&SqlStore) -> Result<T, StoreError> + Send + 'static,
    ) -> Result<T, EngineError> {
        let (sender, receiver) = oneshot::channel();
        // After an outage, the queue is full of queries whose callers have given up.
        let task: Task = Box::new(move |store| {
            if !sender.is_closed() {
                drop(sender.send(rows(store)));
            }
        });
        self.tasks.send(task).await.map_err(|_unsent| EngineError::Closed)?;
        let result = receiver.await.map_err(|_dropped| EngineError::Closed)?;
        result.map_err(|error| EngineError::from_statement(&error))
    }
}
