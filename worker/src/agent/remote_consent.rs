//! Whether the owner allows remote control, and whether a remote command is in effect.

use crate::state_files::{RemoteState, StateFiles};

#[derive(Debug)]
pub(super) struct Remote {
    state: RemoteState,
    files: StateFiles,
}

impl Remote {
    pub(super) fn load(files: StateFiles) -> Self {
        Self { state: files.read_remote(), files }
    }

    pub(super) fn is_allowed(&self) -> bool {
        self.state != RemoteState::Off
    }

    /// Whether the current pause or finish was commanded remotely, and so may be ended remotely.
    pub(super) fn is_in_effect(&self) -> bool {
        self.state == RemoteState::InEffect
    }

    pub(super) fn allow(&mut self, is_allowed: bool) {
        if is_allowed != self.is_allowed() {
            self.set(if is_allowed { RemoteState::On } else { RemoteState::Off });
        }
    }

    /// A command on the machine itself takes over from a remote one.
    pub(super) fn on_local_command(&mut self) {
        if self.is_in_effect() {
            self.set(RemoteState::On);
        }
    }

    pub(super) fn set(&mut self, state: RemoteState) {
        self.state = state;
        self.files.write_remote(state);
    }
}
