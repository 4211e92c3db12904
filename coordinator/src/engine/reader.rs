//! Answers read-only queries from durable state, on a thread of its own.

use std::io;
use std::thread;

use manyhands_core::query::{self, Answer, Query};
use manyhands_core::store::StoreError;
use tokio::sync::{mpsc, oneshot};

use super::EngineError;
use super::flush::OnDisk;
use crate::clock;
use crate::store::sqlite::SqliteStore;

/// Questions that may wait.
const QUESTIONS_MAX: usize = 1_024;

type Question = Box<dyn FnOnce(&SqliteStore) + Send>;

/// Where questions are asked; clones share one connection that only reads. Whoever got a
/// command's answer from the engine finds its outcome here.
#[derive(Debug, Clone)]
pub(crate) struct Reader {
    questions: mpsc::Sender<Question>,
    on_disk: OnDisk,
}

impl Reader {
    /// Starts the reader's thread, which ends with the last clone.
    pub(super) fn open(store: SqliteStore, on_disk: OnDisk) -> io::Result<Self> {
        let (questions, mut asked) = mpsc::channel::<Question>(QUESTIONS_MAX);
        let serve = move || {
            while let Some(question) = asked.blocking_recv() {
                question(&store);
            }
        };
        thread::Builder::new().name("reader".to_owned()).spawn(serve).map(drop)?;
        Ok(Self { questions, on_disk })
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
        rows: impl FnOnce(&SqliteStore) -> Result<T, StoreError> + Send + 'static,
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
        rows: impl FnOnce(&SqliteStore) -> Result<T, StoreError> + Send + 'static,
    ) -> Result<T, EngineError> {
        let (answer, answered) = oneshot::channel();
        let question: Question = Box::new(move |store| drop(answer.send(rows(store))));
        self.questions.send(question).await.map_err(|_unsent| EngineError::Closed)?;
        answered.await.map_err(|_gone| EngineError::Closed)?.map_err(|error| {
            tracing::error!(%error, "a question could not be answered");
            EngineError::Failed
        })
    }
}
