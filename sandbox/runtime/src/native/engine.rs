//! Configures wasmtime. Every engine setting that affects what a guest computes is fixed here.

use std::hash::{Hash, Hasher};
use std::num::NonZero;
use std::path::Path;

use manyhands_prepare::{PROFILE, backtrace};
use thiserror::Error;
use wasmtime::{Collector, Config, Engine, Linker, Strategy};

use super::code_cache::{CodeCache, CompiledError};
use super::linker::add_imports;
use super::store::StoreData;

/// The guest's stack size, eight times the Linux default. Frame sizes depend on the CPU, so only
/// unbounded recursion should exhaust it.
pub const WASM_STACK_BYTES: usize = 64 << 20;

/// The size of the engine's heap for live exceptions, enough for a few hundred thousand.
const EXCEPTIONS_BYTES_MAX: u64 = 16 << 20;

/// An error while creating a [`Sandbox`].
#[derive(Debug, Error)]
pub enum SandboxError {
    /// The engine rejected its configuration.
    #[error("cannot start the WebAssembly sandbox on this machine: {0}")]
    Engine(String),
    /// The cache of compiled modules cannot be used.
    #[error(transparent)]
    Compiled(#[from] CompiledError),
}

/// A WebAssembly engine with its WASI imports and its code cache. Create one per process.
pub struct Sandbox {
    pub(super) engine: Engine,
    pub(super) linker: Linker<StoreData>,
    pub(super) cache: Option<CodeCache>,
    pub(super) compiler_threads: usize,
}

impl std::fmt::Debug for Sandbox {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Sandbox").field("cache", &self.cache).finish_non_exhaustive()
    }
}

impl Sandbox {
    /// Creates a sandbox that caches compiled modules in `cache`, if given. Write access to that
    /// folder allows running code in this process, so only this user may have it.
    ///
    /// # Errors
    /// If the CPU lacks features that the engine needs, or the folder cannot be created.
    pub fn new(cache: Option<&Path>) -> Result<Self, SandboxError> {
        Self::from_config(&config(), cache)
    }

    /// Creates a sandbox without a cache that compiles for `target`, to compare code generators.
    ///
    /// All other settings are those of [`Sandbox::new`]. `target` is the native triple, or
    /// `pulley64` for wasmtime's interpreter, which needs its `pulley` feature.
    ///
    /// # Errors
    /// If the engine does not support the target, or cannot run its code on this machine.
    pub fn for_target(target: &str) -> Result<Self, SandboxError> {
        let mut config = config();
        config.target(target).map_err(|error| SandboxError::Engine(format!("{error:#}")))?;
        Self::from_config(&config, None)
    }

    pub(crate) fn from_config(config: &Config, cache: Option<&Path>) -> Result<Self, SandboxError> {
        let engine_error = |error: wasmtime::Error| SandboxError::Engine(format!("{error:#}"));
        let engine = Engine::new(config).map_err(engine_error)?;
        let mut linker = Linker::new(&engine);
        add_imports(&mut linker).map_err(engine_error)?;
        let cache = cache.map(|folder| CodeCache::new(folder, fingerprint(&engine))).transpose()?;
        Ok(Self { engine, linker, cache, compiler_threads: 1 })
    }

    /// Sets the number of compiler threads. The default is one.
    pub fn compile_on(&mut self, threads: usize) {
        self.compiler_threads = threads;
    }
}

/// The engine configuration that every worker uses.
pub(crate) fn config() -> Config {
    let mut config = Config::new();
    config.strategy(Strategy::Cranelift);
    // The sign and payload of a NaN are the only bits that differ between CPUs. Preparation already
    // canonicalises them wherever they are observable.
    config.cranelift_nan_canonicalization(false);
    // Mirrors `manyhands_prepare::FEATURES`, so the engine validates the module a second time.
    config.wasm_simd(true).wasm_bulk_memory(true).wasm_multi_value(true);
    config.wasm_relaxed_simd(false).relaxed_simd_deterministic(true);
    config.wasm_tail_call(false).wasm_multi_memory(false).wasm_memory64(false);
    config.wasm_extended_const(false);
    config.wasm_custom_page_sizes(false).shared_memory(false);
    config.wasm_function_references(false).wasm_gc(false);
    // Tier 2 in wasmtime. Preparation refuses these instructions, so only `tune` can add them.
    config.wasm_wide_arithmetic(true);
    // Tier 3 in wasmtime, and so outside its security policy.
    config.wasm_branch_hinting(false);
    enable_exceptions(&mut config);
    // A slot is suspended, timed and killed as a process, so guests need no interruption checks.
    config.consume_fuel(false).epoch_interruption(false).concurrency_support(false);
    // The async stack is unused, but must not be smaller than the WebAssembly stack.
    config.max_wasm_stack(WASM_STACK_BYTES).async_stack_size(2 * WASM_STACK_BYTES);
    // Map the module's data copy-on-write instead of copying it. The sandbox then accounts for
    // about a third of the time from the worker's request to the guest's first instruction
    // (benchmark `kernels`), so an instance pool could save only part of that.
    config.memory_init_cow(true);
    // Eager tables speed up indirect calls, but each entry then takes about 50 µs to compile.
    config.table_lazy_init(true);
    config.wasm_backtrace_max_frames(NonZero::new(backtrace::FRAMES_MAX));
    config
}

/// Exceptions need the garbage collector. They are the only GC objects that a guest can create.
fn enable_exceptions(config: &mut Config) {
    config.wasm_exceptions(true).gc_support(true);
    // Reference counting frees exceptions promptly, so a program can throw any number of them. The
    // null collector would run out of memory, and a copying collector wastes half of its heap.
    config.collector(Collector::DeferredReferenceCounting);
    // The heap is created on the first exception, and grows in place up to this size. The guest
    // cannot observe its usage, and exhausting it is a host error.
    config.gc_heap_reservation(EXCEPTIONS_BYTES_MAX).gc_heap_may_move(false);
    config.gc_heap_reservation_for_growth(0).gc_heap_guard_size(64 << 10);
}

/// Hashes everything other than the module that affects compiled code: the engine version, its
/// settings, the CPU, the sandbox profile, and our release, which decides how a module is tuned.
fn fingerprint(engine: &Engine) -> [u8; 32] {
    let mut hasher = Blake3(blake3::Hasher::new_derive_key("manyhands engine fingerprint v1"));
    hasher.write(&PROFILE.to_le_bytes());
    hasher.write(env!("CARGO_PKG_VERSION").as_bytes());
    engine.precompile_compatibility_hash().hash(&mut hasher);
    hasher.0.finalize().into()
}

/// A [`Hasher`] whose result is the same in every process.
struct Blake3(blake3::Hasher);

impl Hasher for Blake3 {
    fn write(&mut self, bytes: &[u8]) {
        self.0.update(bytes);
    }

    fn finish(&self) -> u64 {
        let bytes: [u8; 32] = self.0.finalize().into();
        bytes.first_chunk().copied().map_or(0, u64::from_le_bytes)
    }
}

#[cfg(test)]
mod tests {
    use wasmtime::{Instance, Module, Store};

    use super::*;

    #[test]
    fn fuel_and_epoch_interruption_are_disabled() {
        let engine = Engine::new(&config()).unwrap();
        let source = "(module (func (export \"f\") (local i32) (loop (br_if 0
            (i32.ne (local.tee 0 (i32.add (local.get 0) (i32.const 1))) (i32.const 9))))))";
        let module = Module::new(&engine, wat::parse_str(source).unwrap()).unwrap();
        let mut store = Store::new(&engine, ());
        assert!(store.set_fuel(1).is_err());
        engine.increment_epoch();
        let instance = Instance::new(&mut store, &module, &[]).unwrap();
        instance.get_typed_func::<(), ()>(&mut store, "f").unwrap().call(&mut store, ()).unwrap();
    }
}
