//! Runs asynchronous network clients for callers that block.

use std::sync::LazyLock;

use tokio::runtime::{Builder, Runtime};
use tokio::task::JoinHandle;

/// Apart from the services' runtime, so that a flood of calls cannot delay a commit or a renewal.
pub(super) static RUNTIME: LazyLock<Runtime> = LazyLock::new(|| {
    let mut builder = Builder::new_multi_thread();
    builder.worker_threads(1).thread_name("storage").enable_all();
    builder.build().expect("the system provides a thread")
});

/// Polls a future on this thread until it ends. A background thread drives its sockets and timers.
pub fn block_on<F: Future>(future: F) -> F::Output {
    let _context = RUNTIME.enter();
    // Within another runtime's task, an exhausted budget would wait for that task to yield.
    futures_executor::block_on(tokio::task::unconstrained(future))
}

/// Runs statements on a thread that may block. These threads are not the services' either.
pub fn spawn_blocking<T: Send + 'static>(
    task: impl FnOnce() -> T + Send + 'static,
) -> JoinHandle<T> {
    RUNTIME.spawn_blocking(task)
}
