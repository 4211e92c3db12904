//! Compares the cost of throwing and catching an exception in the sandbox and in plain wasmtime.

use std::time::Duration;

use manyhands_prepare::prepare;
use manyhands_worker::sandbox::{BenchmarkSandbox, Program, Sandbox, Unit};

use super::Failure;
use super::variant::run_guest;

/// The number of exceptions per run.
const THROWS: u32 = 100_000;
const ROUNDS: usize = 9;
/// The number of frames between throw and catch, for each table row. The reported figure is the
/// second row, which resembles a call to a library's `throw` function.
const DEPTHS: [usize; 4] = [0, 1, 4, 16];

/// Generates a module that throws through `depth` functions, none of which makes a tail call.
fn thrower(depth: usize) -> String {
    let calls = (0..depth).map(|index| {
        let callee = index + 1;
        format!(
            "(func $f{index} (param i32) (result i32)
                (i32.add (call $f{callee} (local.get 0)) (i32.const 1)))"
        )
    });
    let calls: String = calls.collect();
    format!(
        r#"(module (memory (export "memory") 1) (tag $thrown (param i32)) {calls}
            (func $f{depth} (param i32) (result i32) (throw $thrown (local.get 0)))
            (func (export "_start") (local $left i32)
                (local.set $left (i32.const {THROWS}))
                (loop $next
                    (i32.store (i32.const 0) (i32.add (i32.load (i32.const 0))
                        (block $caught (result i32)
                            (try_table (result i32) (catch $thrown $caught)
                                (call $f0 (local.get $left))))))
                    (br_if $next
                        (local.tee $left (i32.sub (local.get $left) (i32.const 1)))))))"#
    )
}

/// Returns the ratio of the sandbox's time to plain wasmtime's.
pub(super) fn measure() -> Result<f64, Failure> {
    let (plain, sandbox) = (BenchmarkSandbox::plain()?, Sandbox::new(None)?);
    println!("exception cost: frames, plain wasmtime (ns), sandbox (ns), ratio");
    let mut ratios = Vec::new();
    for depth in DEPTHS {
        let wasm = wat::parse_str(thrower(depth))?;
        let prepared = prepare(&wasm)?;
        let programs = [plain.load(&wasm)?, sandbox.load(&prepared.digest, || Ok(prepared.bytes))?];
        let mut best = [Duration::MAX; 2];
        for _ in 0..ROUNDS {
            for (best, program) in best.iter_mut().zip(&programs) {
                *best = cpu_time(program)?.min(*best);
            }
        }
        let [plain, sandbox] = best.map(|time| time.as_secs_f64() * 1e9 / f64::from(THROWS));
        println!("{depth:>3} {plain:>8.0} {sandbox:>8.0} {:>6.2}", sandbox / plain);
        ratios.push(sandbox / plain);
    }
    Ok(ratios[1])
}

fn cpu_time(program: &Program) -> Result<Duration, Failure> {
    let unit = Unit { args: vec!["thrower".to_owned()], seed: [1; 32], ..Unit::default() };
    Ok(run_guest(program, unit)?.1)
}
