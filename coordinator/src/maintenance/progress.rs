//! Progress reporting for backups, restores, migrations and scrubs.

/// What is being copied or verified.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Phase {
    /// A database.
    Database,
    /// Programs, inputs and results.
    Blobs,
}

/// The progress within a phase.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Progress {
    /// The phase.
    pub phase: Phase,
    /// Steps that are done.
    pub done: u64,
    /// All steps of the phase.
    pub total: u64,
}

/// Receives progress.
pub type OnProgress<'a> = &'a mut dyn FnMut(Progress);
