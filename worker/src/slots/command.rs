//! Configuration for starting a slot process and for running a replica in it.

use std::ffi::OsString;
use std::path::PathBuf;
use std::time::Duration;

use bytes::Bytes;
use manyhands_core::job::private::InputKey;
use manyhands_sandbox::{GuestEnvironment, Halt, Limits};
use serde::Deserialize;

use crate::isolation::AllowedPaths;

/// The CPU time allowed for compiling a module: a base amount plus an amount per MiB. This is ten
/// times what a slow machine needs.
const COMPILE_BASE_MS: u64 = 60_000;
const COMPILE_MS_PER_MIB: u64 = 20_000;

/// The scheduling priority of slots, relative to the owner's programs.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Priority {
    /// Use only idle resources. On Linux this is the idle scheduling class, which implies idle I/O
    /// priority, in a session at nice 19. On Windows it is the idle priority class, and elsewhere
    /// nice 19.
    #[default]
    Lowest,
    /// Use the worker's priority. This suits a machine that a cluster scheduler manages.
    Inherited,
}

/// The command line of a slot process.
#[derive(Clone, Debug)]
pub struct SlotProgram {
    /// The executable, usually this one. It must call [`slot_main`](crate::slots::slot_main).
    pub program: PathBuf,
    /// The executable's arguments.
    pub args: Vec<OsString>,
}

/// The settings for starting a slot process.
#[derive(Debug, Clone)]
pub struct SlotCommand {
    /// The executable, which must call [`slot_main`](crate::slots::slot_main).
    pub program: PathBuf,
    /// The executable's arguments.
    pub args: Vec<OsString>,
    /// The cache of compiled modules. It must be private to this user; slots may share it.
    pub compiled_folder: PathBuf,
    /// The other folders that a slot may access: it reads modules, inputs and checkpoints, and
    /// writes checkpoints and outputs. The folders must exist when the process starts.
    pub room: AllowedPaths,
    /// The scheduling priority of the process.
    pub priority: Priority,
    /// The cgroup to move the process into (Linux only). With `None`, it stays in the worker's.
    pub group: Option<PathBuf>,
}

/// One replica to run.
#[derive(Debug, Clone)]
pub struct RunSpec {
    /// The prepared module, which is read only if no slot has compiled it yet.
    pub module_path: PathBuf,
    /// The digest that `manyhands_prepare::prepare` has returned. The slot trusts it.
    pub module_digest: [u8; 32],
    /// The guest's arguments, starting with the program name.
    pub args: Vec<String>,
    /// The guest's standard input. Together with the arguments, it must fit into one frame.
    pub stdin: Bytes,
    /// The input files, which the guest sees under `/in`.
    pub inputs: Vec<InputFile>,
    /// Small input files that are sent in the frame, as pairs of path and content.
    pub inline_inputs: Vec<(String, Bytes)>,
    /// The seed of the guest's random number generator.
    pub seed: [u8; 32],
    /// The guest's resource limits.
    pub limits: Limits,
    /// The environment variables and output patterns, which sandbox profile 2 does not have.
    pub furniture: Option<GuestEnvironment>,
    /// The checkpoint to resume from.
    pub resume: Option<PathBuf>,
    /// The folder for a step program's checkpoints. No other replica may use it.
    pub checkpoint_folder: Option<PathBuf>,
    /// The wall-clock time between checkpoints.
    pub checkpoint_interval: Duration,
    /// The folder for outputs that are too large to send inline. No other replica may use it. The
    /// worker owns these files once the run has ended.
    pub output_folder: PathBuf,
    /// Whether to hash the final state of a step program.
    pub wants_state_hash: bool,
    /// The step at which to halt a step program early.
    pub halt: Option<Halt>,
    /// If set, the slot only compiles the module. If the program has a warm-up function, the
    /// resulting memory image is the run's output.
    pub compile: Option<CompileLimits>,
    /// The cached memory image from the program's warm-up, if there is one.
    pub image: Option<PathBuf>,
    /// How the run uses the optimising tier.
    pub tier: TierMode,
}

/// How a run uses the optimising tier.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum TierMode {
    /// It does not.
    Off,
    /// It runs in wasmtime, and sends profiles.
    Sampled,
    /// It runs with the module's cached optimised code in a sealed process, and sends profiles.
    /// Runs share a process only if both fields are equal.
    Optimised {
        /// The digest of the job's manifest.
        manifest: [u8; 32],
        /// Changes when the code does.
        generation: u64,
    },
}

impl InputFile {
    /// The guest path of a file that becomes the standard input. Unlike [`RunSpec::stdin`], it
    /// need not fit into a message.
    pub const STDIN: &str = "/dev/stdin";
}

impl RunSpec {
    /// The default time between checkpoints.
    pub const CHECKPOINT_INTERVAL: Duration = Duration::from_secs(30);

    /// Creates a spec that only compiles a module. `bytes` is the module's size.
    #[must_use]
    pub fn compile(
        module_path: PathBuf,
        module_digest: [u8; 32],
        bytes: u64,
        limits: CompileLimits,
    ) -> Self {
        let cpu_ms = COMPILE_BASE_MS + COMPILE_MS_PER_MIB * (bytes >> 20);
        Self {
            module_path,
            module_digest,
            args: Vec::new(),
            stdin: Bytes::new(),
            inputs: Vec::new(),
            inline_inputs: Vec::new(),
            seed: [0; 32],
            limits: Limits { cpu_ms, ..Limits::default() },
            furniture: None,
            resume: None,
            checkpoint_folder: None,
            checkpoint_interval: Self::CHECKPOINT_INTERVAL,
            output_folder: PathBuf::new(),
            wants_state_hash: false,
            halt: None,
            compile: Some(limits),
            image: None,
            tier: TierMode::Off,
        }
    }
}

/// Resource limits for compiling a module.
#[derive(Debug, Clone, Copy)]
pub struct CompileLimits {
    /// The memory limit of the slot process.
    pub memory_bytes: u64,
    /// The number of compiler threads.
    pub threads: usize,
}

/// An input of a unit, as a blob on this machine.
#[derive(Debug, Clone)]
pub struct InputFile {
    /// The path that the guest sees, relative to `/in`.
    pub guest_path: String,
    /// The path of the blob on the host.
    pub host_path: PathBuf,
    /// The blob's digest, which is verified when the blob is read.
    pub digest: [u8; 32],
    /// The decryption key of a private input. The plaintext exists only in the slot's memory.
    pub key: Option<InputKey>,
    /// Whether all units of the job share this file.
    pub is_common: bool,
}
