//! Everything that a guest may know about the world.

use std::collections::BTreeMap;

use bytes::Bytes;
use thiserror::Error;

/// Most arguments of a unit.
pub const ARGS_MAX: usize = 4096;
/// Most bytes of all arguments together.
pub const ARGS_BYTES_MAX: usize = 1 << 20;
/// Most inputs of a unit.
pub const INPUTS_MAX: usize = 20_000;
/// Most linear memory that a unit can be granted: all that 32 bits can address.
pub const MEMORY_BYTES_MAX: u64 = 4 << 30;
/// Most bytes of output, and of scratch space, that a unit can be granted; both are held in memory.
pub const FILE_BYTES_MAX: u64 = 4 << 30;
/// Most files and directories that a unit can be granted.
pub const FILES_MAX: u32 = 1 << 18;
/// Most bytes of standard error that are kept, even if a job allows more.
pub const LOG_BYTES_MAX: u32 = 1 << 20;

/// What every program finds in its environment, unless the job says otherwise.
const ENV: [(&str, &str); 6] = [
    ("HOME", "/home"),
    ("LANG", "C.UTF-8"),
    ("PATH", "/"),
    ("PWD", "/"),
    ("TMPDIR", "/tmp"),
    ("TZ", "UTC"),
];

/// The seed while a program warms up; each unit has its own.
pub(crate) const COMMON_SEED: [u8; 32] = [0; 32];

/// The inputs and limits of one work unit. Two runs of one module with equal units give equal outcomes.
#[derive(Debug, Clone, Default)]
pub struct Unit {
    /// The arguments, the program's name first.
    pub args: Vec<String>,
    /// Standard input.
    pub stdin: Bytes,
    /// The files below `/in`.
    pub inputs: Vec<Input>,
    /// Where the guest's random bytes come from; a function of job and unit.
    pub seed: [u8; 32],
    /// What the guest is granted.
    pub limits: Limits,
    /// The guest's environment; `None` in the first profile.
    pub furniture: Option<GuestEnvironment>,
}

/// A guest's environment variables and output patterns, which the first profile does not have.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct GuestEnvironment {
    /// The environment, as `NAME=value`.
    pub env: Vec<String>,
    /// Which files are kept, of those that the guest leaves in its working folder and below `/out`: names, patterns and folders.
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
    /// The file `/in/{path}` with this content.
    #[must_use]
    pub fn new(path: impl Into<String>, bytes: impl Into<Bytes>) -> Self {
        let bytes = bytes.into();
        let digest = blake3::hash(&bytes).into();
        Self { path: path.into(), digest, bytes, is_common: false }
    }

    /// The same file; all units of the job have it, so that a program finds it already while it warms up.
    #[must_use]
    pub fn common(self) -> Self {
        Self { is_common: true, ..self }
    }

    /// The same bytes under another path.
    #[must_use]
    pub fn at(&self, path: impl Into<String>) -> Self {
        Self { path: path.into(), ..self.clone() }
    }

    /// Whether all units of the job have it.
    #[must_use]
    pub const fn is_common(&self) -> bool {
        self.is_common
    }

    /// Path below `/in`.
    #[must_use]
    pub fn path(&self) -> &str {
        &self.path
    }

    /// Content.
    #[must_use]
    pub const fn bytes(&self) -> &Bytes {
        &self.bytes
    }

    /// BLAKE3 of the content.
    #[must_use]
    pub const fn digest(&self) -> &[u8; 32] {
        &self.digest
    }
}

/// What a guest is granted; fixed by the app version, so that it is equal on every machine.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Limits {
    /// Linear memory, in bytes. Growth beyond it is refused to the guest.
    pub memory_bytes: u64,
    /// Standard output and files below `/out` together, in bytes.
    pub output_bytes: u64,
    /// What files may take beyond `output_bytes` while the guest runs, `/tmp` included, in bytes.
    pub scratch_bytes: u64,
    /// Files and directories below `/out` and `/tmp` at one time.
    pub files: u32,
    /// What is kept of standard error, half from its beginning and half from its end, in bytes.
    pub log_bytes: u32,
    /// CPU time in milliseconds; watched from outside of the guest's process.
    pub cpu_ms: u64,
}

impl Default for Limits {
    /// Generous for a desktop: 1 GiB of memory, 256 MiB of output, an hour of CPU time.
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
    /// Refuses limits beyond what any sandbox grants.
    ///
    /// # Errors
    /// [`UnitError::Limit`] for the first that is too great.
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

/// Why a unit cannot be run as given.
#[derive(Debug, Clone, PartialEq, Eq, Error)]
pub enum UnitError {
    /// Too many arguments, or too long, or with a zero byte inside.
    #[error(
        "arguments: at most {ARGS_MAX} of {ARGS_BYTES_MAX} bytes together, none with a zero byte"
    )]
    Args,
    /// Too many variables, or too long, or with a zero byte inside.
    #[error(
        "environment: at most {ARGS_MAX} variables of {ARGS_BYTES_MAX} bytes together, none with a zero byte"
    )]
    Env,
    /// Too many inputs.
    #[error("{count} inputs, the limit is {INPUTS_MAX}")]
    InputCount {
        /// How many there are.
        count: usize,
    },
    /// A limit is beyond what any sandbox grants.
    #[error("limit of {name}: {value}, but at most {max} is possible")]
    Limit {
        /// Which limit.
        name: &'static str,
        /// As given.
        value: u64,
        /// The greatest possible.
        max: u64,
    },
    /// An input's path is not a plain relative path, or is taken.
    #[error("input `{path}`: not a plain relative path, or given twice")]
    InputPath {
        /// The path.
        path: String,
    },
}

impl Unit {
    /// Refuses what no sandbox would run.
    ///
    /// # Errors
    /// The first fault found. Paths of inputs are judged when the file system is made.
    pub fn validate(&self) -> Result<(), UnitError> {
        if !can_be_passed(&self.args) {
            return Err(UnitError::Args);
        }
        if self.furniture.as_ref().is_some_and(|it| !can_be_passed(&it.env)) {
            return Err(UnitError::Env);
        }
        if self.inputs.len() > INPUTS_MAX {
            return Err(UnitError::InputCount { count: self.inputs.len() });
        }
        self.limits.validate()
    }

    /// What the units of a job have in common: what a program finds while it warms up.
    #[must_use]
    pub(crate) fn common(&self) -> Self {
        let inputs = self.inputs.iter().filter(|input| input.is_common);
        let furniture = self.furniture.as_ref();
        Self {
            args: self.args.iter().take(1).cloned().collect(),
            stdin: Bytes::new(),
            inputs: inputs.cloned().collect(),
            seed: COMMON_SEED,
            limits: Limits { memory_bytes: self.limits.memory_bytes, ..Limits::default() },
            furniture: furniture
                .map(|_| GuestEnvironment { env: environment([]), outputs: Vec::new() }),
        }
    }

    /// Names all that can influence the guest. A checkpoint bears it, so that it is never resumed
    /// with other inputs.
    #[must_use]
    pub fn binding(&self) -> [u8; 32] {
        let mut hasher = blake3::Hasher::new_derive_key("manyhands unit binding v1");
        let mut field = |bytes: &[u8]| {
            hasher.update(&(bytes.len() as u64).to_le_bytes());
            hasher.update(bytes);
        };
        field(&self.seed);
        field(&(self.args.len() as u64).to_le_bytes());
        for arg in &self.args {
            field(arg.as_bytes());
        }
        field(blake3::hash(&self.stdin).as_bytes());
        let mut inputs: Vec<&Input> = self.inputs.iter().collect();
        inputs.sort_by(|a, b| a.path.cmp(&b.path));
        for input in inputs {
            field(input.path.as_bytes());
            field(&input.digest);
        }
        let Limits { memory_bytes, output_bytes, scratch_bytes, files, log_bytes, cpu_ms: _ } =
            self.limits;
        for limit in [memory_bytes, output_bytes, scratch_bytes, files.into(), log_bytes.into()] {
            field(&limit.to_le_bytes());
        }
        // Units of the first profile go on to be named as they were.
        if let Some(GuestEnvironment { env, outputs }) = &self.furniture {
            for texts in [env, outputs] {
                field(&(texts.len() as u64).to_le_bytes());
                texts.iter().for_each(|text| field(text.as_bytes()));
            }
        }
        hasher.finalize().into()
    }
}

/// What a program finds in its environment: what every one does, and `own` above that.
#[must_use]
pub fn environment<'a>(own: impl IntoIterator<Item = (&'a str, &'a str)>) -> Vec<String> {
    let all: BTreeMap<&str, &str> = ENV.into_iter().chain(own).collect();
    all.into_iter().map(|(name, value)| format!("{name}={value}")).collect()
}

/// Whether a program can be given these texts.
fn can_be_passed(texts: &[String]) -> bool {
    let bytes: usize = texts.iter().map(|text| text.len() + 1).sum();
    let has_zero = texts.iter().any(|text| text.contains('\0'));
    texts.len() <= ARGS_MAX && bytes <= ARGS_BYTES_MAX && !has_zero
}
