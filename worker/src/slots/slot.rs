//! The worker's handle to a slot, which starts and replaces the slot's process as needed.

use std::collections::VecDeque;
use std::sync::Arc;

use crate::disk_quota::DiskQuota;
use crate::isolation::{AllowedPaths, IsolationLayer};
use crate::slots::command::{RunSpec, SlotCommand, TierMode};
use crate::slots::connection::{Connection, SlotError};
use crate::slots::run::Run;

/// The number of modules that a slot remembers, which is about what the compiled-code cache holds.
const KNOWN_MODULES_MAX: usize = 64;

/// Runs one replica at a time. The process starts on first use, and restarts after it dies.
#[derive(Debug)]
pub struct Slot {
    command: SlotCommand,
    /// The digests of the modules that this slot has run, oldest first.
    known_modules: VecDeque<[u8; 32]>,
    connection: Option<Connection>,
    /// The module and the mode that the process is sealed for, if any.
    sealed: Option<([u8; 32], TierMode)>,
    quota: Option<Arc<DiskQuota>>,
}

impl Slot {
    /// Creates a slot without starting its process.
    #[must_use]
    pub const fn new(command: SlotCommand) -> Self {
        Self {
            command,
            known_modules: VecDeque::new(),
            connection: None,
            sealed: None,
            quota: None,
        }
    }

    /// Makes the slot obtain space from `quota` before it writes a file.
    pub(crate) fn with_quota(self, quota: Arc<DiskQuota>) -> Self {
        Self { quota: Some(quota), ..self }
    }

    pub(crate) fn allowed_paths(&self) -> &AllowedPaths {
        self.command.allowed_paths()
    }

    /// The process id, if the process is running.
    #[must_use]
    pub fn process_id(&self) -> Option<u32> {
        self.connection.as_ref()?.child.id()
    }

    /// The instruction set that the process reported, if it is running.
    #[must_use]
    pub fn isa(&self) -> Option<&str> {
        self.connection.as_ref().map(|connection| connection.ready.isa.as_str())
    }

    /// The isolation layers that the process reported. Empty if it is not running.
    #[must_use]
    pub fn isolation(&self) -> &[IsolationLayer] {
        self.connection.as_ref().map_or(&[], |connection| &connection.ready.isolation)
    }

    /// Kills the process, if any. The next run starts a new process.
    pub fn stop_process(&mut self) {
        self.connection = None;
    }

    /// Starts the process unless it is running, and waits until it is ready.
    ///
    /// # Errors
    /// If the process cannot be spawned, or fails the handshake.
    pub async fn warm_up(&mut self) -> Result<(), SlotError> {
        let has_exited =
            |connection: &mut Connection| !matches!(connection.child.try_wait(), Ok(None));
        if self.connection.as_mut().is_some_and(has_exited) {
            self.connection = None;
        }
        if self.connection.is_none() {
            let optimised = self.sealed.as_ref().map(|(module, _)| module);
            self.connection = Some(Connection::start(&self.command, optimised).await?);
        }
        Ok(())
    }

    /// Ensures that a new module goes to a process that has never run a guest, because only such a
    /// process may cache compiled code.
    fn add_module(&mut self, module: [u8; 32]) {
        if self.connection.as_ref().is_some_and(|connection| connection.runs > 0) {
            self.stop_process();
        }
        if self.known_modules.len() == KNOWN_MODULES_MAX {
            self.known_modules.pop_front();
        }
        self.known_modules.push_back(module);
    }

    /// Starts a run. Dropping the run before it ends kills the process.
    ///
    /// # Errors
    /// If the process cannot be started, or the message is too long for a frame.
    pub async fn start(&mut self, spec: &RunSpec) -> Result<Run<'_>, SlotError> {
        if !self.known_modules.contains(&spec.module_digest) {
            self.add_module(spec.module_digest);
        }
        let is_sealed = matches!(spec.tier, TierMode::Optimised { .. });
        let sealed = is_sealed.then_some((spec.module_digest, spec.tier));
        if std::mem::replace(&mut self.sealed, sealed) != sealed {
            self.stop_process();
        }
        self.warm_up().await?;
        if let Some(connection) = &mut self.connection {
            match connection.send_run(spec, self.quota.is_some()).await {
                // If the process died between runs, this run's first event reports that.
                Ok(()) | Err(SlotError::Pipe(_)) => {}
                Err(other) => return Err(other),
            }
        }
        Ok(Run::new(&mut self.connection, spec, self.quota.clone()))
    }
}
