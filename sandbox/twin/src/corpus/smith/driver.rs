//! The driver of a generated guest: an entry point that calls the generated functions and stores
//! their results.
//!
//! The driver is appended to sections that are otherwise copied byte for byte, so that only
//! `wasm-smith` decides how the guest itself is encoded.

use manyhands_prepare::{Kind, abi};
use wasm_encoder::{
    BlockType, CodeSection, ConstExpr, Encode, EntityType, ExportKind, ExportSection, Function,
    FunctionSection, GlobalType, Ieee32, Ieee64, ImportSection, InstructionSink, MemArg,
    MemorySection, MemoryType, Module, RawSection, TypeSection, ValType,
};
use wasmparser::{Parser, Payload};

/// The address of the results, which take 16 bytes each.
const RESULTS_START: i32 = 32 << 10;
/// The address to which a command finally copies its globals, 16 bytes each.
const GLOBALS_START: i32 = 48 << 10;
/// The address of the `iovec` for a command's final write.
const IOVEC: i32 = 60 << 10;
/// The number of steps of a step program.
const STEPS: i32 = 3;
const PAGES_MIN: u64 = 1;
const PAGES_MAX: u64 = 3;

pub(super) struct Signature {
    pub(super) params: Vec<ValType>,
    pub(super) results: Vec<ValType>,
}

/// The imports and exports that `wasm-smith` must give the guest: the driver's one import, a
/// memory, and a function for each signature.
pub(super) fn skeleton(signatures: &[Signature]) -> Vec<u8> {
    let (mut types, mut functions) = (TypeSection::new(), FunctionSection::new());
    let (mut exports, mut code) = (ExportSection::new(), CodeSection::new());
    types.ty().function([ValType::I32; 4], [ValType::I32]);
    for (index, Signature { params, results }) in (1..).zip(signatures) {
        types.ty().function(params.iter().copied(), results.iter().copied());
        functions.function(index);
        exports.export(&format!("f{index}"), ExportKind::Func, index);
        let mut body = Function::new([]);
        body.instructions().unreachable().end();
        code.function(&body);
    }
    exports.export("memory", ExportKind::Memory, 0);
    let mut imports = ImportSection::new();
    imports.import(abi::WASI, "fd_write", EntityType::Function(0));
    let mut memories = MemorySection::new();
    memories.memory(MemoryType {
        minimum: PAGES_MIN,
        maximum: Some(PAGES_MAX),
        memory64: false,
        shared: false,
        page_size_log2: None,
    });
    let mut module = Module::new();
    module.section(&types).section(&imports).section(&functions);
    module.section(&memories).section(&exports).section(&code);
    module.finish()
}

/// Adds the driver for `kind` to a guest. Returns `None` if the guest cannot be parsed.
pub(super) fn add(wasm: &[u8], kind: Kind, signatures: &[Signature]) -> Option<Vec<u8>> {
    let guest = Guest::read(wasm)?;
    let (name, entry_type) = match kind {
        Kind::Command => (abi::ENTRY_COMMAND, vec![0x60, 0, 0]),
        Kind::Step => (abi::ENTRY_STEP, vec![0x60, 0, 1, 0x7f]),
    };
    let mut export = encoded(name);
    ExportKind::Func.encode(&mut export);
    guest.functions.encode(&mut export);
    let mut counter = Vec::new();
    GlobalType { val_type: ValType::I32, mutable: true, shared: false }.encode(&mut counter);
    ConstExpr::i32_const(0).encode(&mut counter);

    let mut module = Module::new();
    for payload in Parser::new(0).parse_all(wasm) {
        let Some((id, range)) = payload.ok()?.as_section() else { continue };
        let data = &wasm[range];
        let extended = match id {
            1 => append(data, &entry_type)?,
            3 => append(data, &encoded(guest.types))?,
            6 => append(data, &counter)?,
            7 => append(data, &export)?,
            10 => append(data, &encoded(entry_point(kind, signatures, &guest)))?,
            _ => data.to_vec(),
        };
        module.section(&RawSection { id, data: &extended });
    }
    Some(module.finish())
}

fn encoded(item: impl Encode) -> Vec<u8> {
    let mut bytes = Vec::new();
    item.encode(&mut bytes);
    bytes
}

/// Appends `item` to a section, and increments its item count.
fn append(section: &[u8], item: &[u8]) -> Option<Vec<u8>> {
    let mut reader = wasmparser::BinaryReader::new(section, 0);
    let count = reader.read_var_u32().ok()?;
    let mut extended = encoded(count + 1);
    extended.extend_from_slice(&section[reader.original_position()..]);
    extended.extend_from_slice(item);
    Some(extended)
}

/// The declarations of a guest that the driver needs.
struct Guest {
    types: u32,
    /// The number of functions, including imports.
    functions: u32,
    /// The type of each global, and whether it is mutable.
    globals: Vec<(wasmparser::ValType, bool)>,
    /// The functions to call, in the order of their signatures.
    exported: Vec<u32>,
}

impl Guest {
    fn read(wasm: &[u8]) -> Option<Self> {
        let mut guest = Self { types: 0, functions: 0, globals: Vec::new(), exported: Vec::new() };
        for payload in Parser::new(0).parse_all(wasm) {
            match payload.ok()? {
                Payload::TypeSection(types) => guest.types = types.count(),
                // The one import is a function.
                Payload::ImportSection(imports) => guest.functions += imports.count(),
                Payload::FunctionSection(functions) => guest.functions += functions.count(),
                Payload::GlobalSection(globals) => {
                    let types = globals.into_iter().filter_map(Result::ok).map(|g| g.ty);
                    guest.globals = types.map(|ty| (ty.content_type, ty.mutable)).collect();
                }
                Payload::ExportSection(exports) => {
                    let exports = exports.into_iter().filter_map(Result::ok);
                    let functions = exports.filter(|e| e.kind == wasmparser::ExternalKind::Func);
                    guest.exported = functions.map(|export| export.index).collect();
                }
                _ => {}
            }
        }
        Some(guest)
    }
}

/// The body of the entry point.
fn entry_point(kind: Kind, signatures: &[Signature], guest: &Guest) -> Function {
    let results: Vec<ValType> = signatures.iter().flat_map(|s| s.results.clone()).collect();
    let mut function = Function::new_with_locals_types(results.iter().copied());
    let mut code = function.instructions();
    let mut first = 0;
    for (signature, &index) in signatures.iter().zip(&guest.exported) {
        for (position, ty) in signature.params.iter().enumerate() {
            push_argument(&mut code, *ty, position);
        }
        code.call(index);
        let count = u32::try_from(signature.results.len()).unwrap_or(0);
        // The last result is on top of the stack.
        for local in (first..first + count).rev() {
            code.local_set(local);
        }
        first += count;
    }
    for (local, ty) in (0u32..).zip(&results) {
        code.i32_const(RESULTS_START + 16 * local.cast_signed()).local_get(local);
        store(&mut code, *ty);
    }
    match kind {
        Kind::Command => dump_state(&mut code, guest),
        Kind::Step => count_step(&mut code, guest),
    }
    code.end();
    function
}

/// Pushes an argument. Floats are mostly NaNs, both quiet and signalling, of either sign.
fn push_argument(code: &mut InstructionSink<'_>, ty: ValType, position: usize) {
    const F32: [u32; 4] = [0x7fa0_0001, 0xffc0_0000, 0x3fc0_0000, 0xff80_1234];
    const F64: [u64; 4] = [
        0xfff8_0000_0000_0000,
        0x7ff4_0000_0000_0001,
        0xc004_0000_0000_0000,
        0x7ff8_0000_0000_00ff,
    ];
    let position = position % 4;
    match ty {
        ValType::I32 => code.i32_const([-1, 7, i32::MIN, 40_000][position]),
        ValType::I64 => code.i64_const([i64::MIN, -3, 1 << 40, 9][position]),
        ValType::F32 => code.f32_const(Ieee32::new(F32[position])),
        ValType::F64 => code.f64_const(Ieee64::new(F64[position])),
        _ => {
            let lanes = F32.map(u128::from);
            code.v128_const(
                (lanes[position] | lanes[0] << 32 | lanes[1] << 64 | lanes[3] << 96).cast_signed(),
            )
        }
    };
}

fn store(code: &mut InstructionSink<'_>, ty: ValType) {
    let memarg = MemArg { offset: 0, align: 2, memory_index: 0 };
    match ty {
        ValType::I32 => code.i32_store(memarg),
        ValType::I64 => code.i64_store(memarg),
        ValType::F32 => code.f32_store(memarg),
        ValType::F64 => code.f64_store(memarg),
        _ => code.v128_store(memarg),
    };
}

/// Ends a step, returning 1 after the last step and 0 otherwise.
fn count_step(code: &mut InstructionSink<'_>, guest: &Guest) {
    let counter = u32::try_from(guest.globals.len()).unwrap_or(0);
    code.global_get(counter).i32_const(1).i32_add().global_set(counter);
    code.global_get(counter).i32_const(STEPS).i32_eq();
}

/// Ends a command: copies the globals into memory, and writes all memory to standard output.
fn dump_state(code: &mut InstructionSink<'_>, guest: &Guest) {
    use wasmparser::ValType as T;
    for (index, (ty, is_mutable)) in (0u32..).zip(&guest.globals) {
        let ty = match ty {
            T::I32 => ValType::I32,
            T::I64 => ValType::I64,
            T::F32 => ValType::F32,
            T::F64 => ValType::F64,
            T::V128 => ValType::V128,
            T::Ref(_) => continue,
        };
        if *is_mutable {
            code.i32_const(GLOBALS_START + 16 * index.cast_signed()).global_get(index);
            store(code, ty);
        }
    }
    code.i32_const(IOVEC).i32_const(0);
    store(code, ValType::I32);
    code.i32_const(IOVEC + 4).memory_size(0).i32_const(16).i32_shl();
    store(code, ValType::I32);
    // Standard output is descriptor 1; the import is function 0.
    code.i32_const(1).i32_const(IOVEC).i32_const(1).i32_const(IOVEC + 8).call(0);
    code.if_(BlockType::Empty).unreachable().end();
}
