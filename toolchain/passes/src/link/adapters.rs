//! Makes calls without a prototype work as on x86-64, where arguments need not match exactly.
//!
//! A WebAssembly call traps unless it has the callee's types, so even `f(0)` for a `long` or a
//! pointer would. The compiler therefore sends each such call through a placeholder ([`redirect`]).
//! After linking, the callee's types are known, and [`link`] gives each placeholder its body.
//! [`link_indirect`] does the like for calls through pointers.

mod indirect;

use std::collections::{BTreeMap, BTreeSet};

use manyhands_wasm::info::{ModuleInfo, STACK_POINTER, to_u32};
use manyhands_wasm::names::{self, LINKER_STUB};
use manyhands_wasm::refusal::Refusal;
use manyhands_wasm::splice;
use wasm_encoder::{CodeSection, Function, InstructionSink};
use wasmparser::{BinaryReaderError, FuncType, FunctionBody, Operator, ValType};

pub use self::indirect::link_indirect;
use crate::ir::markers::{PLACEHOLDER, VARIADIC};
pub use crate::ir::placeholders::{redirect, redirect_fortran};
use crate::wasm::call_graph::function_table;
use crate::wasm::reencode::unaligned;

/// Returns the wasm64 module with adapters for its placeholders, or `None` if it has none.
///
/// # Errors
/// A [`Refusal`] if `wasm` is malformed.
pub fn link(wasm: &[u8]) -> Result<Option<Vec<u8>>, Refusal> {
    let info = ModuleInfo::read(wasm)?;
    let (mut code, mut is_changed) = (CodeSection::new(), false);
    let (table, mut variadic) = (function_table(&info)?, BTreeMap::new());
    for (index, body) in info.defined_functions() {
        let adapter = target(body)?.and_then(|pointer| {
            let callee = *table.get(&i32::try_from(pointer).ok()?)?;
            let (from, to) = (info.function_type(index)?, info.function_type(callee)?);
            let scan = || is_variadic(&info, callee).ok();
            adapter(from, callee, to, (*variadic.entry(callee).or_insert_with(scan))?)
        });
        is_changed |= adapter.is_some();
        match adapter {
            Some(adapter) => code.function(&adapter),
            None => code.raw(body.as_bytes()),
        };
    }
    is_changed.then(|| splice::replace(wasm, &[&code])).transpose()
}

/// The functions that a module calls with types that no adapter can convert, so that it traps.
/// Leaves out those that the linker warns of, which it cannot under link-time optimisation.
///
/// # Errors
/// A [`Refusal`] if `adapted`, the result of [`link`], is malformed.
pub fn trapping_callees(adapted: &[u8]) -> Result<BTreeSet<&str>, Refusal> {
    let info = ModuleInfo::read(adapted)?;
    let traps = |index: u32| {
        let body = info.code.get(index.checked_sub(info.imported_function_count())? as usize)?;
        let mut operators = body.get_operators_reader().ok()?.into_iter();
        operators.any(|it| matches!(it, Ok(Operator::Unreachable))).then_some(())
    };
    let added = names::functions(adapted).filter(|(_, name)| !name.starts_with(LINKER_STUB));
    let callee = |(index, name)| names::mismatched_callee(name).filter(|_| traps(index).is_some());
    Ok(added.filter_map(callee).collect())
}

/// The function pointer that a placeholder stands for. `None` also if that function takes or
/// returns a structure, so that the call traps.
fn target(body: &FunctionBody<'_>) -> Result<Option<i64>, BinaryReaderError> {
    let mut constants = Vec::new();
    for operator in body.get_operators_reader()? {
        match operator? {
            Operator::I64Const { value } => constants.push(value),
            Operator::LocalGet { .. } | Operator::LocalSet { .. } => {}
            _ => break,
        }
    }
    Ok(match constants[..] {
        [PLACEHOLDER, _own, pointer, 0] => Some(pointer),
        _ => None,
    })
}

const fn is_integer(ty: ValType) -> bool {
    matches!(ty, ValType::I32 | ValType::I64)
}

/// Whether a function reads variadic arguments.
fn is_variadic(info: &ModuleInfo<'_>, function: u32) -> Result<bool, BinaryReaderError> {
    let defined = function.checked_sub(info.imported_function_count());
    let Some(body) = defined.and_then(|it| info.code.get(it as usize)) else { return Ok(false) };
    let mut operators = body.get_operators_reader()?.into_iter();
    Ok(operators.any(|it| matches!(it, Ok(Operator::I64Const { value: VARIADIC }))))
}

/// A function of type `from` that calls `callee`.
fn adapter(from: &FuncType, callee: u32, to: &FuncType, is_variadic: bool) -> Option<Function> {
    let mut function = Function::new([]);
    // A variadic function's last parameter is the address of the further arguments.
    let fixed = &to.params()[..to.params().len().checked_sub(is_variadic.into())?];
    forward(from, fixed, to.results(), &mut function.instructions(), |code, rest| {
        if is_variadic {
            call_with_buffer(callee, rest, code)
        } else {
            code.call(callee);
            Some(())
        }
    })?;
    function.instructions().end();
    Some(function)
}

/// Passes the parameters of a function of type `from` on, and converts the result. `call` emits the
/// call, and gets the locals that are left over.
///
/// As on x86-64, integers and floats are matched separately. Returns `None` if a float has the
/// wrong precision, so that the call traps.
fn forward(
    from: &FuncType,
    parameters: &[ValType],
    results: &[ValType],
    code: &mut InstructionSink<'_>,
    call: impl FnOnce(&mut InstructionSink<'_>, &[(u32, ValType)]) -> Option<()>,
) -> Option<()> {
    let mut arguments: Vec<(u32, ValType)> = (0..).zip(from.params().iter().copied()).collect();
    for &parameter in parameters {
        let next = arguments.iter().position(|(_, ty)| is_integer(*ty) == is_integer(parameter));
        let argument = next.map(|position| arguments.remove(position));
        argument.iter().for_each(|(local, _)| _ = code.local_get(*local));
        convert(argument.map(|(_, ty)| ty), parameter, code)?;
    }
    call(code, &arguments)?;
    // Callers that have no declaration expect an `int`, and mostly ignore it.
    let (result, expected) = (results.first().copied(), from.results().first().copied());
    let is_used = result.zip(expected).is_some_and(|(a, b)| is_integer(a) == is_integer(b));
    if result.is_some() && !is_used {
        code.drop();
    }
    expected.map_or(Some(()), |expected| convert(result.filter(|_| is_used), expected, code))
}

/// Converts the value on the stack, or pushes a zero if there is none.
fn convert(from: Option<ValType>, to: ValType, code: &mut InstructionSink<'_>) -> Option<()> {
    match (from, to) {
        (None, ValType::I32) => code.i32_const(0),
        (None, ValType::I64) => code.i64_const(0),
        (None, ValType::F32) => code.f32_const(0.0.into()),
        (None, ValType::F64) => code.f64_const(0.0.into()),
        (Some(ValType::I32), ValType::I64) => code.i64_extend_i32_u(),
        (Some(ValType::I64), ValType::I32) => code.i32_wrap_i64(),
        _ if from == Some(to) => code,
        _ => return None,
    };
    Some(())
}

/// Calls a variadic function, with the locals `rest` in slots of 8 bytes on the stack.
fn call_with_buffer(
    callee: u32,
    rest: &[(u32, ValType)],
    code: &mut InstructionSink<'_>,
) -> Option<()> {
    let bytes = i64::from(to_u32(rest.len().next_multiple_of(2))) * 8;
    code.global_get(STACK_POINTER).i64_const(bytes).i64_sub().global_set(STACK_POINTER);
    for (offset, &(local, ty)) in (0..).step_by(8).zip(rest) {
        code.global_get(STACK_POINTER).local_get(local);
        if ty == ValType::F64 {
            code.f64_store(unaligned(offset));
        } else {
            convert(Some(ty), ValType::I64, code)?;
            code.i64_store(unaligned(offset));
        }
    }
    code.global_get(STACK_POINTER).call(callee);
    code.global_get(STACK_POINTER).i64_const(bytes).i64_add().global_set(STACK_POINTER);
    Some(())
}
