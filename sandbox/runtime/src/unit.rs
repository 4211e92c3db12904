//! The description of a unit: all the input that a guest can observe, and its limits.

use std::collections::BTreeMap;

use bytes::Bytes;
use thiserror::Error;

/// The maximum number of arguments.
pub const ARGS_MAX: usize = 1 << 16;
/// The maximum total size of the arguments.
pub const ARGS_BYTES_MAX: usize = 1 << 23;
/// The maximum number of input files.
pub const INPUTS_MAX: usize = 20_000;
/// The highest possible memory limit: the entire 32-bit address space.
pub const MEMORY_BYTES_MAX: u64 = 4 << 30;
/// The highest possible limit on output and on scratch space. Both are held in memory.
pub const FILE_BYTES_MAX: u64 = 4 << 30;
/// The highest possible limit on files and directories.
pub const FILES_MAX: u32 = 1 << 18;
/// The maximum amount of standard error that is retained, even if a job allows more.
pub const LOG_BYTES_MAX: u32 = 1 << 20;

/// The default environment variables, which a job can override.
const DEFAULT_ENV: [(&str, &str); 6] = [
    ("HOME", "/home"),
    ("LANG", "C.UTF-8"),
    ("PATH", "/"),
    ("PWD", "/"),
    ("TMPDIR", "/tmp"),
    ("TZ", "UTC"),
];

/// The random seed during warm-up, which is the same for all units.
pub(crate) const WARM_UP_SEED: [u8; 32] = [0; 32];

/// The inputs and limits of a unit. Runs of the same module on equal units have equal outcomes.
#[derive(Debug, Clone, Default)]
pub struct Unit {
    /// The arguments, starting with the program name.
    pub args: Vec<String>,
    /// Standard input.
    pub stdin: Bytes,
    /// The files below `/in`.
    pub inputs: Vec<Input>,
    /// The seed of the guest's random bytes, derived from the job and the unit index.
    pub seed: [u8; 32],
    /// The guest's resource limits.
    pub limits: Limits,
    /// The guest environment; the field's name is kept for API compatibility. `None` selects
    /// sandbox profile 2, which also has no working folder, devices, links or file times.
    pub furniture: Option<GuestEnvironment>,
}

/// A guest's environment variables and output patterns, available from sandbox profile 3 on.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct GuestEnvironment {
    /// The environment variables, as `NAME=value`.
    pub env: Vec<String>,
    /// The names, patterns and folders to collect from the working folder and from `/out`.
    pub outputs: Vec<String>,
}

/// A file below `/in`.
#[derive(Debug, Clone)]
pub struct Input {
    path: String,
    bytes: Bytes,
    digest: [u8; 32],
    is_common: bool,
}

impl Input {
    /// Creates the input `/in/{path}` with this content.
    #[must_use]
    pub fn new(path: impl Into<String>, bytes: impl Into<Bytes>) -> Self {
        let bytes = bytes.into();
        let digest = blake3::hash(&bytes).into();
        Self { path: path.into(), digest, bytes, is_common: false }
    }

    /// Marks the input as common to all units of the job, which makes it visible during warm-up.
    #[must_use]
    pub fn common(self) -> Self {
        Self { is_common: true, ..self }
    }

    /// Returns a copy of the input with another path.
    #[must_use]
    pub fn at(&self, path: impl Into<String>) -> Self {
        Self { path: path.into(), ..self.clone() }
    }

    /// Whether the input is common to all units of the job.
    #[must_use]
    pub const fn is_common(&self) -> bool {
        self.is_common
    }

    /// The path relative to `/in`.
    #[must_use]
    pub fn path(&self) -> &str {
        &self.path
    }

    /// The file's content.
    #[must_use]
    pub const fn bytes(&self) -> &Bytes {
        &self.bytes
    }

    /// The BLAKE3 hash of the content.
    #[must_use]
    pub const fn digest(&self) -> &[u8; 32] {
        &self.digest
    }
}

/// A guest's resource limits. The job fixes them, so they are equal on every machine.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Limits {
    /// The size of linear memory, in bytes. `memory.grow` fails beyond it.
    pub memory_bytes: u64,
    /// The total size of standard output and the output files, in bytes.
    pub output_bytes: u64,
    /// The file space beyond `output_bytes` that a running guest may use, including `/tmp`.
    pub scratch_bytes: u64,
    /// The number of the guest's files and directories that may exist simultaneously.
    pub files: u32,
    /// The bytes of standard error to retain, half from the start and half from the end.
    pub log_bytes: u32,
    /// CPU time in milliseconds, enforced from outside the slot process.
    pub cpu_ms: u64,
}

impl Default for Limits {
    /// Generous limits for a desktop: 1 GiB of memory, 256 MiB of output and an hour of CPU time.
    fn default() -> Self {
        Self {
            memory_bytes: 1 << 30,
            output_bytes: 256 << 20,
            scratch_bytes: 256 << 20,
            files: 4096,
            log_bytes: 64 << 10,
            cpu_ms: 3_600_000,
        }
    }
}

impl Limits {
    /// Checks that the sandbox supports these limits.
    ///
    /// # Errors
    /// [`UnitError::Limit`] for the first limit that is too high.
    pub fn validate(&self) -> Result<(), UnitError> {
        for (name, value, max) in [
            ("memory bytes", self.memory_bytes, MEMORY_BYTES_MAX),
            ("output bytes", self.output_bytes, FILE_BYTES_MAX),
            ("scratch bytes", self.scratch_bytes, FILE_BYTES_MAX),
            ("files", self.files.into(), FILES_MAX.into()),
            ("log bytes", self.log_bytes.into(), manyhands_core::base::limits::LOG_BYTES_MAX),
        ] {
            if value > max {
                return Err(UnitError::Limit { name, value, max });
            }
        }
        Ok(())
    }
}

/// The reason why a unit is invalid.
#[derive(Debug, Clone, PartialEq, Eq, Error)]
pub enum UnitError {
    /// The arguments are too many or too long, or contain a NUL byte.
    #[error(
        "a unit may have at most {ARGS_MAX} arguments, with {ARGS_BYTES_MAX} bytes in total \
         and no NUL character"
    )]
    Args,
    /// The environment variables are too many or too long, or contain a NUL byte.
    #[error(
        "a unit may have at most {ARGS_MAX} environment variables, with {ARGS_BYTES_MAX} bytes \
         in total and no NUL character"
    )]
    Env,
    /// Too many inputs.
    #[error("the unit has {count} inputs, but the limit is {INPUTS_MAX}")]
    InputCount {
        /// The number of inputs.
        count: usize,
    },
    /// A limit is higher than the sandbox supports.
    #[error("the limit on {name} is {value}, but the sandbox supports at most {max}")]
    Limit {
        /// The name of the limit.
        name: &'static str,
        /// The requested value.
        value: u64,
        /// The highest supported value.
        max: u64,
    },
    /// An input's path is not a plain relative path, or conflicts with another input.
    #[error("input `{path}` is not a plain relative path, or conflicts with another input")]
    InputPath {
        /// The invalid path.
        path: String,
    },
}

impl Unit {
    /// Checks that the sandbox can run this unit.
    ///
    /// # Errors
    /// The first problem found. Input paths are checked later, when the file system is built.
    pub fn validate(&self) -> Result<(), UnitError> {
        if !is_valid_string_list(&self.args) {
            return Err(UnitError::Args);
        }
        if self.environment().is_some_and(|guest| !is_valid_string_list(&guest.env)) {
            return Err(UnitError::Env);
        }
        if self.inputs.len() > INPUTS_MAX {
            return Err(UnitError::InputCount { count: self.inputs.len() });
        }
        self.limits.validate()
    }

    /// The unit that a program sees during warm-up. It has only the data common to the whole job.
    #[must_use]
    pub(crate) fn for_warm_up(&self) -> Self {
        let inputs = self.inputs.iter().filter(|input| input.is_common);
        let default_env = GuestEnvironment { env: environment([]), outputs: Vec::new() };
        Self {
            args: self.args.iter().take(1).cloned().collect(),
            stdin: Bytes::new(),
            inputs: inputs.cloned().collect(),
            seed: WARM_UP_SEED,
            limits: Limits { memory_bytes: self.limits.memory_bytes, ..Limits::default() },
            furniture: self.environment().is_some().then_some(default_env),
        }
    }

    /// Hashes everything that can influence the guest. A checkpoint stores this hash, so it is
    /// never resumed with other inputs.
    #[must_use]
    pub fn binding(&self) -> [u8; 32] {
        let mut hasher = blake3::Hasher::new_derive_key("manyhands unit binding v1");
        let mut hash_field = |bytes: &[u8]| {
            hasher.update(&(bytes.len() as u64).to_le_bytes());
            hasher.update(bytes);
        };
        hash_field(&self.seed);
        hash_field(&(self.args.len() as u64).to_le_bytes());
        for arg in &self.args {
            hash_field(arg.as_bytes());
        }
        hash_field(blake3::hash(&self.stdin).as_bytes());
        let mut inputs: Vec<&Input> = self.inputs.iter().collect();
        inputs.sort_by(|a, b| a.path.cmp(&b.path));
        for input in inputs {
            hash_field(input.path.as_bytes());
            hash_field(&input.digest);
        }
        let Limits { memory_bytes, output_bytes, scratch_bytes, files, log_bytes, cpu_ms: _ } =
            self.limits;
        for limit in [memory_bytes, output_bytes, scratch_bytes, files.into(), log_bytes.into()] {
            hash_field(&limit.to_le_bytes());
        }
        // Profile 2 adds nothing here, so its hashes stay compatible with earlier releases.
        if let Some(GuestEnvironment { env, outputs }) = self.environment() {
            for strings in [env, outputs] {
                hash_field(&(strings.len() as u64).to_le_bytes());
                strings.iter().for_each(|string| hash_field(string.as_bytes()));
            }
        }
        hasher.finalize().into()
    }
}

/// Returns the default environment, extended and overridden by `overrides`, as `NAME=value`.
#[must_use]
pub fn environment<'a>(overrides: impl IntoIterator<Item = (&'a str, &'a str)>) -> Vec<String> {
    let vars: BTreeMap<&str, &str> = DEFAULT_ENV.into_iter().chain(overrides).collect();
    vars.into_iter().map(|(name, value)| format!("{name}={value}")).collect()
}

/// Whether `strings` is valid as a list of arguments or of environment variables.
fn is_valid_string_list(strings: &[String]) -> bool {
    let bytes: usize = strings.iter().map(|string| string.len() + 1).sum();
    let has_nul = strings.iter().any(|string| string.contains('\0'));
    strings.len() <= ARGS_MAX && bytes <= ARGS_BYTES_MAX && !has_nul
}
