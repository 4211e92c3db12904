//! Runs asynchronous network clients for callers that block.

use std::sync::LazyLock;

use tokio::runtime::{Builder, Runtime};
use tokio::task::JoinHandle;

/// Separate from the RPC runtime, so that a flood of calls cannot delay a commit or a lease
/// renewal.
pub(super) static RUNTIME: LazyLock<Runtime> = LazyLock::new(|| {
    let mut builder = Builder::new_multi_thread();
    builder.worker_threads(1).thread_name("storage").enable_all();
    builder.build().expect("the system provides a thread")
});

/// Polls a future on this thread until it ends. A background thread drives its sockets and timers.
pub fn block_on<F: Future>(future: F) -> F::Output {
    let _context = RUNTIME.enter();
    // Inside another runtime's task, an exhausted coop budget would block this call forever.
    futures_executor::block_on(tokio::task::unconstrained(future))
}

/// Runs `task` on this runtime's blocking pool, which is separate from the RPC runtime's.
pub fn spawn_blocking<T: Send + 'static>(
    task: impl FnOnce() -> T + Send + 'static,
) -> JoinHandle<T> {
    RUNTIME.spawn_blocking(task)
}
