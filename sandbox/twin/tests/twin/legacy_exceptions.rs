//! Tests the conversion of the legacy exception encoding (`try`, `catch`, `delegate`, `rethrow`).
//!
//! wasmtime cannot run that encoding, so random programs are converted by preparation, and compared
//! with a reference interpreter.

mod emitter;
mod generator;
mod reference;

use manyhands_prepare::{PROFILES, abi, prepare};
use wasmtime::{Config, Engine, Instance, Module, OptLevel, Store, ThrownException};

#[test]
fn converted_programs_match_the_reference_interpreter() {
    let engine = Engine::new(Config::new().cranelift_opt_level(OptLevel::None)).unwrap();
    let (mut returned, mut threw) = (0, 0);
    for seed in 0..1_000 {
        let functions = generator::functions(seed);
        let Some(expected) = reference::interpret(&functions) else { continue };
        let text = emitter::command(&functions);
        let prepared = prepare(&wat::parse_str(&text).unwrap()).unwrap();
        assert_eq!(prepared.report.profile_min, PROFILES[1]);
        assert_eq!(prepare(&prepared.bytes).unwrap().bytes, prepared.bytes, "seed {seed}: {text}");
        assert_eq!(run(&engine, &prepared.bytes), expected, "seed {seed}: {text}");
        returned += u32::from(!expected.1);
        threw += u32::from(expected.1);
    }
    assert!(returned > 250 && threw > 125, "{returned} returned, {threw} threw");
}

/// Returns a command's checksum, and whether it ended with an uncaught exception.
fn run(engine: &Engine, wasm: &[u8]) -> (u32, bool) {
    let module = Module::new(engine, wasm).unwrap();
    let mut store = Store::new(engine, ());
    let instance = Instance::new(&mut store, &module, &[]).unwrap();
    let start = instance.get_typed_func::<(), ()>(&mut store, abi::ENTRY_COMMAND).unwrap();
    let threw = match start.call(&mut store, ()) {
        Ok(()) => false,
        Err(error) => {
            assert!(error.is::<ThrownException>(), "{error:#}");
            true
        }
    };
    let memory = instance.get_memory(&mut store, "memory").unwrap();
    let checksum = memory.data(&store).first_chunk().copied().unwrap();
    (u32::from_le_bytes(checksum), threw)
}
