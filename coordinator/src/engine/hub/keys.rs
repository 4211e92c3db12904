//! Tells open streams that their caller's permissions may have changed.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex};

use manyhands_core::base::key::Key;
use tokio::sync::Notify;

use crate::sync::lock;

/// A caller's key, and a serial number.
type Id = (Option<Key>, u64);

#[derive(Debug, Default)]
pub(super) struct KeySubscribers {
    subscribers: BTreeMap<Id, Arc<Notify>>,
    next_serial: u64,
}

impl KeySubscribers {
    pub(super) fn notify(&self, key: Key) {
        let streams = self.subscribers.range((Some(key), 0)..=(Some(key), u64::MAX));
        streams.for_each(|(_, changed)| changed.notify_one());
    }

    pub(super) fn notify_all(&self) {
        self.subscribers.values().for_each(|changed| changed.notify_one());
    }
}

/// A stream's registration. Dropping it unregisters the stream.
#[derive(Debug)]
pub(crate) struct KeySubscription {
    registry: Arc<Mutex<KeySubscribers>>,
    id: Id,
    changed: Arc<Notify>,
}

impl KeySubscription {
    pub(super) fn register(registry: &Arc<Mutex<KeySubscribers>>, key: Option<Key>) -> Self {
        let changed = Arc::new(Notify::new());
        let mut all = lock(registry);
        let id = (key, all.next_serial);
        all.next_serial += 1;
        all.subscribers.insert(id, Arc::clone(&changed));
        Self { registry: Arc::clone(registry), id, changed }
    }

    /// Returns at once if there was a change since the last call.
    pub(crate) async fn changed(&self) {
        self.changed.notified().await;
    }

    pub(crate) fn mark_changed(&self) {
        self.changed.notify_one();
    }
}

impl Drop for KeySubscription {
    fn drop(&mut self) {
        lock(&self.registry).subscribers.remove(&self.id);
    }
}
