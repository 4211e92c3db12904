//! Compares lowered modules with the originals on wasmtime's 64-bit memories and tables.
//!
//! Each module has one function for every instruction that takes an address, a table index or a
//! length. A case is a random sequence of calls. Addresses stay below 4 GiB, where lowering wraps.

use std::collections::BTreeSet;

use manyhands_passes::{memory32, serial};
use manyhands_test_support::campaign_size;
use rand_chacha::ChaCha8Rng;
use rand_core::{Rng as _, SeedableRng as _};
use wasmtime::{Config, Engine, Instance, Module, Store, Trap, Val};

/// Instructions without a memory immediate. `$A` and `$B` are addresses or indices, `$N` is a
/// length, and `$V` is any value. Each leaves an `i64`.
const OTHERS: [&str; 16] = [
    "(memory.size)",
    "(memory.grow $N)",
    "(memory.fill $A (i32.wrap_i64 $V) $N) $V",
    "(memory.copy $A $B $N) $V",
    "(memory.init $bytes $A (i32.const 1) (i32.and (i32.wrap_i64 $N) (i32.const 7))) $V",
    "(table.size)",
    "(table.grow (ref.func $double) $N)",
    "(i64.extend_i32_u (ref.is_null (table.get $N)))",
    "(table.set $N (ref.func $negate)) $V",
    "(table.fill $A (ref.null func) $N) $V",
    "(table.copy $A $B $N) $V",
    "(table.init $functions $N (i32.const 0) (i32.const 1)) $V",
    "(call_indirect (param i64) (result i64) $V $A)",
    "(return_call_indirect (param i64) (result i64) $V $A)",
    "(global.set $pointer $A) (global.get $pointer)",
    // In dead code, the operands may be missing or have any type.
    "(block (br 0) (i32.const 0) (i32.store) (i64.store $A $V)) $V",
];

macro_rules! memory_instructions {
    ($(@$set:ident $op:ident $({ $($field:ident: $ty:ty),* })? => $visit:ident $arity:tt)*) => {
        [$((stringify!($visit), stringify!($($($field)*)?))),*]
    };
}

/// The text of each instruction with a memory immediate, from wasmparser's own list.
fn accesses() -> BTreeSet<String> {
    let all = wasmparser::for_each_operator!(memory_instructions);
    let names = all.into_iter().filter(|(_, fields)| fields.starts_with("memarg"));
    let text = |visit: &str| {
        let name = visit.trim_start_matches("visit_").replacen('_', ".", 1);
        let name = name.replace("atomic_", "atomic.");
        let is_operation = name.contains("atomic.rmw");
        if is_operation { name.replacen('_', ".", 1) } else { name }
    };
    names.map(|(visit, _)| text(visit)).collect()
}

/// An expression that uses `instruction` at the address `address`, and leaves an `i64`.
fn access(instruction: &str, offset: u64, address: &str) -> String {
    let (ty, operation) = instruction.split_once('.').unwrap();
    let (value, to_i64) = match ty {
        "i32" => ("(i32.wrap_i64 $V)", "i64.extend_i32_u"),
        "i64" => ("$V", ""),
        "f32" => ("(f32.convert_i64_s $V)", "i32.reinterpret_f32 i64.extend_i32_u"),
        "f64" => ("(f64.convert_i64_s $V)", "i64.reinterpret_f64"),
        _ => (
            "(i64x2.splat $V)",
            "local.tee $vector i64x2.extract_lane 0 \
            local.get $vector i64x2.extract_lane 1 i64.const 3 i64.mul i64.add",
        ),
    };
    let lane = if operation.ends_with("_lane") { "1" } else { "" };
    let is_plain_load = operation.contains("load") && lane.is_empty();
    let operands = usize::from(!is_plain_load) + usize::from(operation.contains("cmpxchg"));
    let rest = if operation.contains("store") { "$V" } else { to_i64 };
    format!("({instruction} offset={offset} {lane} {address} {}) {rest}", value.repeat(operands))
}

/// A module that exports each of `bodies` under its number.
fn module(index: &str, bodies: &[String]) -> Vec<u8> {
    let function = |(number, body): (usize, &String)| {
        let operands = ["$A", "$B", "$N", "$V"].into_iter().zip(0..);
        let body = operands.fold(body.clone(), |body, (name, local)| {
            body.replace(name, &format!("(local.get {local})"))
        });
        format!(
            r#"(func (export "{number}") (param i64 i64 i64 i64) (result i64)
                (local $vector v128) {body})"#
        )
    };
    let functions: String = bodies.iter().enumerate().map(function).collect();
    let text = format!(
        r#"(module (memory (export "memory") {index} 1 3) (table {index} 6 12 funcref)
        (global $pointer (mut {index}) ({index}.const 0))
        (func $double (param i64) (result i64) (i64.shl (local.get 0) (i64.const 1)))
        (func $negate (param i64) (result i64) (i64.sub (i64.const 0) (local.get 0)))
        (elem ({index}.const 1) $double $negate) (elem $functions func $negate)
        (data ({index}.const 3) "\81\92\a3\b4\c5\d6\e7\f8 initial") (data $bytes "passive")
        {functions})"#
    );
    wat::parse_str(text).unwrap()
}

/// Runs the calls, and returns their results and the final memory.
fn run(module: &Module, calls: &[(usize, [u64; 4])]) -> (Vec<Result<i64, Trap>>, blake3::Hash) {
    let mut store = Store::new(module.engine(), ());
    let instance = Instance::new(&mut store, module, &[]).unwrap();
    let call = |(function, arguments): &(usize, [u64; 4])| {
        let function = instance.get_func(&mut store, &function.to_string()).unwrap();
        let mut result = [Val::I64(0)];
        let outcome =
            function.call(&mut store, &arguments.map(|it| Val::I64(it.cast_signed())), &mut result);
        outcome.map(|()| result[0].unwrap_i64()).map_err(|error| error.downcast().unwrap())
    };
    let results = calls.iter().map(call).collect();
    (results, blake3::hash(instance.get_memory(&mut store, "memory").unwrap().data(&store)))
}

fn compare(reference: &[u8], lowered: &[u8], functions: usize, random: &mut ChaCha8Rng) -> usize {
    let mut config = Config::new();
    config.wasm_memory64(true);
    let reference = Module::new(&Engine::new(&config).unwrap(), reference).unwrap();
    let lowered = Module::new(&Engine::new(config.wasm_memory64(false)).unwrap(), lowered).unwrap();
    let mut succeeded = BTreeSet::new();
    for _ in 0..20 {
        let mut pick = |large: &[u64]| match random.next_u64() % 8 {
            0 => large[random.next_u32() as usize % large.len()] - random.next_u64() % 20,
            1 => random.next_u64() % 64,
            _ => random.next_u64() % 4,
        };
        let addresses = [65_540, 196_610, u32::MAX.into()];
        let lengths = [65_540, (1 << 32) + 19, u64::MAX];
        let mut arguments = || [pick(&addresses), pick(&addresses), pick(&lengths), 0];
        let mut calls: Vec<_> = (0..5 * functions).map(|_| (0, arguments())).collect();
        for (function, [.., value]) in &mut calls {
            // Often a value that is also in memory, for the comparing instructions.
            *value = random.next_u64() * (random.next_u64() % 2);
            *function = random.next_u32() as usize % functions;
        }
        let (expected, actual) = (run(&reference, &calls), run(&lowered, &calls));
        for ((call, expected), actual) in calls.iter().zip(&expected.0).zip(&actual.0) {
            assert_eq!(actual, expected, "{call:?}");
            succeeded.extend(expected.is_ok().then_some(call.0));
        }
        assert_eq!(actual.1, expected.1);
    }
    succeeded.len()
}

#[test]
fn every_instruction_behaves_as_with_a_64_bit_memory() {
    let names: Vec<_> = accesses().into_iter().filter(|it| !it.contains("atomic")).collect();
    assert_eq!(names.len(), 45);
    for seed in 0..campaign_size(3, 100) {
        let mut random = ChaCha8Rng::seed_from_u64(seed);
        let mut bodies: Vec<_> = OTHERS.map(str::to_owned).into();
        bodies.extend(names.iter().map(|it| access(it, random.next_u64() % 24, "$A")));
        let reachable = bodies.len();
        for offset in [u32::MAX.into(), 1 << 32, u64::MAX] {
            bodies.push(access(&names[random.next_u32() as usize % names.len()], offset, "$A"));
        }
        let wide = module("i64", &bodies);
        let lowered = memory32::lower(&wide).unwrap().unwrap();
        assert_eq!(compare(&wide, &lowered, bodies.len(), &mut random), reachable, "seed {seed}");
    }
}

/// The engine is built without threads, so the reference is the same code with 32-bit addresses.
#[test]
fn atomic_instructions_behave_as_with_a_32_bit_memory() {
    let is_access = |name: &String| name.contains("atomic") && !name.starts_with("memory.");
    let names: Vec<_> = accesses().into_iter().filter(is_access).collect();
    assert_eq!(names.len(), 63);
    let with = |index, address| {
        module(index, &names.iter().map(|it| access(it, 8, address)).collect::<Vec<_>>())
    };
    let lowered = memory32::lower(&with("i64", "$A")).unwrap().unwrap();
    let [reference, lowered] =
        [with("i32", "(i32.wrap_i64 $A)"), lowered].map(|it| serial::lower(&it).unwrap().unwrap());
    let succeeded = compare(&reference, &lowered, names.len(), &mut ChaCha8Rng::seed_from_u64(0));
    assert_eq!(succeeded, names.len());
}
