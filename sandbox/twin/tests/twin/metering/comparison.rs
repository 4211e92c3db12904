//! Runs a module twice: once prepared, and once with the naive counter.

use manyhands_prepare::{abi, prepare};
use wasmtime::{Config, Engine, Linker, Module, Store};

use super::naive::{self, NAIVE};

/// The engine's fuel, which ends runs that take too long.
const FUEL: u64 = 400_000;

/// The outcome and work count of one run.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct CountedRun {
    pub(crate) work: u64,
    /// The trap's message, or `None` if the command returned.
    pub(crate) trap: Option<String>,
    pub(crate) is_out_of_fuel: bool,
    memory: [u8; 32],
}

/// Both runs of a command.
pub(crate) struct Comparison {
    pub(crate) metered: CountedRun,
    pub(crate) naive: CountedRun,
    /// The number of exits of *settled* loops, whose work is added on exit, not per iteration.
    pub(crate) settled: usize,
}

pub(crate) fn compare_wat(wat: &str) -> Comparison {
    compare_wasm(&wat::parse_str(wat).unwrap())
}

pub(crate) fn compare_wasm(wasm: &[u8]) -> Comparison {
    let prepared = prepare(wasm).unwrap().bytes;
    let twice = prepare(&prepared).unwrap().bytes;
    assert_eq!(prepared, twice, "preparation is not idempotent");
    Comparison {
        metered: run(&prepared, abi::WORK),
        naive: run(&naive::instrument(wasm), NAIVE),
        settled: count_settled_exits(&prepared),
    }
}

/// Asserts that the command returns, and that both runs are equal.
#[track_caller]
pub(crate) fn assert_equal_counts(wat: &str) -> Comparison {
    let runs = compare_wat(wat);
    assert_eq!(runs.metered.trap, None);
    assert_eq!(runs.metered, runs.naive, "{wat}");
    runs
}

fn run(wasm: &[u8], counter: &str) -> CountedRun {
    let mut config = Config::new();
    config.consume_fuel(true).cranelift_opt_level(wasmtime::OptLevel::None);
    let engine = Engine::new(&config).unwrap();
    let module = Module::new(&engine, wasm).unwrap();
    let mut linker = Linker::<()>::new(&engine);
    linker
        .func_wrap(abi::WASI, "proc_exit", |code: i32| -> wasmtime::Result<()> {
            Err(wasmtime::Error::msg(format!("exit {code}")))
        })
        .unwrap();
    let mut store = Store::new(&engine, ());
    store.set_fuel(FUEL).unwrap();
    let instance = linker.instantiate(&mut store, &module).unwrap();
    let start = instance.get_typed_func::<(), ()>(&mut store, abi::ENTRY_COMMAND).unwrap();
    let error = start.call(&mut store, ()).err();
    let trap = error.as_ref().map(|error| match error.downcast_ref::<wasmtime::Trap>() {
        Some(trap) => trap.to_string(),
        None => error.root_cause().to_string(),
    });
    let is_out_of_fuel = trap.as_deref() == Some(&*wasmtime::Trap::OutOfFuel.to_string());
    let work = instance.get_global(&mut store, counter).unwrap().get(&mut store).unwrap_i64();
    let memory = instance.get_memory(&mut store, "memory").unwrap();
    let memory = blake3::hash(memory.data(&store)).into();
    CountedRun { work: work.cast_unsigned(), trap, is_out_of_fuel, memory }
}

/// Counts the settled loop exits. Each multiplies an iteration count with an `i64.mul`.
fn count_settled_exits(wasm: &[u8]) -> usize {
    let mut count = 0;
    for payload in wasmparser::Parser::new(0).parse_all(wasm) {
        let wasmparser::Payload::CodeSectionEntry(body) = payload.unwrap() else { continue };
        let operators = body.get_operators_reader().unwrap().into_iter().map(Result::unwrap);
        count += operators.filter(|op| matches!(op, wasmparser::Operator::I64Mul)).count();
    }
    count
}
