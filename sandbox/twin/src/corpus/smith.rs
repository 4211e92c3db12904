//! Random guests from `wasm-smith`, with a driver that makes all their effects observable.
//!
//! A seed determines the guest. The driver calls its functions with NaN-heavy arguments, and stores
//! the results. Even seeds give step programs, whose state hash covers memory and globals. Odd
//! seeds give commands, which may also use the instructions that step programs may not, and finally
//! write their memory and globals to standard output. A fuel counter in the guest bounds loops and
//! calls.

mod driver;

use arbitrary::Unstructured;
use manyhands_prepare::Kind;
use wasm_encoder::ValType;
use wasm_smith::{Config, InstructionKind, InstructionKinds, Module};

use self::driver::Signature;
use crate::case::Case;

/// The number of random bytes from which a guest is generated.
const SEED_BYTES: usize = 4096;
/// The limit on loop iterations and calls.
const FUEL: u32 = 10_000;
/// The maximum number of functions that the driver calls.
const FUNCTIONS_MAX: u64 = 3;

/// The case's name, which is available without generating the guest.
pub(super) fn name(seed: u64) -> String {
    format!("smith/{seed:08}")
}

pub(super) fn throwing_name(seed: u64) -> String {
    format!("throwing/{seed:08}")
}

/// Generates the guest for `seed`.
#[must_use]
pub fn smith(seed: u64) -> Case {
    Case::new(name(seed), guest_wasm(seed, false))
}

/// Generates a guest for `seed` that throws and catches exceptions.
#[must_use]
pub fn throwing(seed: u64) -> Case {
    Case::new(throwing_name(seed), guest_wasm(seed, true))
}

/// A failure gives an empty module, which preparation refuses.
fn guest_wasm(seed: u64, throws: bool) -> Vec<u8> {
    let mut bytes = [0; SEED_BYTES];
    let mut hasher = blake3::Hasher::new_derive_key("manyhands twin smith v1");
    hasher.update(&seed.to_le_bytes());
    hasher.finalize_xof().fill(&mut bytes);
    let kind = if seed.is_multiple_of(2) { Kind::Step } else { Kind::Command };
    let mut entropy = Unstructured::new(&bytes);
    generate(kind, seed, throws, &mut entropy).unwrap_or_default()
}

fn generate(
    kind: Kind,
    seed: u64,
    throws: bool,
    entropy: &mut Unstructured<'_>,
) -> Option<Vec<u8>> {
    let signatures = signatures(entropy)?;
    let config = Config {
        exceptions_enabled: throws,
        min_tags: usize::from(throws),
        ..config(kind, seed, driver::skeleton(&signatures))
    };
    let mut module = Module::new(config, entropy).ok()?;
    module.ensure_termination(FUEL).ok()?;
    driver::add(&module.to_bytes(), kind, &signatures)
}

fn signatures(entropy: &mut Unstructured<'_>) -> Option<Vec<Signature>> {
    const TYPES: [ValType; 5] =
        [ValType::I32, ValType::I64, ValType::F32, ValType::F64, ValType::V128];
    let count = entropy.int_in_range(1..=FUNCTIONS_MAX).ok()?;
    let mut random_types = |length_max: usize| -> Option<Vec<ValType>> {
        let length = entropy.int_in_range(0..=length_max).ok()?;
        (0..length).map(|_| entropy.choose(&TYPES).ok().copied()).collect()
    };
    (0..count)
        .map(|_| Some(Signature { params: random_types(4)?, results: random_types(3)? }))
        .collect()
}

/// Generates small modules with only the features that preparation accepts.
fn config(kind: Kind, seed: u64, shape: Vec<u8>) -> Config {
    use InstructionKind::{Control, Memory, Numeric, Parametric, Variable, Vector};
    // Every third guest has no table or reference instructions, so it does more arithmetic.
    let allowed_instructions = match seed % 3 {
        0 => InstructionKinds::new(&[Numeric, Vector, Variable, Parametric, Memory, Control]),
        _ => InstructionKinds::all(),
    };
    Config {
        module_shape: Some(shape),
        allowed_instructions,
        // Bulk memory instructions can change tables and segments, which only commands may do.
        bulk_memory_enabled: kind == Kind::Command,
        // One guest in four may trap; the others run to completion.
        disallow_traps: !seed.is_multiple_of(4),
        allow_start_export: false,
        reference_types_enabled: false,
        exceptions_enabled: false,
        extended_const_enabled: false,
        gc_enabled: false,
        memory64_enabled: false,
        relaxed_simd_enabled: false,
        tail_call_enabled: false,
        threads_enabled: false,
        wide_arithmetic_enabled: false,
        max_data_segments: 4,
        max_element_segments: 4,
        max_elements: 8,
        max_funcs: 5,
        max_globals: 6,
        max_instructions: 150,
        max_table_elements: 64,
        max_types: 8,
        table_max_size_required: true,
        ..Config::default()
    }
}
