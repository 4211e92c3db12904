//! Guests that apply every float instruction to every class of operand, and expose the result bits
//! in every possible way.
//!
//! A *route* is a code path from a result to bits in memory, such as a store, a call or a lane
//! extraction. There is one guest for each instruction and route. It applies the instruction to all
//! pairs of operands (signalling and quiet NaNs of both signs with several payloads, zeros,
//! infinities, subnormals), so its state hash covers everything that a program could observe.

mod instructions;
mod operands;
mod routes;

use self::instructions::Instruction;
use self::routes::Route;
use crate::case::Case;

/// The address of the first result. The operands are below it.
const RESULTS_START: usize = 4096;
/// The space for each result.
const RESULT_BYTES: usize = 16;

/// The float guests whose names start with `prefix`. The others are not generated, since in an
/// emulator that would take longer than running a few.
#[must_use]
pub fn floats(prefix: &str) -> Vec<Case> {
    let mut cases = Vec::new();
    let mut add = |instruction: &Instruction, name: &str, wat: &dyn Fn() -> String| {
        let name = format!("floats/{}/{name}", instruction.name);
        if name.starts_with(prefix) {
            // Invalid text gives an empty module, which preparation refuses.
            cases.push(Case::new(name, wat::parse_str(wat()).unwrap_or_default()));
        }
    };
    for instruction in &instructions::all() {
        for route in routes::for_shape(instruction.result) {
            add(instruction, route.name, &|| loop_guest(instruction, &route));
        }
        if instruction.traps {
            // A trap ends the guest, so each operand needs a separate guest.
            for index in 0..operands::COUNT {
                let name = format!("operand-{index}");
                add(instruction, &name, &|| single_operand_guest(instruction, index));
            }
        } else {
            add(instruction, "constants", &|| constant_guest(instruction));
        }
    }
    cases
}

/// A step program with this step body. `$at` holds the address of the next result.
fn module(step: &str) -> String {
    format!(
        r#"(module
            (memory (export "memory") 1)
            {data}
            {declarations}
            (func (export "manyhands_step") (result i32)
                (local $i i32) (local $j i32) (local $at i32)
                (local $f32 f32) (local $f64 f64) (local $v128 v128)
                (local.set $at (i32.const {RESULTS_START}))
                {step}
                (i32.const 1)))"#,
        data = operands::data(),
        declarations = routes::DECLARATIONS,
    )
}

/// Applies an instruction to all operands, read from memory.
fn loop_guest(instruction: &Instruction, route: &Route) -> String {
    let operands: Vec<String> = instruction
        .params
        .iter()
        .zip(["$i", "$j"])
        .map(|(shape, index)| operands::load(*shape, index))
        .collect();
    let body = route.apply(&instruction.apply(&operands));
    let count = operands::COUNT;
    let increment = |index: &str, count: usize| {
        format!(
            "(i32.lt_u (local.tee {index} (i32.add (local.get {index}) (i32.const 1)))
                (i32.const {count}))"
        )
    };
    // A unary instruction needs only one iteration of the inner loop.
    let inner_count = if instruction.params.len() == 2 { count } else { 1 };
    module(&format!(
        "(loop $all
            (local.set $j (i32.const 0))
            (loop $pairs
                {body}
                (local.set $at (i32.add (local.get $at) (i32.const {RESULT_BYTES})))
                (br_if $pairs {}))
            (br_if $all {}))",
        increment("$j", inner_count),
        increment("$i", count),
    ))
}

/// Applies an instruction to one operand, read from memory.
fn single_operand_guest(instruction: &Instruction, index: usize) -> String {
    let operands: Vec<String> =
        instruction.params.iter().map(|shape| operands::load(*shape, "$i")).collect();
    let expression = instruction.apply(&operands);
    let routes = routes::for_shape(instruction.result);
    let body = routes.first().map(|route| route.apply(&expression)).unwrap_or_default();
    module(&format!("(local.set $i (i32.const {index})) {body}"))
}

/// Applies an instruction to constants, which the compiler may fold.
fn constant_guest(instruction: &Instruction) -> String {
    let routes = routes::for_shape(instruction.result);
    let body =
        |expression: &str| routes.first().map(|route| route.apply(expression)).unwrap_or_default();
    let second_count = if instruction.params.len() == 2 { operands::COUNT } else { 1 };
    let mut step = String::new();
    for i in 0..operands::COUNT {
        for j in 0..second_count {
            let operands: Vec<String> = instruction
                .params
                .iter()
                .zip([i, j])
                .map(|(shape, index)| operands::constant(*shape, index))
                .collect();
            step += &body(&instruction.apply(&operands));
            step +=
                &format!("(local.set $at (i32.add (local.get $at) (i32.const {RESULT_BYTES})))\n");
        }
    }
    module(&step)
}

#[cfg(test)]
mod tests {
    use manyhands_prepare::prepare;

    use super::*;

    /// A guest that is invalid would silently test nothing.
    #[test]
    fn every_guest_is_accepted() {
        for case in floats("") {
            assert!(!case.wasm.is_empty(), "{} is not valid text", case.name);
            if let Err(refusal) = prepare(&case.wasm) {
                panic!("{}: {refusal}", case.name);
            }
        }
    }
}
