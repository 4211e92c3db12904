//! Starts slot processes that may read the caches of the projects that are open at the time.

use std::path::PathBuf;
use std::sync::Arc;

use tokio::sync::watch;

use crate::disk_quota::DiskQuota;
use crate::slots::{Slot, SlotCommand};

#[derive(Clone, Debug)]
pub(crate) struct SlotCommands {
    command: watch::Sender<SlotCommand>,
    pub(super) disk: Arc<DiskQuota>,
}

impl SlotCommands {
    pub(crate) fn new(command: SlotCommand, disk: Arc<DiskQuota>) -> Self {
        Self { command: watch::Sender::new(command), disk }
    }

    pub(super) fn current(&self) -> SlotCommand {
        self.command.borrow().clone()
    }

    pub(super) fn set_readable(&self, folders: Vec<PathBuf>) {
        self.command.send_modify(|command| command.allowed_paths_mut().readable = folders);
    }

    /// A slot that may also write to `folder`.
    pub(super) fn slot(&self, folder: PathBuf) -> Slot {
        let mut command = self.current();
        command.allowed_paths_mut().writable.push(folder);
        Slot::new(command).with_quota(Arc::clone(&self.disk))
    }

    /// Whether a slot may read exactly the folders that it should.
    pub(super) fn is_current(&self, slot: &Slot) -> bool {
        slot.allowed_paths().readable == self.command.borrow().allowed_paths().readable
    }
}
