//! Answers read-only queries from durable state, on threads of its own.

use std::io;
use std::sync::{Arc, Mutex};
use std::thread;

use manyhands_core::query::{self, Answer, Query};
use manyhands_core::store::StoreError;
use tokio::sync::{mpsc, oneshot};

use super::EngineError;
use super::flush::OnDisk;
use crate::clock;
use crate::store::sqlite::SqlStore;
use crate::store::sqlite::postgres::{DatabaseUrl, Postgres};

/// Questions that may wait.
const QUESTIONS_MAX: usize = 1_024;

/// Connections to PostgreSQL. Each query waits for a round trip, so one would limit the rate.
const CONNECTIONS: usize = 4;

type Question = Box<dyn FnOnce(&SqlStore) + Send>;

/// Where questions are asked; clones share the connections. Whoever got a
/// command's answer from the engine finds its outcome here.
#[derive(Debug, Clone)]
pub(crate) struct Reader {
    questions: mpsc::Sender<Question>,
    on_disk: OnDisk,
}

impl Reader {
    /// Starts a thread for each connection. They end with the last clone.
    pub(super) fn open(stores: Vec<SqlStore>, on_disk: OnDisk) -> io::Result<Self> {
        let (questions, asked) = mpsc::channel::<Question>(QUESTIONS_MAX);
        let asked = Arc::new(Mutex::new(asked));
        for store in stores {
            let asked = Arc::clone(&asked);
            let next = move || asked.lock().ok()?.blocking_recv();
            let serve = move || std::iter::from_fn(next).for_each(|question| question(&store));
            thread::Builder::new().name("reader".to_owned()).spawn(serve).map(drop)?;
        }
        Ok(Self { questions, on_disk })
    }

    /// Reads from PostgreSQL, which shows only what is durable.
    pub(crate) fn shared(url: &DatabaseUrl) -> io::Result<Self> {
        let stores = (0..CONNECTIONS).map(|_| SqlStore::new(Postgres::new(url)).erased());
        Self::open(stores.collect(), OnDisk::always())
    }

    /// Asks one of the core's questions.
    ///
    /// # Errors
    /// When the store fails or is closed.
    pub(crate) async fn ask(&self, query: Query) -> Result<Answer, EngineError> {
        self.read(move |store| query::ask(store, &query, clock::engine::now())).await
    }

    /// Reads rows.
    ///
    /// # Errors
    /// When the store fails or is closed.
    pub(crate) async fn read<T: Send + 'static>(
        &self,
        rows: impl FnOnce(&SqlStore) -> Result<T, StoreError> + Send + 'static,
    ) -> Result<T, EngineError> {
        let found = self.read_unflushed(rows).await;
        self.on_disk.reached().await?;
        found
    }

    /// Reads rows that may not be durable yet, for a caller who verifies them against durable ones.
    ///
    /// # Errors
    /// When the store fails or is closed.
    pub(crate) async fn read_unflushed<T: Send + 'static>(
        &self,
        rows: impl FnOnce(&SqlStore) -> Result<T, StoreError> + Send + 'static,
    ) -> Result<T, EngineError> {
        let (answer, answered) = oneshot::channel();
        // After an outage, the queue is full of questions whose callers have given up.
        let question: Question = Box::new(move |store| {
            if !answer.is_closed() {
                drop(answer.send(rows(store)));
            }
        });
        self.questions.send(question).await.map_err(|_unsent| EngineError::Closed)?;
        let found = answered.await.map_err(|_gone| EngineError::Closed)?;
        found.map_err(|error| EngineError::of_statement(&error))
    }
}
