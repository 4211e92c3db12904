//! Turns a module that was compiled with atomics into a single-threaded one.
//!
//! Clang keeps thread-local variables apart only if it may also emit atomic instructions, which no
//! sandbox accepts. `manyhands cc` therefore compiles with both and calls [`lower`] after linking.
//! The threads of `tasks/posix` never run at the same time, so plain loads and stores are atomic.

mod atomics;
mod fibers;
mod openmp;

use wasm_encoder::reencode::{Error, Reencode as _, RoundtripReencoder};
use wasm_encoder::{CodeSection, ConstExpr, Function, GlobalSection, GlobalType, Section};
use wasmparser::{
    BinaryReaderError, DataKind, ElementKind, ExternalKind, FuncType, FunctionBody, Payload,
};

use crate::call_graph;
use crate::reencode::{invalid, with_scratch};
use crate::refusal::Refusal;
use crate::shape::{self, Shape, constant};
use crate::splice::{self, splice};

/// The global with the address of the running thread's variables. The linker makes it constant,
/// and must be asked to export it.
pub const TLS_BASE: &str = "__tls_base";

/// The global for the size of these variables, which the linker leaves at 0.
const TLS_SIZE: &str = "__tls_size";

/// The OpenMP runtime's array of the function pointers that [`openmp::is_serial`] needs.
const OPENMP_FUNCTIONS: &str = "manyhands_omp_functions";

/// The exports by which the thread library tells where its parts are. [`lower`] removes them.
const SYMBOLS: [&str; 3] = [TLS_BASE, TLS_SIZE, OPENMP_FUNCTIONS];

/// Returns the single-threaded module, or `None` if `wasm` needs no change.
///
/// # Errors
/// A [`Refusal`] if this is no module.
pub fn lower(wasm: &[u8]) -> Result<Option<Vec<u8>>, Refusal> {
    let lowered = lower_atomics(wasm)?;
    Ok(fibers::complete(lowered.as_deref().unwrap_or(wasm))?.or(lowered))
}

fn lower_atomics(wasm: &[u8]) -> Result<Option<Vec<u8>>, Refusal> {
    let shape = shape::read(wasm)?;
    let lowered = lowered_sections(wasm, &shape).map_err(|error| invalid(&error))?;
    let Some((globals, code)) = lowered else { return Ok(None) };
    let exports = splice::exports(&shape, |name| !SYMBOLS.contains(&name));
    let mut sections: Vec<&dyn Section> = vec![&exports, &code];
    if shape.global_section.is_some() {
        sections.push(&globals);
    }
    let drops = |payload: &Payload<'_>| match payload {
        // DWARF refers to offsets in the code, which have moved.
        Payload::CustomSection(section) => section.name().starts_with(".debug_"),
        other => matches!(other, Payload::CodeSectionStart { count: 0, .. }),
    };
    splice(wasm, &sections, drops).map(Some)
}

/// The new globals and code; `None` if the module needs no change.
fn lowered_sections(
    wasm: &[u8],
    shape: &Shape<'_>,
) -> Result<Option<(GlobalSection, CodeSection)>, Error> {
    let mut is_changed = shape.exports.iter().any(|export| SYMBOLS.contains(&export.name));
    let mut is_serial = openmp::is_serial(shape, variable(shape, OPENMP_FUNCTIONS)?)?;
    let (globals, mut code) = (globals(shape)?, CodeSection::new());
    for (index, body) in shape.own_functions() {
        let ty = shape.function_type(index).ok_or(Error::InvalidCodeSectionSize)?;
        let lowered = match is_serial.take_if(|(replaced, _)| *replaced == index) {
            Some((_, replacement)) => Some(replacement),
            None => function(wasm, body, ty)?,
        };
        is_changed |= lowered.is_some();
        match lowered {
            Some(lowered) => code.function(&lowered),
            None => code.raw(body.as_bytes()),
        };
    }
    Ok(is_changed.then_some((globals, code)))
}

/// Lets the thread library switch between copies of the thread-local variables, if it is linked.
fn globals(shape: &Shape<'_>) -> Result<GlobalSection, Error> {
    let [base, size] = [TLS_BASE, TLS_SIZE].map(|name| shape.export(name, ExternalKind::Global));
    let mut made = GlobalSection::new();
    for (index, global) in (0..).zip(shape.own_globals()) {
        let global = global?;
        let ty = RoundtripReencoder.global_type(global.ty)?;
        if Some(index) == size {
            // All thread-local variables are in one segment.
            let bytes = variable(shape, TLS_BASE)?.len();
            made.global(ty, &ConstExpr::i32_const(bytes.try_into().unwrap_or(i32::MAX)));
        } else {
            let mutable = ty.mutable || (Some(index) == base && size.is_some());
            let value = RoundtripReencoder.const_expr(global.init_expr)?;
            made.global(GlobalType { mutable, ..ty }, &value);
        }
    }
    Ok(made)
}

/// The initial memory from the address in the exported global `name` to the end of its data segment.
fn variable<'a>(shape: &Shape<'a>, name: &str) -> Result<&'a [u8], BinaryReaderError> {
    let global = shape.export(name, ExternalKind::Global);
    let address = global.map_or(Ok(None), |index| shape.global_value(index))?;
    for segment in shape.data() {
        let segment = segment?;
        if let DataKind::Active { offset_expr, .. } = &segment.kind
            && let Some((address, start)) = address.zip(constant(offset_expr)?)
            && let Some(data @ [_, ..]) =
                segment.data.get(address.wrapping_sub(start).cast_unsigned() as usize..)
        {
            return Ok(data);
        }
    }
    Ok(&[])
}

/// Each function pointer of the program, with the index of its function.
fn pointers(shape: &Shape<'_>) -> Result<Vec<(i32, u32)>, BinaryReaderError> {
    let mut pointers = Vec::new();
    for element in shape.elements() {
        let element = element?;
        if let ElementKind::Active { offset_expr, .. } = &element.kind
            && let Some(first) = constant(offset_expr)?
        {
            let functions = call_graph::functions_in(element).collect::<Result<Vec<_>, _>>()?;
            pointers.extend((first..=i32::MAX).zip(functions));
        }
    }
    Ok(pointers)
}

/// The function without atomics; `None` if it has none.
fn function(
    wasm: &[u8],
    body: &FunctionBody<'_>,
    ty: &FuncType,
) -> Result<Option<Function>, Error> {
    let operators = body.get_operators_reader()?.into_iter_with_offsets();
    let operators = operators.collect::<Result<Vec<_>, _>>()?;
    if !operators.iter().any(|(_, at)| wasm[*at] == atomics::PREFIX) {
        return Ok(None);
    }
    let (mut made, scratch) = with_scratch(body, ty.params().len(), &atomics::SCRATCH)?;
    for (operator, at) in operators {
        if wasm[at] == atomics::PREFIX {
            atomics::lower(&wasm[at + 1..], scratch, &mut made)?;
        } else {
            made.instruction(&RoundtripReencoder.instruction(operator)?);
        }
    }
    Ok(Some(made))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::prepare;

    fn module(rest: &str) -> Vec<u8> {
        let text = format!(r#"(module (memory (export "memory") 1) {rest})"#);
        wat::parse_str(text).unwrap()
    }

    #[test]
    fn module_without_threads_is_left_alone() {
        assert_eq!(lower(&module(r#"(func (export "_start"))"#)), Ok(None));
    }

    #[test]
    fn lowered_atomics_are_accepted_and_lowering_is_idempotent() {
        let given = module(
            r#"(func (export "_start") (atomic.fence)
            (drop (i64.atomic.rmw8.cmpxchg_u offset=4 (i32.const 0) (i64.const 1) (i64.const 2))))"#,
        );
        assert!(prepare(&given).is_err());
        let lowered = lower(&given).unwrap().unwrap();
        prepare(&lowered).unwrap();
        assert_eq!(lower(&lowered), Ok(None));
    }

    #[test]
    fn thread_local_segment_is_measured_and_its_base_made_mutable() {
        let data =
            r#"(func (export "_start")) (data (i32.const 8) "a") (data (i32.const 64) "abc")"#;
        let given = module(&format!(
            r#"(global (export "__tls_base") i32 (i32.const 64))
            (global (export "__tls_size") i32 (i32.const 0)) {data}"#
        ));
        let globals = "(global (mut i32) (i32.const 64)) (global i32 (i32.const 3))";
        assert_eq!(lower(&given), Ok(Some(module(&format!("{globals} {data}")))));
    }
}
