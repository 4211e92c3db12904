//! Turns any program into a step program whose steps are short.
//!
//! The result suspends itself whenever it has done a fixed amount of work: it saves its call stack
//! to linear memory and returns from `manyhands_step`. The next step rebuilds the stack. Every run
//! does that at the same points, whether or not a checkpoint is taken, so a checkpoint changes
//! neither the outputs nor the work count. `suspend/SUSPEND.md` describes the design.

mod runtime;

use wasm_encoder::{CustomSection, ExportKind, MemorySection, MemoryType, Section as _};
use wasmparser::{ExternalKind, Parser, Payload};

use self::runtime::StepRuntime;
use crate::features::{self, Exceptions};
use crate::refusal::Refusal;
use crate::shape::{self, malformed};
use crate::suspend::{self, Calls};
use crate::{Kind, abi, checkpointable, interface, legacy, splice};

/// The estimated work of one step, about 20 ms.
pub const STEP_WORK: u32 = 1 << 26;

/// The custom section by which a module asks to be made resumable unless its job says otherwise.
const DEFAULT_SECTION: &str = "manyhands.checkpoint";

/// Makes checkpoints the default for the jobs of a module.
pub fn mark_as_default(wasm: &mut Vec<u8>) {
    CustomSection { name: DEFAULT_SECTION.into(), data: [].as_slice().into() }.append_to(wasm);
}

/// Whether [`mark_as_default`] has marked `wasm`.
#[must_use]
pub fn is_default(wasm: &[u8]) -> bool {
    let is_mark = |it| matches!(it, Ok(Payload::CustomSection(it)) if it.name() == DEFAULT_SECTION);
    Parser::new(0).parse_all(wasm).any(is_mark)
}

/// Returns a step program that computes what `wasm` does, and ends a step after about `step_work`
/// instructions. The steps of a program that has some already are split further.
///
/// # Errors
/// A [`Refusal`] if no sandbox accepts `wasm`, or if it has state that a checkpoint cannot hold.
pub fn transform(wasm: &[u8], step_work: u32) -> Result<Vec<u8>, Refusal> {
    transform_any(wasm, step_work).map_err(|refusal| refusal.named_by(wasm))
}

fn transform_any(wasm: &[u8], step_work: u32) -> Result<Vec<u8>, Refusal> {
    let exceptions = features::validate(wasm)?;
    let mut shape = shape::read(wasm)?;
    let kind = interface::check(&shape)?;
    // A command's start function becomes its `_initialize`.
    shape.start.take_if(|_| kind == Kind::Command);
    checkpointable::check(&shape)?;
    let converted = match exceptions {
        Exceptions::None => None,
        Exceptions::Some => legacy::convert(wasm, &shape)?,
    };
    rewrite(converted.as_deref().unwrap_or(wasm), kind, step_work)
}

fn rewrite(wasm: &[u8], kind: Kind, step_work: u32) -> Result<Vec<u8>, Refusal> {
    let shape = shape::read(wasm)?;
    let (entry, replaced): (_, &[&str]) = match kind {
        Kind::Command => (abi::ENTRY_COMMAND, &[abi::ENTRY_INITIALIZE, abi::ENTRY_WARM]),
        Kind::Step => (abi::ENTRY_STEP, &[]),
    };
    let mut exports = splice::exports(&shape, |name| name != entry && !replaced.contains(&name));
    let entry = shape.export(entry, ExternalKind::Func).ok_or(Refusal::NoEntry)?;
    let memory = shape.memories.first().ok_or(Refusal::NoMemory)?;
    let runtime = StepRuntime::new(&shape, memory, step_work);
    let calls = Calls::unbounded(&shape).map_err(|error| malformed(&error))?;
    let mut module = suspend::rewrite(wasm, &shape, &calls, &runtime)?;
    let spare_pages = runtime.add_to(&mut module, entry, kind);

    exports.export(abi::ENTRY_STEP, ExportKind::Func, runtime.step);
    for payload in Parser::new(0).parse_all(wasm) {
        if let Ok(Payload::StartSection { func, .. }) = payload {
            exports.export(abi::ENTRY_INITIALIZE, ExportKind::Func, func);
        }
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
        Payload::CustomSection(section) => section.name() == DEFAULT_SECTION,
        other => matches!(other, Payload::StartSection { .. }),
    })
}
