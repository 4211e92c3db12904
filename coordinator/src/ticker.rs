//! Tells the engine when something is due: sleeps to the next deadline, polls nothing.

use std::sync::Arc;
use std::time::Duration;

use manyhands_core::api::command::Command;
use manyhands_core::base::time::Span;

use crate::clock;
use crate::engine::EngineHandle;
use crate::hub::Hub;

/// Longest sleep in one piece, so that a step of the machine's clock is noticed.
const NAP_MAX: Duration = Duration::from_secs(60);

/// Delay before a retry after the engine failed to decide.
const RETRY: Span = Span::seconds(1);

/// Runs until dropped.
pub(crate) async fn run(engine: EngineHandle, hub: Arc<Hub>) {
    let mut alarm = hub.alarm();
    loop {
        let at = *alarm.borrow_and_update();
        let wait = at.map_or(NAP_MAX, |at| Duration::from_millis(at.since(clock::engine::now()).0));
        if at.is_some() && wait.is_zero() {
            expire(&engine, &hub).await;
            continue;
        }
        tokio::select! {
            () = tokio::time::sleep(wait.min(NAP_MAX)) => {}
            changed = alarm.changed() => if changed.is_err() { return },
        }
    }
}

/// What is due next comes back as an effect.
async fn expire(engine: &EngineHandle, hub: &Hub) {
    hub.silence();
    if engine.ask(Command::Expire).await.is_err() {
        hub.ring_at(clock::engine::now().plus(RETRY));
    }
}

#[cfg(test)]
mod tests {
    use manyhands_core::api::settings::Settings;
    use manyhands_core::base::time::Timestamp;
    use manyhands_core::engine::Engine;

    use super::*;
    use crate::store::sqlite::SqliteStore;

    #[tokio::test]
    async fn what_is_due_is_said_and_the_alarm_is_silent_again() {
        let dir = tempfile::tempdir().unwrap();
        let store = SqliteStore::open(&dir.path().join("c.db")).unwrap();
        let hub = Hub::new(1);
        let engine = Engine::new(Settings::default(), [7; 32]);
        let (engine, _thread) = EngineHandle::open(engine, store, &hub, Arc::default()).unwrap();
        hub.ring_at(Timestamp(1));
        let mut alarm = hub.alarm();
        let silenced = alarm.wait_for(Option::is_none);
        tokio::select! {
            () = run(engine, Arc::clone(&hub)) => panic!("the ticker stopped"),
            silenced = silenced => assert!(silenced.is_ok()),
        }
    }
}
