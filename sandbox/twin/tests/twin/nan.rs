//! Tests NaN canonicalisation by preparation.
//!
//! A prepared module on a plain engine must compute exactly what the original module computes on
//! the reference engine, which has wasmtime's own NaN canonicalisation enabled.

mod mutations;
mod random;
mod routes;

use std::sync::LazyLock;

use manyhands_prepare::{Prepared, abi, prepare};
use wasmtime::{
    Config, Engine, Linker, Module, Store, StoreLimitsBuilder, ThrownException, Trap, Val,
};

/// A memory limit, because the final memory is copied, and some modules grow it without bound.
const MEMORY_BYTES_MAX: usize = 16 << 20;

/// The observable state after a run.
#[derive(Debug, PartialEq, Eq)]
pub(crate) struct FinalState {
    trap: Option<Trap>,
    /// Whether the run ended with an uncaught exception.
    pub(crate) threw: bool,
    pub(crate) memory: Vec<u8>,
    globals: Vec<u128>,
}

fn engine(canonicalises_nans: bool) -> Engine {
    let mut config = Config::new();
    config.cranelift_nan_canonicalization(canonicalises_nans);
    config.wasm_backtrace_max_frames(None);
    Engine::new(&config).unwrap()
}

/// The engine that leaves NaN bits to the CPU, as the sandbox does.
pub(crate) static PLAIN: LazyLock<Engine> = LazyLock::new(|| engine(false));

/// The engine that canonicalises every NaN.
pub(crate) static REFERENCE: LazyLock<Engine> = LazyLock::new(|| engine(true));

/// Runs `_start` and reads memory and exported globals.
pub(crate) fn run(engine: &Engine, wasm: &[u8]) -> FinalState {
    let module = Module::new(engine, wasm).unwrap();
    let limits = StoreLimitsBuilder::new().memory_size(MEMORY_BYTES_MAX).build();
    let mut store = Store::new(engine, limits);
    store.limiter(|limits| limits);
    let instance = Linker::new(engine).instantiate(&mut store, &module).unwrap();
    let start = instance.get_typed_func::<(), ()>(&mut store, "_start").unwrap();
    let error = start.call(&mut store, ()).err();
    let threw = error.as_ref().is_some_and(|error| error.is::<ThrownException>());
    let trap = error.filter(|_| !threw).map(|error| *error.downcast_ref::<Trap>().unwrap());
    // Skip the work counter, which only the prepared module has.
    let exports = instance.exports(&mut store).filter(|export| export.name() != abi::WORK);
    let globals: Vec<_> = exports.filter_map(|export| export.into_global()).collect();
    let globals = globals.into_iter().map(|global| match global.get(&mut store) {
        Val::I32(bits) => u128::from(bits.cast_unsigned()),
        Val::I64(bits) => u128::from(bits.cast_unsigned()),
        Val::F32(bits) => u128::from(bits),
        Val::F64(bits) => u128::from(bits),
        Val::V128(bits) => bits.as_u128(),
        _ => 0,
    });
    let globals = globals.collect();
    let memory = instance.get_memory(&mut store, "memory").unwrap().data(&store).to_vec();
    FinalState { trap, threw, memory, globals }
}

/// Asserts that the prepared module on the plain engine matches the original on the reference.
#[track_caller]
pub(crate) fn check(wasm: &[u8]) -> FinalState {
    check_prepared(wasm, &prepare(wasm).unwrap())
}

/// Like [`check`], for a module that is already prepared.
#[track_caller]
pub(crate) fn check_prepared(wasm: &[u8], prepared: &Prepared) -> FinalState {
    let state = run(&PLAIN, &prepared.bytes);
    let expected = run(&REFERENCE, wasm);
    if [state.trap, expected.trap].contains(&Some(Trap::StackOverflow)) {
        // The depth at which the stack overflows depends on the machine, so nothing is comparable.
        return state;
    }
    let differs_at = state.memory.iter().zip(&expected.memory).position(|(a, b)| a != b);
    assert_eq!(differs_at, None, "memory differs; globals {:?}", state.globals);
    assert_eq!((state.trap, &state.globals), (expected.trap, &expected.globals));
    assert_eq!(state.threw, expected.threw);
    assert_eq!(state.memory.len(), expected.memory.len());
    let twice = prepare(&prepared.bytes).unwrap();
    assert_eq!(twice.bytes, prepared.bytes, "preparation is not idempotent");
    assert_eq!(twice.report.nan_points, prepared.report.nan_points);
    state
}
