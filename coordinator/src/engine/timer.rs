//! Sleeps until the earliest deadline, then tells the engine to process expiries.

use std::sync::Arc;
use std::time::Duration;

use manyhands_core::api::command::Command;
use manyhands_core::base::time::Span;

use super::EngineHandle;
use super::hub::Hub;
use crate::clock;

/// The longest single sleep, so that a jump of the system clock is noticed.
const SLEEP_MAX: Duration = Duration::from_secs(60);

/// The delay before a failed `Expire` command is retried.
const RETRY: Span = Span::seconds(1);

/// Runs until dropped.
pub(crate) async fn run(engine: EngineHandle, hub: Arc<Hub>) {
    let mut deadline = hub.deadline();
    loop {
        let at = *deadline.borrow_and_update();
        let wait =
            at.map_or(SLEEP_MAX, |at| Duration::from_millis(at.since(clock::engine::now()).0));
        if at.is_some() && wait.is_zero() {
            expire(&engine, &hub).await;
            continue;
        }
        tokio::select! {
            () = tokio::time::sleep(wait.min(SLEEP_MAX)) => {}
            changed = deadline.changed() => if changed.is_err() { return },
        }
    }
}

/// The engine announces the next deadline as an effect.
async fn expire(engine: &EngineHandle, hub: &Hub) {
    hub.clear_deadline();
    if engine.call(Command::Expire).await.is_err() {
        hub.set_deadline(clock::engine::now().plus(RETRY));
    }
}

#[cfg(test)]
mod tests {
    use manyhands_core::api::settings::Settings;
    use manyhands_core::base::time::Timestamp;
    use manyhands_core::engine::Engine;
    use manyhands_store::SqliteStore;

    use super::*;

    #[tokio::test]
    async fn due_deadline_is_processed_and_cleared() {
        let dir = tempfile::tempdir().unwrap();
        let store = SqliteStore::open(&dir.path().join("c.db")).unwrap();
        let hub = Hub::new(1);
        let engine = Engine::new(Settings::default(), [7; 32]);
        let (engine, _thread) = EngineHandle::open(engine, store, &hub, Arc::default()).unwrap();
        hub.set_deadline(Timestamp(1));
        let mut deadline = hub.deadline();
        let cleared = deadline.wait_for(Option::is_none);
        tokio::select! {
            () = run(engine, Arc::clone(&hub)) => panic!("the timer stopped"),
            cleared = cleared => assert!(cleared.is_ok()),
        }
    }
}
