//! What an exception costs that is thrown and caught: here, and in the plain engine.

use std::time::Duration;

use manyhands_prepare::prepare;
use manyhands_worker::sandbox::{Program, Sandbox, Unit, Yardstick};

use super::Failure;
use super::variant::on_own_thread;

/// Exceptions of one run.
const THROWN: u32 = 100_000;
const ROUNDS: usize = 9;
/// Calls between the one that throws and the one that catches, in the rows of the table; the second row is the figure:
/// with one function in between, as where a library's `throw` is called.
const BETWEEN: [usize; 4] = [0, 1, 4, 16];

/// Throws and catches through so many functions, each of which has something to do behind its call.
fn thrower(between: usize) -> String {
    let calls = (0..between).map(|index| {
        let callee = index + 1;
        format!(
            "(func $f{index} (param i32) (result i32)
                (i32.add (call $f{callee} (local.get 0)) (i32.const 1)))"
        )
    });
    let calls: String = calls.collect();
    format!(
        r#"(module (memory (export "memory") 1) (tag $thrown (param i32)) {calls}
            (func $f{between} (param i32) (result i32) (throw $thrown (local.get 0)))
            (func (export "_start") (local $left i32)
                (local.set $left (i32.const {THROWN}))
                (loop $next
                    (i32.store (i32.const 0) (i32.add (i32.load (i32.const 0))
                        (block $caught (result i32)
                            (try_table (result i32) (catch $thrown $caught)
                                (call $f0 (local.get $left))))))
                    (br_if $next
                        (local.tee $left (i32.sub (local.get $left) (i32.const 1)))))))"#
    )
}

/// How many times as long an exception takes here.
pub(super) fn measure() -> Result<f64, Failure> {
    let (plain, ours) = (Yardstick::plain()?, Sandbox::new(None)?);
    println!("an exception through functions, ns: plain engine, here");
    let mut ratios = Vec::new();
    for between in BETWEEN {
        let wasm = wat::parse_str(thrower(between))?;
        let prepared = prepare(&wasm)?;
        let programs = [plain.load(&wasm)?, ours.load(&prepared.digest, || Ok(prepared.bytes))?];
        let mut best = [Duration::MAX; 2];
        for _ in 0..ROUNDS {
            for (best, program) in best.iter_mut().zip(&programs) {
                *best = taken(program)?.min(*best);
            }
        }
        let [plain, here] = best.map(|taken| taken.as_secs_f64() * 1e9 / f64::from(THROWN));
        println!("{between:>3} {plain:>8.0} {here:>8.0} {:>6.2}", here / plain);
        ratios.push(here / plain);
    }
    Ok(ratios[1])
}

fn taken(program: &Program) -> Result<Duration, Failure> {
    let unit = Unit { args: vec!["thrower".to_owned()], seed: [1; 32], ..Unit::default() };
    Ok(on_own_thread(program, unit)?.1)
}
