//! Prepares a guest module: a pure function from the bytes that a scientist registers to the bytes
//! that every sandbox runs.
//!
//! Anyone can redo it and compare digests, so nobody has to trust who prepared a module. Three
//! promises hold for what [`prepare`] returns:
//!
//! 1. it uses only the instructions of the allow-list ([`features`](FEATURES)) and imports only what the
//!    sandbox implements ([`abi`]), and no bits of a NaN that the machine chose can be seen, so that it
//!    means the same on every machine;
//! 2. a *step* module can be checkpointed from outside: every mutable global is exported, and nothing
//!    that a checkpoint could not hold ever changes;
//! 3. it counts its own work, equally on every machine, under a reserved name ([`abi::WORK`]);
//! 4. the result is reproducible (it depends on the input and the rules of [`PROFILES`] only) and idempotent
//!    (preparing it again changes nothing), so "is this prepared?" is answered by preparing it.
//!
//! Map: `features` is the allow-list and names what is refused; `shape` reads what a module declares;
//! `interface` checks imports, exports, memory and kind; `checkpointable` checks promise 2; `legacy`
//! turns exceptions in their older encoding into the newer one; `nan`
//! makes NaNs canonical; `rewrite` writes the result, and `meter` lets it count its work; `refusal` says
//! what is wrong with a module and where, with the functions' `names`. `clock`, `serial`,
//! `stack`, `interpreter` and `resumable` are no part of it: they change what a scientist registers.
//! `embedding` adapts a prepared module to a browser's engine.
//! Passes write their output with `splice` (copies bytes) or `reencode` (renumbers functions).

pub mod abi;
mod call_graph;
mod checkpointable;
pub mod clock;
pub mod embedding;
mod features;
mod interface;
pub mod interpreter;
mod legacy;
mod long_double;
mod meter;
mod names;
mod nan;
mod reencode;
mod refusal;
pub mod resumable;
mod rewrite;
pub mod serial;
mod shape;
mod splice;
pub mod stack;
mod suspend;
mod wants;

use std::fmt;

use wasmparser::ExternalKind;

use crate::features::Exceptions;
pub use crate::features::FEATURES;
pub use crate::long_double::{LongDoubleCall, long_double_call};
use crate::meter::Metered;
pub use crate::meter::{CALLED, work_of};
pub use crate::nan::branches::with_branches;
pub use crate::refusal::{Location, Refusal};
use crate::shape::Shape;
pub use crate::wants::{Want, wants};

#[doc(hidden)]
pub type Place = Location;

/// The numbers of the rules that this crate applies, lowest first; a job records one of them.
///
/// A module that a lower profile allows is prepared to the same bytes under each higher one. So a higher
/// number allows more, and [`Report::profile_min`] says which one a module needs.
pub const PROFILES: [u32; 4] = [2, 3, 4, 5];

/// The lowest profile, which every host of this release knows.
pub const PROFILE: u32 = PROFILES[0];

/// The largest module that is accepted, before and after preparation.
pub const MODULE_BYTES_MAX: usize = 256 << 20;

/// The largest prepared module that profile 2 allows.
pub const MODULE_BYTES_MAX_2: usize = 64 << 20;

/// How a guest program is driven.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Kind {
    /// Exports `_start` and runs once from beginning to end.
    Command,
    /// Exports `manyhands_step` and is called until it says that it is done.
    Step,
}

impl fmt::Display for Kind {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Command => "command",
            Self::Step => "step",
        })
    }
}

/// A module that is fit to run, and its name.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Prepared {
    /// The module that the sandbox compiles.
    pub bytes: Vec<u8>,
    /// BLAKE3 of `bytes`.
    pub digest: [u8; 32],
    /// What was seen on the way.
    pub report: Report,
}

/// What preparation learned about a module.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Report {
    /// How the program is driven.
    pub kind: Kind,
    /// Whether it does something once for all units of a job.
    pub warms: bool,
    /// The lowest of [`PROFILES`] that allows this module.
    pub profile_min: u32,
    /// Size of the module as given.
    pub given_bytes: usize,
    /// Functions defined by the module, imports not counted.
    pub functions: u32,
    /// Imported functions as `module.name`, sorted.
    pub imports: Vec<String>,
    /// Linear memory at the start, in bytes.
    pub memory_bytes_min: u64,
    /// The most linear memory that the module declares, in bytes; `None` if it leaves that open.
    pub memory_bytes_max: Option<u64>,
    /// Mutable globals, all exported under reserved names if the kind is [`Kind::Step`].
    pub mutable_globals: u32,
    /// Points in the prepared code where a NaN is made canonical, because its bits could be seen.
    pub nan_points: u32,
    /// Loops of the module.
    pub loops: u32,
    /// Those of them that pay for the counting of work where they are left, not in each iteration.
    pub loops_settled: u32,
    /// Size of the prepared module.
    pub prepared_bytes: usize,
}

/// Checks `wasm` and returns the module that sandboxes run instead of it.
///
/// # Errors
/// A [`Refusal`] that names the first thing found that a sandbox could not run, or could not run
/// equally on every machine.
pub fn prepare(wasm: &[u8]) -> Result<Prepared, Refusal> {
    prepare_any(wasm).map_err(|refusal| refusal.named_by(wasm))
}

/// Checks a module's instructions, imports and exports, in a fraction of the time of [`prepare`].
///
/// # Errors
/// The [`Refusal`] that [`prepare`] would give for them.
#[doc(hidden)]
pub fn validate(wasm: &[u8]) -> Result<(), Refusal> {
    let checked = features::validate(wasm).and_then(|_| interface::check(&shape::read(wasm)?));
    checked.map(drop).map_err(|refusal| refusal.named_by(wasm))
}

fn prepare_any(wasm: &[u8]) -> Result<Prepared, Refusal> {
    if wasm.len() > MODULE_BYTES_MAX {
        return Err(Refusal::TooLarge { bytes: wasm.len(), bytes_max: MODULE_BYTES_MAX });
    }
    features::validate(wasm)?;
    let shape = shape::read(wasm)?;
    let Some(unmetered) = meter::strip(wasm, &shape)? else { return prepare_unmetered(wasm) };
    // It is metered already, or it only looks so: then preparing what is left makes another module.
    let prepared = prepare_unmetered(&unmetered).map_err(|_not_ours| meter::reserved(&shape))?;
    if prepared.bytes != rewrite::without_custom_sections(wasm)? {
        return Err(meter::reserved(&shape));
    }
    Ok(Prepared { report: Report { given_bytes: wasm.len(), ..prepared.report }, ..prepared })
}

fn prepare_unmetered(wasm: &[u8]) -> Result<Prepared, Refusal> {
    let exceptions = features::validate(wasm)?;
    let shape = shape::read(wasm)?;
    let kind = interface::check(&shape)?;
    if kind == Kind::Step {
        checkpointable::check(&shape)?;
    }
    let converted = match exceptions {
        Exceptions::None => None,
        Exceptions::Some => legacy::convert(wasm, &shape)?,
    };
    let Some(converted) = converted else { return write(wasm, &shape, kind) };
    features::validate_prepared(&converted).map_err(no_room)?;
    // Locations are those of the module as it was given.
    let bodies = shape.bodies;
    let prepared = write(&converted, &Shape { bodies, ..shape::read(&converted)? }, kind)?;
    Ok(Prepared { report: Report { given_bytes: wasm.len(), ..prepared.report }, ..prepared })
}

/// Writes what sandboxes run instead of a module that has passed all checks.
fn write(wasm: &[u8], shape: &Shape<'_>, kind: Kind) -> Result<Prepared, Refusal> {
    let nan::Canonical { bytes, points } = nan::canonicalise(wasm, shape)?;
    let rewritten = rewrite::rewrite(&bytes, shape, kind)?;
    let Metered { bytes, loops, loops_settled } = meter::instrument(&rewritten, shape)?;
    if bytes.len() > MODULE_BYTES_MAX {
        return Err(Refusal::TooLarge { bytes: bytes.len(), bytes_max: MODULE_BYTES_MAX });
    }
    // Limits on the whole module, as on the number of its globals: what no engine takes must not be
    // registered either.
    let exceptions = features::validate_prepared(&bytes).map_err(no_room)?;
    let is_small = bytes.len() <= MODULE_BYTES_MAX_2;
    let warms = kind == Kind::Step && shape.export(abi::ENTRY_WARM, ExternalKind::Func).is_some();
    let is_old = is_small && exceptions == Exceptions::None && !warms;
    let report = Report {
        warms,
        profile_min: PROFILES[usize::from(!is_old)],
        nan_points: points,
        loops,
        loops_settled,
        prepared_bytes: bytes.len(),
        ..declared(wasm, shape, kind)
    };
    Ok(Prepared { digest: blake3::hash(&bytes).into(), report, bytes })
}

fn no_room(message: String) -> Refusal {
    Refusal::NoRoom { message }
}

/// What a module declares, before anything is put in.
fn declared(wasm: &[u8], shape: &Shape<'_>, kind: Kind) -> Report {
    let mut imports: Vec<String> =
        shape.imports.iter().map(|i| format!("{}.{}", i.module, i.name)).collect();
    imports.sort_unstable();
    imports.dedup();
    let memory = shape.memories.first();
    Report {
        kind,
        warms: false,
        profile_min: PROFILE,
        given_bytes: wasm.len(),
        functions: shape.functions_defined(),
        imports,
        memory_bytes_min: memory.map_or(0, |m| m.initial * abi::PAGE_BYTES),
        memory_bytes_max: memory.and_then(|m| m.maximum).map(|pages| pages * abi::PAGE_BYTES),
        mutable_globals: u32::try_from(shape.mutable_globals().count()).unwrap_or(u32::MAX),
        nan_points: 0,
        loops: 0,
        loops_settled: 0,
        prepared_bytes: wasm.len(),
    }
}
