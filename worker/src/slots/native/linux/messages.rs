//! The messages between the worker and a container's init, which are lines of JSON on a socket.
//! The init kills the unit when the worker closes that socket.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

/// Set in the environment of an init.
pub(super) const INIT_VARIABLE: &str = "MANYHANDS_CONTAINER_INIT";

/// The longest message: a log of 16 MiB whose bytes are all escaped.
pub(super) const MESSAGE_BYTES_MAX: usize = 128 << 20;

/// The most processes and threads of a unit.
pub(super) const TASKS_MAX: u64 = 4_096;

/// The kernel's limit on those. It is higher, so that a unit fails visibly before a fork does.
pub(super) const TASKS_BACKSTOP: u64 = TASKS_MAX + 512;

/// The worker's first message. Without arguments, the init only tests the isolation.
#[derive(Debug, Default, Serialize, Deserialize)]
pub(super) struct Launch {
    pub(super) args: Vec<String>,
    pub(super) env: BTreeMap<String, String>,
    /// The paths of the inputs in the working folder.
    pub(super) inputs: Vec<String>,
    pub(super) outputs: Vec<String>,
    pub(super) returns_stdout: bool,
    pub(super) limits: UnitLimits,
    /// Whether the unit has the lowest priority.
    pub(super) is_idle: bool,
    /// The numbers of the CPUs that it may use.
    pub(super) cpus: Vec<usize>,
}

#[derive(Clone, Copy, Debug, Default, Serialize, Deserialize)]
pub(super) struct UnitLimits {
    pub(super) memory_bytes: u64,
    pub(super) scratch_bytes: u64,
    pub(super) output_bytes: u64,
    pub(super) log_bytes: u32,
    pub(super) cpu_ms: u64,
}

/// A later message of the worker.
#[derive(Debug, Serialize, Deserialize)]
pub(super) enum Request {
    Pause,
    /// Continues on these CPUs.
    Resume(Vec<usize>),
}

/// A message of the init.
#[derive(Debug, Serialize, Deserialize)]
pub(super) enum Reply {
    /// The CPU time so far, sent once a second.
    Progress(u64),
    Ended(Ended),
}

/// The init's last message. No other process of the container is left.
#[derive(Debug, Serialize, Deserialize)]
pub(super) struct Ended {
    pub(super) end: End,
    pub(super) usage: Usage,
    /// The end of standard error.
    pub(super) log: String,
    /// The end of standard output, unless that went to `log`.
    pub(super) stdout_tail: String,
    /// The first files that matched no output pattern.
    pub(super) left: Vec<String>,
}

impl Ended {
    /// The message of a unit about which nothing else is known.
    pub(super) fn bare(end: End) -> Self {
        let (usage, log, stdout_tail, left) = Default::default();
        Self { end, usage, log, stdout_tail, left }
    }
}

#[derive(Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(super) enum End {
    Success(Vec<OutputFile>),
    /// The command ended with this code, or with 128 plus a signal. The text says how.
    Failed(u8, String),
    Exceeded(Resource),
    /// The worker or the system asked it to stop.
    Interrupted,
    /// The host's disk or memory ran out, so the result may be incomplete.
    DiskFull,
    OutOfMemory,
    /// The init could not do its work.
    Broken(String),
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(super) enum Resource {
    Memory,
    Scratch,
    Files,
    Tasks,
    CpuTime,
    OutputBytes,
    OutputFiles,
}

#[derive(Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct OutputFile {
    /// `stdout`, or `out/` and the path in the working folder.
    pub(super) name: String,
    pub(super) digest: [u8; 32],
    pub(super) size_bytes: u64,
}

#[derive(Clone, Copy, Debug, Default, Serialize, Deserialize)]
pub(super) struct Usage {
    pub(super) cpu_ms: u64,
    /// Without pauses.
    pub(super) wall_ms: u64,
    pub(super) memory_bytes_peak: u64,
}
