//! Turns a module that was compiled with atomics into a single-threaded module.
//!
//! Clang supports thread-local variables only with atomic instructions enabled, which the sandbox
//! refuses. `manyhands cc` therefore compiles with atomics and calls [`lower`] after linking. The
//! threads of `toolchain/libc` are cooperative, so plain loads and stores are atomic.

mod atomics;
mod fibers;
mod openmp;
mod symbols;

use manyhands_wasm::info::ModuleInfo;
use manyhands_wasm::refusal::Refusal;
use manyhands_wasm::splice::{self, splice};
use wasm_encoder::reencode::{Error, Reencode as _, RoundtripReencoder};
use wasm_encoder::{CodeSection, ConstExpr, Function, GlobalSection, GlobalType, Section};
use wasmparser::{ExternalKind, FuncType, FunctionBody, Payload};

use self::symbols::exported_data;
use crate::link::lines::is_dwarf;
use crate::wasm::reencode::function_with_scratch;

/// The global with the address of the running thread's thread-local variables. The linker makes it
/// immutable, and exports it only on request.
pub const TLS_BASE: &str = "__tls_base";

/// The global for the size of the thread-local variables, which the linker leaves at 0.
const TLS_SIZE: &str = "__tls_size";

/// The OpenMP runtime's array of the function pointers that [`openmp::build_is_serial`] needs.
const OPENMP_FUNCTIONS: &str = "manyhands_omp_functions";

/// Exports that the thread library provides only for this pass. [`lower`] removes them.
const SYMBOLS: [&str; 3] = [TLS_BASE, TLS_SIZE, OPENMP_FUNCTIONS];

/// Returns the single-threaded module, or `None` if `wasm` needs no change.
///
/// # Errors
/// A [`Refusal`] if `wasm` is malformed.
pub fn lower(wasm: &[u8]) -> Result<Option<Vec<u8>>, Refusal> {
    let lowered = lower_atomics(wasm)?;
    Ok(fibers::link(lowered.as_deref().unwrap_or(wasm))?.or(lowered))
}

fn lower_atomics(wasm: &[u8]) -> Result<Option<Vec<u8>>, Refusal> {
    let info = ModuleInfo::read(wasm)?;
    let Some((globals, code)) = lowered_sections(wasm, &info)? else { return Ok(None) };
    let exports = splice::exports(&info, |name| !SYMBOLS.contains(&name));
    let mut sections: Vec<&dyn Section> = vec![&exports, &code];
    if info.global_section.is_some() {
        sections.push(&globals);
    }
    let should_drop = |payload: &Payload<'_>| match payload {
        Payload::CustomSection(section) => is_dwarf(section),
        other => matches!(other, Payload::CodeSectionStart { count: 0, .. }),
    };
    splice(wasm, &sections, should_drop).map(Some)
}

/// The new globals and code; `None` if the module needs no change.
fn lowered_sections(
    wasm: &[u8],
    info: &ModuleInfo<'_>,
) -> Result<Option<(GlobalSection, CodeSection)>, Error> {
    let mut is_changed = info.exports.iter().any(|export| SYMBOLS.contains(&export.name));
    let mut is_serial = openmp::build_is_serial(info, exported_data(info, OPENMP_FUNCTIONS)?)?;
    let (globals, mut code) = (patch_tls_globals(info)?, CodeSection::new());
    for (index, body) in info.defined_functions() {
        let ty = info.function_type(index).ok_or(Error::InvalidCodeSectionSize)?;
        let lowered = match is_serial.take_if(|(replaced, _)| *replaced == index) {
            Some((_, replacement)) => Some(replacement),
            None => lower_function(wasm, body, ty)?,
        };
        is_changed |= lowered.is_some();
        match lowered {
            Some(lowered) => code.function(&lowered),
            None => code.raw(body.as_bytes()),
        };
    }
    Ok(is_changed.then_some((globals, code)))
}

/// Copies the globals. If the thread library is linked, sets `__tls_size` and makes `__tls_base`
/// mutable, so that the library can switch between threads' variables.
fn patch_tls_globals(info: &ModuleInfo<'_>) -> Result<GlobalSection, Error> {
    let [base, size] = [TLS_BASE, TLS_SIZE].map(|name| info.export(name, ExternalKind::Global));
    let mut section = GlobalSection::new();
    for (index, global) in (0..).zip(info.defined_globals()) {
        let global = global?;
        let ty = RoundtripReencoder.global_type(global.ty)?;
        if Some(index) == size {
            // All thread-local variables are in one segment.
            let bytes = exported_data(info, TLS_BASE)?.len();
            section.global(ty, &ConstExpr::i32_const(bytes.try_into().unwrap_or(i32::MAX)));
        } else {
            let mutable = ty.mutable || (Some(index) == base && size.is_some());
            let value = RoundtripReencoder.const_expr(global.init_expr)?;
            section.global(GlobalType { mutable, ..ty }, &value);
        }
    }
    Ok(section)
}

/// Returns the function with its atomic instructions replaced, or `None` if it has none.
fn lower_function(
    wasm: &[u8],
    body: &FunctionBody<'_>,
    ty: &FuncType,
) -> Result<Option<Function>, Error> {
    let operators = body.get_operators_reader()?.into_iter_with_offsets();
    let operators = operators.collect::<Result<Vec<_>, _>>()?;
    if !operators.iter().any(|(_, offset)| wasm[*offset] == atomics::PREFIX) {
        return Ok(None);
    }
    let (mut function, scratch) =
        function_with_scratch(body, ty.params().len(), &atomics::SCRATCH)?;
    for (operator, offset) in operators {
        if wasm[offset] == atomics::PREFIX {
            atomics::lower(&wasm[offset + 1..], scratch, &mut function)?;
        } else {
            function.instruction(&RoundtripReencoder.instruction(operator)?);
        }
    }
    Ok(Some(function))
}

#[cfg(test)]
mod tests {
    use manyhands_prepare::prepare;

    use super::*;

    fn module(rest: &str) -> Vec<u8> {
        let text = format!(r#"(module (memory (export "memory") 1) {rest})"#);
        wat::parse_str(text).unwrap()
    }

    #[test]
    fn module_without_threads_is_unchanged() {
        assert_eq!(lower(&module(r#"(func (export "_start"))"#)), Ok(None));
    }

    #[test]
    fn lowered_atomics_are_accepted_and_lowering_is_idempotent() {
        let input = module(
            r#"(func (export "_start") (atomic.fence)
            (drop (i64.atomic.rmw8.cmpxchg_u offset=4
                (i32.const 0) (i64.const 1) (i64.const 2))))"#,
        );
        assert!(prepare(&input).is_err());
        let lowered = lower(&input).unwrap().unwrap();
        prepare(&lowered).unwrap();
        assert_eq!(lower(&lowered), Ok(None));
    }

    #[test]
    fn thread_local_segment_is_measured_and_its_base_made_mutable() {
        let data =
            r#"(func (export "_start")) (data (i32.const 8) "a") (data (i32.const 64) "abc")"#;
        let input = module(&format!(
            r#"(global (export "__tls_base") i32 (i32.const 64))
            (global (export "__tls_size") i32 (i32.const 0)) {data}"#
        ));
        let globals = "(global (mut i32) (i32.const 64)) (global i32 (i32.const 3))";
        assert_eq!(lower(&input), Ok(Some(module(&format!("{globals} {data}")))));
    }
}
