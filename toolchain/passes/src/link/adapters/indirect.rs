//! Makes a call through a cast function pointer work, if it is harmless on x86-64.
//!
//! C programs start threads in functions that return nothing, and pass `free` as a callback with
//! two parameters. WebAssembly traps unless the types are equal. So each indirect call first looks
//! up its callee's class in a new page of memory, and calls a thunk instead if that is unexpected.

use std::collections::{BTreeMap, BTreeSet};

use manyhands_wasm::abi::PAGE_BYTES;
use manyhands_wasm::info::{ModuleInfo, to_u32};
use manyhands_wasm::names;
use manyhands_wasm::refusal::Refusal;
use wasm_encoder::{BlockType, ConstExpr, Function, GlobalType, InstructionSink};
use wasmparser::{FuncType, Operator, ValType};

use super::{forward, is_integer, is_variadic};
use crate::link::memory32::PAGES_MAX;
use crate::llvm::is_fortran_name;
use crate::wasm::call_graph::function_table;
use crate::wasm::reencode::{Edits, Pass, Site, reencode, unaligned};

/// A function's type index, and whether it is variadic.
type Class = (u32, bool);

/// Returns the lowered module with thunks, or `None` if none of its calls can be adapted.
///
/// # Errors
/// A [`Refusal`] if `wasm` is malformed.
pub fn link_indirect(wasm: &[u8]) -> Result<Option<Vec<u8>>, Refusal> {
    let info = ModuleInfo::read(wasm)?;
    let ([memory], [(table, _)]) = (&info.memories[..], &info.tables[..]) else { return Ok(None) };
    let Ok(size) = u32::try_from(table.initial) else { return Ok(None) };
    let Some(classes) = Classes::read(wasm, &info, size)? else { return Ok(None) };
    let is_wide = classes.numbers.len() > u8::MAX.into();
    let pages = memory.initial + (table.initial << u8::from(is_wide)).div_ceil(PAGE_BYTES);
    if pages > memory.maximum.unwrap_or(PAGES_MAX) {
        return Ok(None);
    }
    let address = u32::try_from(memory.initial * PAGE_BYTES).unwrap_or(u32::MAX);
    let callee = to_u32(info.globals.len());
    let mut pass = Checks { address, is_wide, callee, thunks: BTreeMap::new() };
    let mut edits = Edits { memory_pages: Some(pages), ..Edits::default() };
    for ty in called_types(&info)? {
        let Some(thunk) = pass.thunk(&info, ty, &classes) else { continue };
        let (position, expected) =
            (to_u32(edits.appended.len()), classes.numbers.get(&(ty, false)));
        let pointer = size + position;
        pass.thunks.insert(ty, (expected.copied().unwrap_or(0), pointer));
        edits.table_entries.push(to_u32(info.functions.len()) + position);
        edits.appended.push((ty, thunk));
    }
    if pass.thunks.is_empty() || info.data().next().is_none() {
        return Ok(None);
    }
    let ty = GlobalType { val_type: wasm_encoder::ValType::I32, mutable: true, shared: false };
    edits.global = Some((ty, ConstExpr::i32_const(0)));
    let bytes = |number: &u16| number.to_le_bytes().into_iter().take(1 << u8::from(is_wide));
    edits.data = Some((address, classes.by_pointer.iter().flat_map(bytes).collect()));
    reencode(wasm, &info, &mut pass, edits).map(Some)
}

/// The classes of the functions in the table.
struct Classes {
    /// A number from 1 on for each class.
    numbers: BTreeMap<Class, u16>,
    /// The number for each pointer, or 0.
    by_pointer: Vec<u16>,
    /// The types of Fortran procedures. Callers in C often omit the lengths of their strings.
    fortran_types: BTreeSet<u32>,
}

impl Classes {
    /// `None` if there are too many classes, or a pointer is not below `size`.
    fn read(wasm: &[u8], info: &ModuleInfo<'_>, size: u32) -> Result<Option<Self>, Refusal> {
        let (mut numbers, mut by_pointer) = (BTreeMap::new(), Vec::new());
        let fortran = names::functions(wasm).filter(|(_, name)| is_fortran_procedure(name));
        let fortran: BTreeSet<u32> = fortran.map(|(index, _)| index).collect();
        let mut fortran_types = BTreeSet::new();
        for (pointer, function) in function_table(info)? {
            let pointer = u32::try_from(pointer).ok().filter(|it| *it < size);
            let (Some(pointer), Some(ty), Ok(next)) =
                (pointer, info.functions.get(function as usize), u16::try_from(numbers.len() + 1))
            else {
                return Ok(None);
            };
            fortran_types.extend(fortran.contains(&function).then_some(*ty));
            by_pointer.resize(pointer as usize, 0);
            by_pointer.push(*numbers.entry((*ty, is_variadic(info, function)?)).or_insert(next));
        }
        Ok(Some(Self { numbers, by_pointer, fortran_types }))
    }
}

/// The linker may have named the procedure after its alias, which has a suffix.
fn is_fortran_procedure(name: &str) -> bool {
    !name.starts_with('_') && name.split('.').next().is_some_and(is_fortran_name)
}

fn called_types(info: &ModuleInfo<'_>) -> Result<BTreeSet<u32>, Refusal> {
    let mut types = BTreeSet::new();
    for body in &info.code {
        for operator in body.get_operators_reader()? {
            if let Operator::CallIndirect { type_index, .. } = operator? {
                types.insert(type_index);
            }
        }
    }
    Ok(types)
}

/// Whether a call of type `from` may reach a function of type `to`.
///
/// The last `i64` of a call may be the address of its variadic arguments, which cannot be told from
/// a number. So it is never narrowed, and a variadic callee must have the call's parameters.
fn is_adaptable(from: &FuncType, to: &FuncType, is_variadic: bool, is_fortran: bool) -> bool {
    let fits = |(argument, parameter): (&ValType, &ValType)| {
        argument == parameter || (*argument, *parameter) == (ValType::I32, ValType::I64)
    };
    let takes_arguments = if is_variadic {
        from.params() == to.params()
    } else {
        let omitted = to.params().get(from.params().len()..).unwrap_or_default();
        let are_lengths = is_fortran
            && omitted.len() <= from.params().len()
            && omitted.iter().all(|it| *it == ValType::I64);
        (omitted.is_empty() || are_lengths) && from.params().iter().zip(to.params()).all(fits)
    };
    let gives_result = match (from.results(), to.results()) {
        ([], [] | [_]) => true,
        ([expected], []) => is_integer(*expected),
        ([expected], [result]) => {
            expected == result || is_integer(*expected) && is_integer(*result)
        }
        _ => false,
    };
    from != to && takes_arguments && gives_result
}

struct Checks {
    /// The address of [`Classes::by_pointer`].
    address: u32,
    /// Whether a class takes two bytes there. One byte saves an instruction in each call.
    is_wide: bool,
    /// The global that passes the function pointer to a thunk.
    callee: u32,
    /// For each type of call: the class that needs no thunk, and the thunk's pointer.
    thunks: BTreeMap<u32, (u16, u32)>,
}

impl Checks {
    /// Replaces the function pointer on the stack with the number of its class.
    fn load_class(&self, code: &mut InstructionSink<'_>) {
        let table = unaligned(self.address.into());
        if self.is_wide {
            code.i32_const(1).i32_shl().i32_load16_u(table);
        } else {
            code.i32_load8_u(table);
        }
    }

    /// A function of type `ty` that adapts the call. If it cannot, it makes the call unchanged.
    fn thunk(&self, info: &ModuleInfo<'_>, ty: u32, classes: &Classes) -> Option<Function> {
        let from = info.types.get(ty as usize)?;
        let (mut thunk, mut is_useful) = (Function::new([]), false);
        let mut code = thunk.instructions();
        for (&(other, is_variadic), &number) in &classes.numbers {
            let to = info.types.get(other as usize)?;
            if is_adaptable(from, to, is_variadic, classes.fortran_types.contains(&other)) {
                is_useful = true;
                self.load_class(code.global_get(self.callee));
                code.i32_const(number.into()).i32_eq().if_(BlockType::Empty);
                forward(from, to.params(), to.results(), &mut code, |code, _| {
                    code.global_get(self.callee).call_indirect(0, other);
                    Some(())
                })?;
                code.return_().end();
            }
        }
        (0..to_u32(from.params().len())).for_each(|local| _ = code.local_get(local));
        code.global_get(self.callee).call_indirect(0, ty).end();
        is_useful.then_some(thunk)
    }
}

impl Pass for Checks {
    const SCRATCH: &[(u32, wasm_encoder::ValType)] = &[(1, wasm_encoder::ValType::I32)];

    fn before(&mut self, operator: &Operator<'_>, site: Site, code: &mut InstructionSink<'_>) {
        let Operator::CallIndirect { type_index, .. } = operator else { return };
        let Some(&(expected, thunk)) = self.thunks.get(type_index) else { return };
        self.load_class(code.local_tee(site.scratch));
        code.i32_const(expected.into()).i32_ne().if_(BlockType::Empty);
        code.local_get(site.scratch).global_set(self.callee);
        code.i32_const(thunk.cast_signed()).local_set(site.scratch).end();
        code.local_get(site.scratch);
    }
}
