//! Adapts a prepared module to an engine that can only call its functions, such as a browser's.
//!
//! The result computes and counts exactly what the prepared module does. It enforces the limits that
//! wasmtime would enforce from outside, and exports accessors for the state that JavaScript cannot
//! read exactly: vectors, and the bits of NaNs.

use wasm_encoder::{
    BlockType, CodeSection, ConstExpr, CustomSection, Encode as _, ExportKind, Function,
    FunctionSection, GlobalType, Instruction, InstructionSink, Section as _, SectionId,
    TableSection, TableType,
};
use wasmparser::{ExternalKind, FunctionBody, Operator, Parser, Payload, ValType};

use crate::reencode::invalid;
use crate::refusal::Refusal;
use crate::shape::{self, Shape, count, malformed};
use crate::splice::{self, RawEntries, splice};
use crate::{Kind, Prepared, abi};

/// The custom section that holds the [`Layout`].
pub const LAYOUT_SECTION: &str = "manyhands:layout";

/// The word of the accessors that holds [`GROWTH_OVER_LIMIT`], [`GROWTH_FAILED`] or 0. Words
/// `2 * n` and `2 * n + 1` are the halves of global `n` of [`Layout::globals`].
pub const GROWTH_WORD: u32 = u32::MAX;
/// The unit's memory limit has refused an allocation.
pub const GROWTH_OVER_LIMIT: u32 = 1;
/// The engine has refused memory within the limit, and the guest has trapped.
pub const GROWTH_FAILED: u32 = 2;

/// The exports of the appended functions, in their order.
const HELPERS: [&str; 4] = ["manyhands:grow", "manyhands:get", "manyhands:set", "manyhands:trap"];
/// Their types: `[i32] -> [i32]`, `[i32] -> [i64]`, `[i32 i64] -> []` and `[] -> []`.
const HELPER_TYPES: &[u8] = b"\x60\x01\x7f\x01\x7f\x60\x01\x7f\x01\x7e\x60\x02\x7f\x7e\0\x60\0\0";

/// A function of the guest that the host calls.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Entry {
    /// The module's start function. As an export, it runs when its memory can be reached.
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
    /// In the order in which they are called.
    const ALL: [Self; 5] = [Self::Start, Self::Command, Self::Initialize, Self::Warm, Self::Step];

    /// The name of its export.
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

/// What a host needs to know about an embedded module.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Layout {
    /// The digest of the prepared module.
    pub digest: [u8; 32],
    /// The lowest profile that allows it.
    pub profile_min: u32,
    /// Its entry points, in the order in which they are called.
    pub entries: Vec<Entry>,
    /// For each import, its position in [`abi::IMPORTS`].
    pub imports: Vec<u8>,
    /// The type of each global of a checkpoint, as checkpoints number types.
    pub globals: Vec<u8>,
    /// The position of the work counter in `globals`.
    pub work: u32,
}

impl Layout {
    /// Reads the content of [`LAYOUT_SECTION`].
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
        let entries = entries.iter().map(|it| Entry::ALL.get(usize::from(*it)).copied());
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

/// Returns the module for units that may have `memory_bytes` of linear memory.
///
/// # Errors
/// If the module starts with more memory or table entries than a unit may have.
pub fn embed(prepared: &Prepared, memory_bytes: u64) -> Result<Vec<u8>, Refusal> {
    let (wasm, shape) = (&prepared.bytes, shape::read(&prepared.bytes)?);
    let is_oversized = shape.tables.iter().any(|(ty, _)| ty.initial > abi::TABLE_ENTRIES_MAX);
    if prepared.report.memory_bytes_min > memory_bytes || is_oversized {
        return Err(Refusal::NoRoom { message: "it starts beyond its limits".to_owned() });
    }
    let (first, growth) = (count(shape.functions.len()), count(shape.globals.len()));
    let (saved, start) = (saved_globals(&shape), start_function(wasm));
    let types = RawEntries::of(wasm, SectionId::Type, shape.type_section.as_ref());
    let types = types.with(HELPERS.len(), HELPER_TYPES);
    let mut globals = RawEntries::of(wasm, SectionId::Global, shape.global_section.as_ref());
    let mut global = Vec::new();
    GlobalType { val_type: wasm_encoder::ValType::I64, mutable: true, shared: false }
        .encode(&mut global);
    ConstExpr::i64_const(0).encode(&mut global);
    globals.push(&global);

    let (mut functions, mut code) = (FunctionSection::new(), CodeSection::new());
    for (index, body) in shape.own_functions() {
        functions.function(shape.functions[index as usize]);
        code.raw(&with_checked_growth(body, first)?);
    }
    let mut exports = splice::exports(&shape, |_| true);
    let declared = shape.memories.first().and_then(|memory| memory.maximum);
    let grow = grow(memory_bytes / abi::PAGE_BYTES, declared, growth);
    let helpers = [grow, getter(&saved, growth), setter(&saved, growth), trap()];
    for ((number, name), helper) in (0..).zip(HELPERS).zip(&helpers) {
        functions.function(count(shape.types.len()) + number);
        exports.export(name, ExportKind::Func, first + number);
        code.function(helper);
    }
    if let Some(start) = start {
        exports.export(Entry::Start.name(), ExportKind::Func, start);
    }
    let tables = bounded_tables(&shape)?;
    let is_start = |payload: &Payload<'_>| matches!(payload, Payload::StartSection { .. });
    let mut module =
        splice(wasm, &[&types, &functions, &tables, &globals, &exports, &code], is_start)?;
    let data = layout(prepared, &shape, &saved).encode().into();
    CustomSection { name: LAYOUT_SECTION.into(), data }.append_to(&mut module);
    Ok(module)
}

/// The index and type of each global with a reserved name, in the order of the exports.
fn saved_globals(shape: &Shape<'_>) -> Vec<(u32, ValType)> {
    let reserved = shape.exports.iter().filter(|it| it.name.starts_with(abi::RESERVED_PREFIX));
    reserved.map(|it| (it.index, shape.globals[it.index as usize].0.content_type)).collect()
}

fn start_function(wasm: &[u8]) -> Option<u32> {
    Parser::new(0).parse_all(wasm).find_map(|payload| match payload {
        Ok(Payload::StartSection { func, .. }) => Some(func),
        _ => None,
    })
}

fn layout(prepared: &Prepared, shape: &Shape<'_>, saved: &[(u32, ValType)]) -> Layout {
    let is_called = |entry: &Entry| match (entry, prepared.report.kind) {
        (Entry::Start, _) => shape.start.is_some(),
        (Entry::Command, kind) => kind == Kind::Command,
        (_, kind) => kind == Kind::Step && shape.export(entry.name(), ExternalKind::Func).is_some(),
    };
    let imports = shape.imports.iter().filter_map(|import| {
        let mut known = (0..=u8::MAX).zip(abi::IMPORTS);
        known.find(|(_, it)| it.module == import.module && it.name == import.name)
    });
    let tags = [ValType::I32, ValType::I64, ValType::F32, ValType::F64, ValType::V128];
    let tag = |ty| (1..).zip(tags).find(|(_, it)| *it == ty).map_or(0, |(tag, _)| tag);
    let work = shape.export(abi::WORK, ExternalKind::Global);
    Layout {
        digest: prepared.digest,
        profile_min: prepared.report.profile_min,
        entries: Entry::ALL.into_iter().filter(is_called).collect(),
        imports: imports.map(|(position, _)| position).collect(),
        globals: saved.iter().map(|(_, ty)| tag(*ty)).collect(),
        work: count(saved.iter().take_while(|(index, _)| Some(*index) != work).count()),
    }
}

fn bounded_tables(shape: &Shape<'_>) -> Result<TableSection, Refusal> {
    let mut section = TableSection::new();
    for (ty, _) in &shape.tables {
        let ty = TableType::try_from(*ty).map_err(|error| invalid(&error))?;
        let maximum = ty.maximum.unwrap_or(u64::MAX).min(abi::TABLE_ENTRIES_MAX);
        section.table(TableType { maximum: Some(maximum), ..ty });
    }
    Ok(section)
}

/// The bytes of `body`, with a call of function `grow` in place of each `memory.grow`.
fn with_checked_growth(body: &FunctionBody<'_>, grow: u32) -> Result<Vec<u8>, Refusal> {
    let (given, start) = (body.as_bytes(), body.range().start);
    let (mut bytes, mut copied) = (Vec::with_capacity(given.len()), 0);
    let mut operators = body.get_operators_reader().map_err(|error| malformed(&error))?;
    while !operators.eof() {
        let (operator, offset) = operators.read_with_offset().map_err(|error| malformed(&error))?;
        if matches!(operator, Operator::MemoryGrow { .. }) {
            bytes.extend_from_slice(&given[copied..offset - start]);
            Instruction::Call(grow).encode(&mut bytes);
            copied = operators.original_position() - start;
        }
    }
    bytes.extend_from_slice(&given[copied..]);
    Ok(bytes)
}

/// `memory.grow` within the limits. A guest must never see that this machine is short of memory.
fn grow(pages_max: u64, declared_max: Option<u64>, growth: u32) -> Function {
    let mut function = Function::new([]);
    let mut code = function.instructions();
    for (bound, is_limit) in [(pages_max, true), (declared_max.unwrap_or(pages_max), false)] {
        code.memory_size(0).i64_extend_i32_u().local_get(0).i64_extend_i32_u().i64_add();
        code.i64_const(bound.cast_signed()).i64_gt_u().if_(BlockType::Empty);
        if is_limit {
            code.i64_const(GROWTH_OVER_LIMIT.into()).global_set(growth);
        }
        code.i32_const(-1).return_().end();
    }
    code.local_get(0).memory_grow(0).local_tee(0).i32_const(-1).i32_eq().if_(BlockType::Empty);
    code.i64_const(GROWTH_FAILED.into()).global_set(growth).unreachable().end();
    code.local_get(0).end();
    function
}

/// A function that runs `access` for the global and the half that its first parameter selects.
fn accessor(
    saved: &[(u32, ValType)],
    growth: u32,
    access: impl Fn(&mut InstructionSink<'_>, (u32, ValType), u8),
) -> Function {
    let mut function = Function::new([]);
    let mut code = function.instructions();
    let halves = (0..).step_by(2).zip(saved).flat_map(|(word, global): (u32, _)| {
        let halves = if global.1 == ValType::V128 { 0..2 } else { 0..1_u8 };
        halves.map(move |half| (word + u32::from(half), *global, half))
    });
    for (word, global, half) in halves.chain([(GROWTH_WORD, (growth, ValType::I64), 0)]) {
        code.local_get(0).i32_const(word.cast_signed()).i32_eq().if_(BlockType::Empty);
        access(&mut code, global, half);
        code.return_().end();
    }
    code.unreachable().end();
    function
}

fn getter(saved: &[(u32, ValType)], growth: u32) -> Function {
    accessor(saved, growth, |code, (index, ty), half| {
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

fn setter(saved: &[(u32, ValType)], growth: u32) -> Function {
    accessor(saved, growth, |code, (index, ty), half| {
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

/// Ends a guest from inside an import. An exception would not do: the guest could catch it.
fn trap() -> Function {
    let mut function = Function::new([]);
    function.instructions().unreachable().end();
    function
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{features, prepare};

    const STEP: &str = r#"(module
        (import "manyhands" "progress" (func (param i32)))
        (memory (export "memory") 2) (table 1 funcref)
        (global (mut f32) (f32.const 1)) (global (mut v128) (v128.const i64x2 1 2))
        (func (export "_initialize"))
        (func (export "manyhands_step") (result i32) (memory.grow (i32.const 1))))"#;

    #[test]
    fn result_is_valid_and_describes_itself() {
        let prepared = prepare(&wat::parse_str(STEP).unwrap()).unwrap();
        let module = embed(&prepared, 1 << 20).unwrap();
        features::validate_prepared(&module).unwrap();
        let section = Parser::new(0).parse_all(&module).find_map(|it| match it.unwrap() {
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
