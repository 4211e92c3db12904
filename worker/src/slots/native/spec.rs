//! What a native unit runs, and how it is controlled.

use std::collections::BTreeMap;
use std::path::PathBuf;

use bytes::Bytes;
use manyhands_core::base::digest::Digest;
use manyhands_core::internal::NativeApp;
use manyhands_core::job::manifest::output_pattern::STDOUT;
use manyhands_core::job::manifest::{Draft, UnitSpec};
use manyhands_core::job::private::InputKey;
use manyhands_sandbox::{AppError, Limits};

use super::environment;
use crate::slots::command::{InputFile, Priority, SlotProgram};

/// The settings of a [`Runner`](super::Runner).
#[derive(Clone, Debug)]
pub struct RunnerOptions {
    /// A folder for the runner alone. It is emptied.
    pub folder: PathBuf,
    /// The program that becomes each container's init.
    pub program: SlotProgram,
    /// The scheduling priority of units.
    pub priority: Priority,
    /// The slots' cgroup, beside which each unit gets its own.
    pub cgroup: Option<PathBuf>,
}

/// Why this machine cannot isolate native programs, and what to do about it.
#[derive(Clone, Debug, thiserror::Error)]
#[error("{0}")]
pub struct Unavailable(pub(super) String);

/// What a running unit should do.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Control {
    /// Compute.
    Run,
    /// Stop all processes, which keep their memory.
    Pause,
    /// End all processes.
    Kill,
}

/// One replica of a native unit.
#[derive(Clone, Debug)]
pub struct NativeSpec {
    /// The unpacked image.
    pub root: PathBuf,
    /// The cores and the CPU level.
    pub app: NativeApp,
    /// The command and its arguments.
    pub args: Vec<String>,
    /// All environment variables.
    pub env: BTreeMap<String, String>,
    /// The files of the working folder, and the standard input.
    pub inputs: Vec<NativeInput>,
    /// The patterns of the files to return.
    pub outputs: Vec<String>,
    /// Whether standard output is an output. Otherwise it goes to the log.
    pub returns_stdout: bool,
    /// The resource limits, except for the number of files.
    pub limits: Limits,
}

/// An input of a native unit.
#[derive(Clone, Debug)]
#[cfg_attr(not(target_os = "linux"), expect(dead_code, reason = "only Linux reads inputs"))]
pub struct NativeInput {
    /// Its path in the working folder, or [`InputFile::STDIN`].
    pub(super) path: String,
    pub(super) source: InputSource,
}

#[derive(Clone, Debug)]
#[cfg_attr(not(target_os = "linux"), expect(dead_code, reason = "only Linux reads inputs"))]
pub(super) enum InputSource {
    Memory(Bytes),
    Blob { path: PathBuf, digest: Digest, key: Option<InputKey>, is_common: bool },
}

impl NativeSpec {
    /// Creates the specification of a unit, without its image and inputs.
    #[must_use]
    pub fn new(
        (draft, app): (&Draft, NativeApp),
        UnitSpec { args, env, mut outputs, .. }: UnitSpec,
        seed: &[u8; 32],
        limits: Limits,
    ) -> Self {
        outputs.retain(|pattern| pattern != STDOUT);
        let mut variables = environment::defaults(app, limits.memory_bytes, seed);
        variables.extend(env);
        Self {
            root: PathBuf::new(),
            app,
            args,
            env: variables,
            inputs: Vec::new(),
            outputs,
            returns_stdout: draft.returns_stdout(),
            limits,
        }
    }
}

impl NativeInput {
    /// An input whose content is in memory. `path` may be [`InputFile::STDIN`].
    #[must_use]
    pub fn in_memory(path: String, content: Bytes) -> Self {
        Self { path, source: InputSource::Memory(content) }
    }
}

impl From<InputFile> for NativeInput {
    fn from(InputFile { guest_path, host_path, digest, key, is_common }: InputFile) -> Self {
        let source = InputSource::Blob { path: host_path, digest: Digest(digest), key, is_common };
        Self { path: guest_path, source }
    }
}

/// The vote and the text of a native unit's failure. Only its kind is in the vote, because standard
/// error has times and process ids.
#[must_use]
pub fn failure(error: &AppError) -> (Digest, String) {
    let kind = AppError { message: String::new(), ..error.clone() };
    let text = if error.message.is_empty() { kind.to_string() } else { error.message.clone() };
    (Digest(kind.digest()), text)
}

/// A unit's log without the line that Java prints about a variable that the worker sets.
pub(crate) fn without_noise(log: &str) -> String {
    let is_noise = |line: &str| line.starts_with("Picked up JAVA_TOOL_OPTIONS");
    log.split_inclusive('\n').filter(|line| !is_noise(line)).collect()
}
