//! The report of a finished run: its outcome, outputs and resource usage.

use std::path::PathBuf;

use bytes::Bytes;

use crate::checkpoint::Checkpointed;
use crate::failure::{AppError, HostError};

/// The report of a finished run.
#[derive(Debug, Clone)]
pub struct RunReport {
    /// How the run ended.
    pub outcome: Outcome,
    /// The resources that the run used.
    pub usage: Usage,
    /// The hash of a step program's final state, if requested.
    pub state_hash: Option<[u8; 32]>,
    /// The head and the tail of the guest's standard error.
    pub log: String,
    /// The end of the guest's standard output, after an app error. Otherwise that is an output.
    pub stdout_tail: String,
    /// The first files that matched no output pattern, or that a failed run wrote. Empty in a
    /// report from a slot.
    pub left: Vec<String>,
}

impl RunReport {
    /// Creates the report of a run that failed before the guest started.
    #[must_use]
    pub fn of_host_error(error: HostError) -> Self {
        Self {
            outcome: Outcome::HostError(error),
            usage: Usage::default(),
            state_hash: None,
            log: String::new(),
            stdout_tail: String::new(),
            left: Vec::new(),
        }
    }
}

/// How a run ended.
#[derive(Debug, Clone)]
pub enum Outcome {
    /// The program succeeded with these outputs, sorted by name.
    Success(Vec<Output>),
    /// The program failed, and would fail in the same way on any machine.
    AppError(AppError),
    /// This machine could not run the program; another might.
    HostError(HostError),
    /// The run stopped on request, and can resume from this checkpoint on any machine.
    Drained(Checkpointed),
    /// The run reached the step at which it was set to halt.
    Halted(Halted),
}

/// A run that halted between two steps.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Halted {
    /// The number of completed steps.
    pub step: u64,
    /// The BLAKE3 hash of the canonical state.
    pub state_hash: [u8; 32],
    /// A checkpoint of the state, if requested.
    pub checkpoint: Option<Checkpointed>,
}

/// One output of a work unit.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Output {
    /// `stdout`, or `out/` and the path below `/out`.
    pub name: String,
    /// The BLAKE3 hash of the content.
    pub digest: [u8; 32],
    /// The size of the content.
    pub size_bytes: u64,
    /// The bytes, or the file that holds them.
    pub content: Content,
}

/// The location of an output's bytes.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Content {
    /// In memory.
    Inline(Bytes),
    /// In a file, which the receiver of the outcome now owns.
    File(PathBuf),
}

impl Output {
    /// Creates an in-memory output.
    #[must_use]
    pub fn inline(name: String, bytes: Bytes) -> Self {
        let digest = blake3::hash(&bytes).into();
        Self { name, digest, size_bytes: bytes.len() as u64, content: Content::Inline(bytes) }
    }
}

/// The resources that a run used.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
#[expect(clippy::struct_excessive_bools, reason = "they are independent facts")]
pub struct Usage {
    /// CPU time of the guest, in milliseconds.
    pub cpu_ms: u64,
    /// Wall-clock time including pauses, in milliseconds.
    pub wall_ms: u64,
    /// The peak size of linear memory, in bytes.
    pub memory_bytes_peak: u64,
    /// The peak total size of the guest's files and standard output, since a resume.
    pub file_bytes_peak: u64,
    /// The number of completed steps, including those before a resume.
    pub steps: u64,
    /// The work count since the start of the unit. It is deterministic, and is compared between
    /// replicas. 0 if the guest never ran, or was killed.
    pub work: u64,
    /// Whether the guest drew no random bytes, and read neither the clock nor a file's times.
    pub ignored_seed: bool,
    /// Whether the memory limit refused no allocation. False after a resume or a warm-up, as
    /// checkpoints and warm images do not record that.
    pub had_enough_memory: bool,
    /// Whether the run continued a checkpoint, which does not record that file times were read.
    pub is_resumed: bool,
    /// Whether the optimising tier computed a part of the run.
    pub is_optimised: bool,
}
