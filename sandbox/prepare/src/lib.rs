//! Prepares a guest module: a pure function from the bytes that a scientist submits to the bytes
//! that every sandbox runs.
//!
//! Anyone can repeat preparation and compare digests, so a prepared module need not be trusted.
//! [`prepare`] guarantees that:
//!
//! 1. The module behaves identically on every machine: it uses only [`FEATURES`], imports only
//!    [`abi::IMPORTS`], and cannot observe machine-dependent NaN bits (`nan`).
//! 2. A step program can be checkpointed from outside: all mutable globals are exported
//!    (`sections`), and it never changes state that a checkpoint cannot store.
//! 3. The module maintains its own work count, exported as [`abi::WORK`] (`meter`).
//! 4. The output depends only on the input and the rules of [`PROFILES`]. Preparation is
//!    idempotent, so preparing a module again checks whether it is prepared.
//!
//! [`embedding`] adapts a prepared module to a browser's engine.

mod compat;
pub mod embedding;
pub mod internal;
mod local_types;
mod meter;
mod nan;
mod sections;
mod tuning;

pub use manyhands_wasm::abi;
#[doc(hidden)]
pub use manyhands_wasm::backtrace;
pub use manyhands_wasm::features::FEATURES;
use manyhands_wasm::features::{self, Exceptions};
use manyhands_wasm::info::{ModuleInfo, to_u32};
pub use manyhands_wasm::interface::Kind;
pub use manyhands_wasm::refusal::{Location, Refusal};
pub use manyhands_wasm::weight::{FUNCTION_ENTRY_WORK, work_of};
use manyhands_wasm::{checkpointable, interface, legacy};
use wasmparser::ExternalKind;

#[doc(hidden)]
pub use crate::compat::*;
use crate::meter::Metered;
pub use crate::tuning::fixups_to_branches;
#[doc(hidden)]
pub use crate::tuning::tune;

/// The supported sandbox profiles, in ascending order. Each job records one of them.
///
/// A higher profile allows everything that a lower profile does, and prepares those modules to the
/// same bytes. [`Report::profile_min`] is the profile that a module needs.
pub const PROFILES: [u32; 4] = [2, 3, 4, 5];

/// The lowest profile, which every host of this release supports.
pub const PROFILE: u32 = PROFILES[0];

/// The maximum size of a module, before and after preparation.
pub const MODULE_BYTES_MAX: usize = 256 << 20;

/// The maximum size of a prepared module under profile 2.
pub const MODULE_BYTES_MAX_2: usize = 64 << 20;

/// A prepared module and its digest.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Prepared {
    /// The module that the sandbox compiles.
    pub bytes: Vec<u8>,
    /// The BLAKE3 hash of `bytes`.
    pub digest: [u8; 32],
    /// Properties of the module.
    pub report: Report,
}

/// Properties of a module, collected during preparation.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Report {
    /// Whether the module is a command or a step program.
    pub kind: Kind,
    /// Whether the module has a warm-up phase: it is a step program that exports
    /// [`abi::ENTRY_WARM`].
    pub warms: bool,
    /// The lowest of [`PROFILES`] that allows this module.
    pub profile_min: u32,
    /// Size of the input module.
    pub given_bytes: usize,
    /// Number of functions that the module defines, excluding imports.
    pub functions: u32,
    /// Imported functions as `module.name`, sorted.
    pub imports: Vec<String>,
    /// Initial size of linear memory, in bytes.
    pub memory_bytes_min: u64,
    /// Declared maximum size of linear memory, in bytes.
    pub memory_bytes_max: Option<u64>,
    /// Number of mutable globals. A step program exports them all under reserved names.
    pub mutable_globals: u32,
    /// Number of points in the prepared code that canonicalise a NaN.
    pub nan_points: u32,
    /// Number of loops.
    pub loops: u32,
    /// Number of loops whose work is added at their exits instead of in each iteration.
    pub loops_settled: u32,
    /// Size of the prepared module.
    pub prepared_bytes: usize,
}

/// Validates `wasm` and rewrites it to be deterministic and metered.
///
/// # Errors
/// The first reason why a sandbox could not run the module, or could not run it deterministically.
pub fn prepare(wasm: &[u8]) -> Result<Prepared, Refusal> {
    prepare_inner(wasm).map_err(|refusal| refusal.with_function_name(wasm))
}

/// Checks a module's instructions, imports and exports, in a fraction of the time of [`prepare`].
///
/// # Errors
/// The [`Refusal`] that [`prepare`] would return for these checks.
#[doc(hidden)]
pub fn validate(wasm: &[u8]) -> Result<(), Refusal> {
    let result = features::validate(wasm).and_then(|_| interface::check(&ModuleInfo::read(wasm)?));
    result.map(drop).map_err(|refusal| refusal.with_function_name(wasm))
}

/// Adds a work counter as the last global, which is current whenever the module reads the clock.
/// Returns `None` if it never does. The result is an ordinary module that still needs [`prepare`].
///
/// # Errors
/// A [`Refusal`] if the module is invalid, or a function becomes too large.
#[doc(hidden)]
pub fn count_work_for_clock(wasm: &[u8]) -> Result<Option<Vec<u8>>, Refusal> {
    features::validate(wasm)?;
    let info = ModuleInfo::read(wasm)?;
    let Some((clock, _)) = info.wasi_import("clock_time_get") else { return Ok(None) };
    let converted = legacy::convert(wasm, &info)?;
    Ok(Some(meter::add_counter(converted.as_deref().unwrap_or(wasm), &info, Some(clock))?.bytes))
}

/// Removes the metering from a prepared module, so that a benchmark can measure its cost.
///
/// # Errors
/// A [`Refusal`] if `prepared` is malformed.
#[doc(hidden)]
pub fn without_metering(prepared: &[u8]) -> Result<Vec<u8>, Refusal> {
    Ok(meter::strip(prepared, &ModuleInfo::read(prepared)?)?.unwrap_or_else(|| prepared.to_vec()))
}

fn prepare_inner(wasm: &[u8]) -> Result<Prepared, Refusal> {
    if wasm.len() > MODULE_BYTES_MAX {
        return Err(Refusal::TooLarge { bytes: wasm.len(), bytes_max: MODULE_BYTES_MAX });
    }
    features::validate(wasm)?;
    let info = ModuleInfo::read(wasm)?;
    let Some(unmetered) = meter::strip(wasm, &info)? else { return prepare_unmetered(wasm) };
    // The module exports the work counter. Accept it only if stripping the metering and preparing
    // the rest reproduces the same bytes.
    let error = meter::reserved_name_error(&info);
    let Ok(prepared) = prepare_unmetered(&unmetered) else { return Err(error) };
    if prepared.bytes != sections::without_custom_sections(wasm)? {
        return Err(error);
    }
    Ok(Prepared { report: Report { given_bytes: wasm.len(), ..prepared.report }, ..prepared })
}

fn prepare_unmetered(wasm: &[u8]) -> Result<Prepared, Refusal> {
    let exceptions = features::validate(wasm)?;
    let info = ModuleInfo::read(wasm)?;
    let kind = interface::check(&info)?;
    if kind == Kind::Step {
        checkpointable::check(&info)?;
    }
    let converted = match exceptions {
        Exceptions::Unused => None,
        Exceptions::Used => legacy::convert(wasm, &info)?,
    };
    let Some(converted) = converted else { return rewrite(wasm, &info, kind) };
    features::validate_prepared(&converted)?;
    // Errors must refer to offsets in the input, not in the converted module.
    let mut converted_info = ModuleInfo::read(&converted)?;
    converted_info.body_offsets = info.body_offsets;
    let prepared = rewrite(&converted, &converted_info, kind)?;
    Ok(Prepared { report: Report { given_bytes: wasm.len(), ..prepared.report }, ..prepared })
}

/// Applies the rewriting passes to a module that has passed all checks.
fn rewrite(wasm: &[u8], info: &ModuleInfo<'_>, kind: Kind) -> Result<Prepared, Refusal> {
    let nan::Canonical { bytes, fixups, .. } = nan::canonicalise(wasm, info)?;
    let rewritten = sections::normalise(&bytes, info, kind)?;
    let Metered { bytes, loops, loops_settled } = meter::instrument(&rewritten, info)?;
    if bytes.len() > MODULE_BYTES_MAX {
        return Err(Refusal::TooLarge { bytes: bytes.len(), bytes_max: MODULE_BYTES_MAX });
    }
    // The added code may exceed a module-wide engine limit, such as the number of globals.
    let exceptions = features::validate_prepared(&bytes)?;
    let is_small = bytes.len() <= MODULE_BYTES_MAX_2;
    let warms = kind == Kind::Step && info.export(abi::ENTRY_WARM, ExternalKind::Func).is_some();
    let fits_profile_2 = is_small && exceptions == Exceptions::Unused && !warms;
    let mut imports: Vec<String> =
        info.imports.iter().map(|import| format!("{}.{}", import.module, import.name)).collect();
    imports.sort_unstable();
    imports.dedup();
    let memory = info.memories.first();
    let report = Report {
        kind,
        warms,
        profile_min: PROFILES[usize::from(!fits_profile_2)],
        given_bytes: wasm.len(),
        functions: info.defined_function_count(),
        imports,
        memory_bytes_min: memory.map_or(0, |m| m.initial * abi::PAGE_BYTES),
        memory_bytes_max: memory.and_then(|m| m.maximum).map(|pages| pages * abi::PAGE_BYTES),
        mutable_globals: to_u32(info.mutable_globals().count()),
        nan_points: fixups,
        loops,
        loops_settled,
        prepared_bytes: bytes.len(),
    };
    Ok(Prepared { digest: blake3::hash(&bytes).into(), report, bytes })
}
