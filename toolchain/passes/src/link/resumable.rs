//! Turns any program into a step program whose steps are short.
//!
//! The result suspends itself whenever it has done a fixed amount of work: it saves its call stack
//! to linear memory and returns from `manyhands_step`. The next step rebuilds the stack. Every run
//! suspends at the same points, whether or not a checkpoint is taken, so a checkpoint changes
//! neither the outputs nor the work count. `suspend/SUSPEND.md` describes the design.

mod marker;
mod runtime;

use manyhands_wasm::features::{self, Exceptions};
use manyhands_wasm::info::ModuleInfo;
use manyhands_wasm::interface::{self, Kind};
use manyhands_wasm::refusal::Refusal;
use manyhands_wasm::{abi, checkpointable, legacy, splice};
use wasm_encoder::{ExportKind, MemorySection, MemoryType};
use wasmparser::{ExternalKind, Payload};

pub use self::marker::{is_default, mark_as_default, mark_for_sparse_polls};
use self::runtime::StepRuntime;
use crate::link::suspend::{self, CallGraph};

/// The estimated work of one step, about 20 ms.
pub const STEP_WORK: u32 = 1 << 26;

/// Returns an equivalent step program that ends each step after about `step_work` instructions. If
/// `wasm` is already a step program, its steps are split further.
///
/// # Errors
/// A [`Refusal`] if the sandbox would refuse `wasm`, or a checkpoint cannot store its state.
pub fn transform(wasm: &[u8], step_work: u32) -> Result<Vec<u8>, Refusal> {
    transform_inner(wasm, step_work).map_err(|refusal| refusal.with_function_name(wasm))
}

fn transform_inner(wasm: &[u8], step_work: u32) -> Result<Vec<u8>, Refusal> {
    let exceptions = features::validate(wasm)?;
    let mut info = ModuleInfo::read(wasm)?;
    let kind = interface::check(&info)?;
    // A command's start function becomes its `_initialize`.
    info.start_offset.take_if(|_| kind == Kind::Command);
    checkpointable::check(&info)?;
    let converted = match exceptions {
        Exceptions::Unused => None,
        Exceptions::Used => legacy::convert(wasm, &info)?,
    };
    rewrite(converted.as_deref().unwrap_or(wasm), kind, step_work)
}

fn rewrite(wasm: &[u8], kind: Kind, step_work: u32) -> Result<Vec<u8>, Refusal> {
    let info = ModuleInfo::read(wasm)?;
    let (entry, replaced): (_, &[&str]) = match kind {
        Kind::Command => (abi::ENTRY_COMMAND, &[abi::ENTRY_INITIALIZE, abi::ENTRY_WARM]),
        Kind::Step => (abi::ENTRY_STEP, &[]),
    };
    let mut exports = splice::exports(&info, |name| name != entry && !replaced.contains(&name));
    let entry = info.export(entry, ExternalKind::Func).ok_or(Refusal::NoEntry)?;
    let memory = info.memories.first().ok_or(Refusal::NoMemory)?;
    let runtime = StepRuntime::new(&info, memory, step_work);
    let calls = match marker::short_functions(wasm) {
        Some(short) => CallGraph::sparse(&info, &short)?,
        None => CallGraph::dense(&info)?,
    };
    let mut module = suspend::rewrite(wasm, &info, &calls, &runtime)?;
    let spare_pages = runtime.add_to(&mut module, entry, kind);

    exports.export(abi::ENTRY_STEP, ExportKind::Func, runtime.step);
    if let Some(start) = info.start_function {
        exports.export(abi::ENTRY_INITIALIZE, ExportKind::Func, start);
    }
    let mut memories = MemorySection::new();
    memories.memory(MemoryType {
        minimum: memory.initial + u64::from(spare_pages),
        maximum: None,
        memory64: false,
        shared: false,
        page_size_log2: None,
    });
    module.finish(&[&exports, &memories], |payload| match payload {
        Payload::CustomSection(section) => section.name() == marker::SECTION,
        other => matches!(other, Payload::StartSection { .. }),
    })
}
