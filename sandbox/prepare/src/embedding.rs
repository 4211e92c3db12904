//! Adapts a prepared module to an engine that can only call its functions, such as a browser's.
//!
//! The adapted module has the same results and work count as the prepared module. It enforces the
//! limits that wasmtime would enforce from outside, and exports accessors for the globals that
//! JavaScript cannot read exactly: vectors, and floats with NaN payloads.

use manyhands_wasm::abi;
use manyhands_wasm::info::{ModuleInfo, to_u32};
use manyhands_wasm::refusal::Refusal;
use manyhands_wasm::splice::{self, RawEntries, splice};
use wasm_encoder::{
    BlockType, CodeSection, ConstExpr, CustomSection, Encode as _, ExportKind, Function,
    FunctionSection, Instruction, InstructionSink, Section as _, SectionId, TableSection,
    TableType,
};
use wasmparser::{ExternalKind, FunctionBody, Operator, Payload, ValType};

use crate::{Kind, Prepared};

/// The custom section that holds the [`Layout`].
pub const LAYOUT_SECTION: &str = "manyhands:layout";

/// The accessor index of the last `memory.grow` failure: [`GROWTH_OVER_LIMIT`], [`GROWTH_FAILED`]
/// or 0. Indices `2n` and `2n + 1` are the 64-bit halves of global `n` in [`Layout::globals`].
pub const GROWTH_WORD: u32 = u32::MAX;
/// An allocation exceeded the unit's memory limit.
pub const GROWTH_OVER_LIMIT: u32 = 1;
/// The engine failed to allocate memory within the limit, and the guest trapped.
pub const GROWTH_FAILED: u32 = 2;

/// The export names of the appended functions, in order.
const HELPERS: [&str; 4] = ["manyhands:grow", "manyhands:get", "manyhands:set", "manyhands:trap"];
/// Their types: `[i32] -> [i32]`, `[i32] -> [i64]`, `[i32 i64] -> []` and `[] -> []`.
const HELPER_TYPES: &[u8] = b"\x60\x01\x7f\x01\x7f\x60\x01\x7f\x01\x7e\x60\x02\x7f\x7e\0\x60\0\0";

/// A guest function that the embedder calls.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Entry {
    /// The module's start function, exported so that it runs once the memory is accessible.
    Start,
    /// [`abi::ENTRY_COMMAND`].
    Command,
    /// [`abi::ENTRY_INITIALIZE`].
    Initialize,
    /// [`abi::ENTRY_WARM`].
    Warm,
    /// [`abi::ENTRY_STEP`].
    Step,
}

impl Entry {
    /// All entry points, in call order.
    const ALL: [Self; 5] = [Self::Start, Self::Command, Self::Initialize, Self::Warm, Self::Step];

    /// The export name.
    #[must_use]
    pub const fn name(self) -> &'static str {
        match self {
            Self::Start => "manyhands:start",
            Self::Command => abi::ENTRY_COMMAND,
            Self::Initialize => abi::ENTRY_INITIALIZE,
            Self::Warm => abi::ENTRY_WARM,
            Self::Step => abi::ENTRY_STEP,
        }
    }
}

/// The metadata that an embedder needs to run an adapted module.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Layout {
    /// The digest of the prepared module.
    pub digest: [u8; 32],
    /// The lowest profile that allows the module.
    pub profile_min: u32,
    /// The module's entry points, in call order.
    pub entries: Vec<Entry>,
    /// For each import, its position in [`abi::IMPORTS`].
    pub imports: Vec<u8>,
    /// The type of each checkpointed global, as a type tag of the checkpoint format.
    pub globals: Vec<u8>,
    /// The position of the work counter in `globals`.
    pub work: u32,
}

impl Layout {
    /// Decodes the contents of [`LAYOUT_SECTION`]. Returns `None` if they are malformed.
    #[must_use]
    pub fn decode(bytes: &[u8]) -> Option<Self> {
        let (digest, rest) = bytes.split_first_chunk()?;
        let mut reader = wasmparser::BinaryReader::new(rest, 0);
        let (profile_min, work) = (reader.read_var_u32().ok()?, reader.read_var_u32().ok()?);
        let mut list = || {
            let length = reader.read_var_u32().ok()?;
            reader.read_bytes(length as usize).ok().map(<[u8]>::to_vec)
        };
        let (entries, imports, globals) = (list()?, list()?, list()?);
        let entries = entries.iter().map(|tag| Entry::ALL.get(usize::from(*tag)).copied());
        let entries = entries.collect::<Option<_>>()?;
        Some(Self { digest: *digest, profile_min, entries, imports, globals, work })
    }

    fn encode(&self) -> Vec<u8> {
        let mut bytes = self.digest.to_vec();
        self.profile_min.encode(&mut bytes);
        self.work.encode(&mut bytes);
        let entries: Vec<u8> = self.entries.iter().map(|entry| *entry as u8).collect();
        for list in [&entries, &self.imports, &self.globals] {
            list.as_slice().encode(&mut bytes);
        }
        bytes
    }
}

/// Adapts `prepared` for units with a memory limit of `memory_bytes`.
///
/// # Errors
/// [`Refusal::NoRoom`] if the initial memory or a table already exceeds its limit.
pub fn embed(prepared: &Prepared, memory_bytes: u64) -> Result<Vec<u8>, Refusal> {
    let (wasm, info) = (&prepared.bytes, ModuleInfo::read(&prepared.bytes)?);
    if prepared.report.memory_bytes_min > memory_bytes {
        let message = "the module's initial memory exceeds the limit; raise the job's `memory`";
        return Err(Refusal::NoRoom { message: message.to_owned() });
    }
    if info.tables.iter().any(|(ty, _)| ty.initial > abi::TABLE_ENTRIES_MAX) {
        let message = format!("the module has a table of over {} entries", abi::TABLE_ENTRIES_MAX);
        return Err(Refusal::NoRoom { message });
    }
    let (first_helper, growth_global) = (to_u32(info.functions.len()), to_u32(info.globals.len()));
    let saved = saved_globals(&info);
    let types = RawEntries::copy(wasm, SectionId::Type, info.type_section.as_ref());
    let types = types.with_entries(HELPERS.len(), HELPER_TYPES);
    let mut globals = RawEntries::copy(wasm, SectionId::Global, info.global_section.as_ref());
    globals.push_mutable_global(wasm_encoder::ValType::I64, &ConstExpr::i64_const(0));

    let (mut functions, mut code) = (FunctionSection::new(), CodeSection::new());
    for (index, body) in info.defined_functions() {
        functions.function(info.functions[index as usize]);
        code.raw(&redirect_memory_grow(body, first_helper)?);
    }
    let mut exports = splice::exports(&info, |_| true);
    let declared_max = info.memories.first().and_then(|memory| memory.maximum);
    let grow = grow(memory_bytes / abi::PAGE_BYTES, declared_max, growth_global);
    let helpers = [grow, getter(&saved, growth_global), setter(&saved, growth_global), trap()];
    for ((number, name), helper) in (0..).zip(HELPERS).zip(&helpers) {
        functions.function(to_u32(info.types.len()) + number);
        exports.export(name, ExportKind::Func, first_helper + number);
        code.function(helper);
    }
    if let Some(start) = info.start_function {
        exports.export(Entry::Start.name(), ExportKind::Func, start);
    }
    let tables = bounded_tables(&info)?;
    let is_start = |payload: &Payload<'_>| matches!(payload, Payload::StartSection { .. });
    let mut module =
        splice(wasm, &[&types, &functions, &tables, &globals, &exports, &code], is_start)?;
    let data = layout(prepared, &info, &saved).encode().into();
    CustomSection { name: LAYOUT_SECTION.into(), data }.append_to(&mut module);
    Ok(module)
}

/// The index and type of each global that is exported under a reserved name, in export order.
fn saved_globals(info: &ModuleInfo<'_>) -> Vec<(u32, ValType)> {
    let reserved = info.exports.iter().filter(|e| e.name.starts_with(abi::RESERVED_PREFIX));
    reserved.map(|e| (e.index, info.globals[e.index as usize].0.content_type)).collect()
}

fn layout(prepared: &Prepared, info: &ModuleInfo<'_>, saved: &[(u32, ValType)]) -> Layout {
    let is_called = |entry: &Entry| match (entry, prepared.report.kind) {
        (Entry::Start, _) => info.start_function.is_some(),
        (Entry::Command, kind) => kind == Kind::Command,
        (_, kind) => kind == Kind::Step && info.export(entry.name(), ExternalKind::Func).is_some(),
    };
    let imports = info.imports.iter().filter_map(|import| {
        let mut signatures = (0..=u8::MAX).zip(abi::IMPORTS);
        signatures.find(|(_, sig)| sig.module == import.module && sig.name == import.name)
    });
    let tags = [ValType::I32, ValType::I64, ValType::F32, ValType::F64, ValType::V128];
    let tag = |ty| (1..).zip(tags).find(|(_, tagged)| *tagged == ty).map_or(0, |(tag, _)| tag);
    let work = info.export(abi::WORK, ExternalKind::Global);
    Layout {
        digest: prepared.digest,
        profile_min: prepared.report.profile_min,
        entries: Entry::ALL.into_iter().filter(is_called).collect(),
        imports: imports.map(|(position, _)| position).collect(),
        globals: saved.iter().map(|(_, ty)| tag(*ty)).collect(),
        work: to_u32(saved.iter().take_while(|(index, _)| Some(*index) != work).count()),
    }
}

fn bounded_tables(info: &ModuleInfo<'_>) -> Result<TableSection, Refusal> {
    let mut section = TableSection::new();
    for (ty, _) in &info.tables {
        let ty = TableType::try_from(*ty)?;
        let maximum = ty.maximum.unwrap_or(u64::MAX).min(abi::TABLE_ENTRIES_MAX);
        section.table(TableType { maximum: Some(maximum), ..ty });
    }
    Ok(section)
}

/// Returns the bytes of `body` with each `memory.grow` replaced by a call to function `grow`.
fn redirect_memory_grow(body: &FunctionBody<'_>, grow: u32) -> Result<Vec<u8>, Refusal> {
    let (original, start) = (body.as_bytes(), body.range().start);
    let (mut bytes, mut copied) = (Vec::with_capacity(original.len()), 0);
    let mut operators = body.get_operators_reader()?;
    while !operators.eof() {
        let (operator, offset) = operators.read_with_offset()?;
        if matches!(operator, Operator::MemoryGrow { .. }) {
            bytes.extend_from_slice(&original[copied..offset - start]);
            Instruction::Call(grow).encode(&mut bytes);
            copied = operators.original_position() - start;
        }
    }
    bytes.extend_from_slice(&original[copied..]);
    Ok(bytes)
}

/// Builds the replacement for `memory.grow`. It returns -1 at the job's limit or the declared
/// maximum, but traps if the engine fails: a guest must never observe a host's lack of memory.
fn grow(pages_max: u64, declared_max: Option<u64>, growth_global: u32) -> Function {
    let mut function = Function::new([]);
    let mut code = function.instructions();
    for (limit, is_job_limit) in [(pages_max, true), (declared_max.unwrap_or(pages_max), false)] {
        code.memory_size(0).i64_extend_i32_u().local_get(0).i64_extend_i32_u().i64_add();
        code.i64_const(limit.cast_signed()).i64_gt_u().if_(BlockType::Empty);
        if is_job_limit {
            code.i64_const(GROWTH_OVER_LIMIT.into()).global_set(growth_global);
        }
        code.i32_const(-1).return_().end();
    }
    code.local_get(0).memory_grow(0).local_tee(0).i32_const(-1).i32_eq().if_(BlockType::Empty);
    code.i64_const(GROWTH_FAILED.into()).global_set(growth_global).unreachable().end();
    code.local_get(0).end();
    function
}

/// Builds a function that runs `access` on the global and half that its first parameter selects.
fn accessor(
    saved: &[(u32, ValType)],
    growth_global: u32,
    access: impl Fn(&mut InstructionSink<'_>, u32, ValType, u8),
) -> Function {
    let mut function = Function::new([]);
    let mut code = function.instructions();
    let halves = (0..).step_by(2).zip(saved).flat_map(|(word, global): (u32, _)| {
        let halves = if global.1 == ValType::V128 { 0..2 } else { 0..1_u8 };
        halves.map(move |half| (word + u32::from(half), *global, half))
    });
    for (word, (index, ty), half) in halves.chain([(GROWTH_WORD, (growth_global, ValType::I64), 0)])
    {
        code.local_get(0).i32_const(word.cast_signed()).i32_eq().if_(BlockType::Empty);
        access(&mut code, index, ty, half);
        code.return_().end();
    }
    code.unreachable().end();
    function
}

fn getter(saved: &[(u32, ValType)], growth_global: u32) -> Function {
    accessor(saved, growth_global, |code, index, ty, half| {
        code.global_get(index);
        match ty {
            ValType::I32 => code.i64_extend_i32_u(),
            ValType::F32 => code.i32_reinterpret_f32().i64_extend_i32_u(),
            ValType::F64 => code.i64_reinterpret_f64(),
            ValType::V128 => code.i64x2_extract_lane(half),
            ValType::I64 | ValType::Ref(_) => code,
        };
    })
}

fn setter(saved: &[(u32, ValType)], growth_global: u32) -> Function {
    accessor(saved, growth_global, |code, index, ty, half| {
        match ty {
            ValType::I32 => code.local_get(1).i32_wrap_i64(),
            ValType::F32 => code.local_get(1).i32_wrap_i64().f32_reinterpret_i32(),
            ValType::F64 => code.local_get(1).f64_reinterpret_i64(),
            ValType::V128 => code.global_get(index).local_get(1).i64x2_replace_lane(half),
            ValType::I64 | ValType::Ref(_) => code.local_get(1),
        };
        code.global_set(index);
    })
}

/// Builds a trap with which an import ends the guest. Unlike an exception, it cannot be caught.
fn trap() -> Function {
    let mut function = Function::new([]);
    function.instructions().unreachable().end();
    function
}

#[cfg(test)]
mod tests {
    use manyhands_wasm::features;
    use wasmparser::Parser;

    use super::*;
    use crate::prepare;

    const STEP: &str = r#"(module
        (import "manyhands" "progress" (func (param i32)))
        (memory (export "memory") 2) (table 1 funcref)
        (global (mut f32) (f32.const 1)) (global (mut v128) (v128.const i64x2 1 2))
        (func (export "_initialize"))
        (func (export "manyhands_step") (result i32) (memory.grow (i32.const 1))))"#;

    #[test]
    fn adapted_module_is_valid_and_contains_its_layout() {
        let prepared = prepare(&wat::parse_str(STEP).unwrap()).unwrap();
        let module = embed(&prepared, 1 << 20).unwrap();
        features::validate_prepared(&module).unwrap();
        let section =
            Parser::new(0).parse_all(&module).find_map(|payload| match payload.unwrap() {
                Payload::CustomSection(section) => Some(section.data()),
                _ => None,
            });
        let section = section.unwrap();
        let layout = Layout::decode(section).unwrap();
        assert_eq!(layout.entries, [Entry::Initialize, Entry::Step]);
        assert_eq!((&layout.globals[..2], &layout.imports[..]), (&[3, 5][..], &[0][..]));
        assert_eq!((layout.digest, layout.globals[layout.work as usize]), (prepared.digest, 2));
        assert!((0..section.len()).all(|length| Layout::decode(&section[..length]).is_none()));
    }

    #[test]
    fn refuses_a_memory_that_starts_above_the_limit() {
        let prepared = prepare(&wat::parse_str(STEP).unwrap()).unwrap();
        assert!(embed(&prepared, abi::PAGE_BYTES).is_err());
    }
}
