//! Compiles and links a prepared module into a [`Program`], which a slot reuses across units.

use std::sync::{Arc, Mutex};
use std::{fmt, io};

use manyhands_prepare::internal::{DOUBLES_FLAG, HOST_PREFIX};
use manyhands_prepare::{Kind, abi, prepare, tune};
use rayon::{ThreadBuilder, ThreadPoolBuilder};
use wasmtime::{InstancePre, Module, Store};

use super::engine::Sandbox;
use super::race::{Choice, Race};
use super::store::StoreData;
use super::tier::{Code, Sampler};
use crate::failure::{HostError, HostErrorKind};

/// A compiled guest program.
#[derive(Clone)]
pub struct Program {
    pub(super) digest: [u8; 32],
    pub(super) kind: Kind,
    pub(crate) instance_pre: InstancePre<StoreData>,
    pub(super) has_warm_up: bool,
    /// The export names of the mutable globals, in the order in which preparation added them.
    pub(super) globals: Vec<String>,
    /// The initial size of linear memory.
    pub(super) memory_bytes_min: u64,
    /// Only benchmarks and the profiler have engine settings that need this.
    pub(super) set_up_store: Option<Arc<SetUpStore>>,
    /// Which forms of the program have been fastest.
    pub(crate) race: Arc<Mutex<Race>>,
    /// Replaces the race in tests: for each choice, the steps that use it, modulo 64.
    pub(crate) schedule: Option<[u64; 2]>,
    /// The code of the optimising tier.
    pub(crate) code: Option<Arc<Code>>,
    pub(crate) sampler: Option<Arc<Sampler>>,
}

type SetUpStore = dyn Fn(&mut Store<StoreData>) -> wasmtime::Result<()> + Send + Sync;

impl fmt::Debug for Program {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Program").field("kind", &self.kind).finish_non_exhaustive()
    }
}

impl Program {
    /// Whether this is a command or a step program.
    #[must_use]
    pub const fn kind(&self) -> Kind {
        self.kind
    }

    /// Whether the program has a warm-up phase, whose result all units of a job share.
    #[must_use]
    pub const fn warms(&self) -> bool {
        self.has_warm_up
    }

    /// The digest of the prepared module.
    #[must_use]
    pub const fn digest(&self) -> &[u8; 32] {
        &self.digest
    }
}

impl Sandbox {
    /// Loads the prepared module `digest`. Calls `read` for its bytes only on a cache miss.
    ///
    /// # Errors
    /// [`HostErrorKind::Module`] if the bytes are unreadable, do not match the digest, or are not
    /// the output of preparation. An unprepared module is never run.
    pub fn load(
        &self,
        digest: &[u8; 32],
        read: impl FnOnce() -> io::Result<Vec<u8>>,
    ) -> Result<Program, HostError> {
        self.load_prepared(digest, || {
            let bytes = read()?;
            // `load_prepared` reports a damaged module.
            let is_intact = blake3::hash(&bytes) == *digest;
            if is_intact && prepare(&bytes).map_err(io::Error::other)?.digest != *digest {
                return Err(io::Error::other(
                    "the program was submitted with an incompatible Manyhands release; \
                     resubmit the job",
                ));
            }
            Ok(bytes)
        })
    }

    pub(crate) fn cached(&self, digest: &[u8; 32]) -> Option<Module> {
        self.cache.as_ref()?.get(&self.engine, digest)
    }

    /// Compiles a verified module, and caches it as `digest`.
    pub(crate) fn compile(
        &self,
        digest: &[u8; 32],
        mut bytes: Vec<u8>,
    ) -> Result<Module, HostError> {
        if !self.engine.is_pulley() {
            bytes = tune(&bytes).map_err(module_error)?;
        }
        // Under OS-level isolation, only a process that has run no guest may write to the cache.
        let Some(cache) = self.cache.as_ref().filter(|cache| cache.is_writable()) else {
            return self.in_pool(|| Module::new(&self.engine, &bytes))?.map_err(module_error);
        };
        // Native code can take hundreds of megabytes. Write it out and drop it before loading it,
        // so that there is only one copy in memory.
        let code = self.in_pool(|| self.engine.precompile_module(&bytes))?.map_err(module_error)?;
        let disk_error = |cause: &dyn fmt::Display| {
            HostError::new(
                HostErrorKind::Disk,
                format!("cannot cache the compiled program: {cause}"),
            )
        };
        cache.insert(digest, &code).map_err(|error| disk_error(&error))?;
        drop(code);
        cache.get(&self.engine, digest).ok_or_else(|| disk_error(&"cannot read the cached file"))
    }

    /// Runs `compile` in a thread pool that has ended when this returns. No thread may remain,
    /// because it would escape the OS-level isolation that is applied later.
    fn in_pool<T: Send>(&self, compile: impl FnOnce() -> T + Send) -> Result<T, HostError> {
        let threads = ThreadPoolBuilder::new().num_threads(self.compiler_threads.max(1));
        threads
            .build_scoped(ThreadBuilder::run, |pool| pool.install(compile))
            .map_err(|error| HostError::new(HostErrorKind::Slot, error))
    }

    /// Compiles any module as it is, without the cache.
    pub(super) fn load_unchecked(&self, wasm: &[u8]) -> Result<Program, HostError> {
        let module = Module::new(&self.engine, wasm).map_err(module_error)?;
        self.link(blake3::hash(wasm).into(), &module)
    }

    pub(crate) fn link(&self, digest: [u8; 32], module: &Module) -> Result<Program, HostError> {
        let is_step = module.get_export(abi::ENTRY_STEP).is_some();
        let names = module.exports().map(|export| export.name().to_owned());
        let memory = module.get_export("memory").and_then(|export| export.memory().cloned());
        let is_state = |name: &String| {
            name.starts_with(abi::RESERVED_PREFIX) && !name.starts_with(HOST_PREFIX)
        };
        let mut race = Race::default();
        if module.get_export(DOUBLES_FLAG).is_some() {
            race.add(Choice::Doubles);
        }
        Ok(Program {
            digest,
            kind: if is_step { Kind::Step } else { Kind::Command },
            instance_pre: self.linker.instantiate_pre(module).map_err(module_error)?,
            has_warm_up: is_step && module.get_export(abi::ENTRY_WARM).is_some(),
            globals: names.filter(is_state).collect(),
            memory_bytes_min: memory.map_or(0, |memory| memory.minimum() * abi::PAGE_BYTES),
            set_up_store: None,
            race: Arc::new(Mutex::new(race)),
            schedule: None,
            code: None,
            sampler: None,
        })
    }
}

/// Checks that `bytes` have this digest.
pub(crate) fn verify(digest: &[u8; 32], bytes: &[u8]) -> Result<(), HostError> {
    if blake3::hash(bytes) != *digest {
        return Err(module_error("the program is damaged: its checksum is wrong"));
    }
    Ok(())
}

pub(crate) fn module_error(cause: impl fmt::Display) -> HostError {
    HostError::new(HostErrorKind::Module, format!("{cause:#}"))
}
