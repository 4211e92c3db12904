//! Turns an interpreter into a step program, so that it starts once per host and not once per unit.
//!
//! Starting an interpreter such as Python and importing libraries is slow, and identical for all
//! units of a job. [`warm`] adds three entry points: `_initialize` starts the interpreter,
//! `manyhands_warm` runs the source code that all units share, and `manyhands_step` runs the source
//! code of one unit. [`Interpreter`] describes how to call a particular build.

mod entries;
mod imports;

use manyhands_wasm::abi;
use manyhands_wasm::info::{ModuleInfo, to_u32};
use manyhands_wasm::refusal::Refusal;
use thiserror::Error;
use wasm_encoder::{ExportKind, ExportSection, InstructionSink};
use wasmparser::{ExternalKind, Operator, ValType};

#[doc(hidden)]
pub use self::InterpreterError as NoInterpreter;
use crate::link::interpreter::entries::{Callees, EntryPoints};
use crate::link::interpreter::imports::Imports;
use crate::wasm::reencode::{Edits, Pass, Site, reencode};

/// How to call into an interpreter's module.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Interpreter {
    /// A library that exports `_initialize`, `host_alloc: (length) -> address` and
    /// `turn: (address, length) -> status`. `turn` runs source code, and returns 0 on success.
    Library,
    /// A command whose internal functions are identified by index, counting imports first.
    Program {
        /// The first function that `_start` calls after the interpreter is initialised.
        main: u32,
        /// `(address, 0) -> status`: runs NUL-terminated source code, and returns 0 on success.
        run: u32,
    },
}

/// Source code in the interpreter's language.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Source<'a> {
    /// Runs once per host.
    pub warm: &'a str,
    /// Runs once per unit, starting from the memory that `warm` produced.
    pub step: &'a str,
}

/// Why a module cannot be turned into an interpreter step program.
#[derive(Debug, Clone, PartialEq, Eq, Error)]
pub enum InterpreterError {
    /// The module is invalid.
    #[error(transparent)]
    Refused(#[from] Refusal),
    /// The module lacks the named item.
    #[error("this build of the interpreter is not supported: its .wasm file has no {0}")]
    Lacks(&'static str),
}

/// Returns a step program that runs `source`. Custom sections are dropped, and imports that the
/// sandbox lacks are replaced by stubs that return -1. The output is not validated.
///
/// # Errors
/// [`InterpreterError`] if the module does not match `interpreter`.
pub fn warm(
    wasm: &[u8],
    interpreter: Interpreter,
    source: Source<'_>,
) -> Result<Vec<u8>, InterpreterError> {
    let info = ModuleInfo::read(wasm)?;
    if info.export("memory", ExternalKind::Memory) != Some(0) {
        return Err(InterpreterError::Lacks("export `memory`"));
    }
    let imports = Imports::new(&info)
        .ok_or(InterpreterError::Lacks("`i32` error code for an unsupported import"))?;
    let (exit, _) =
        info.wasi_import("proc_exit").ok_or(InterpreterError::Lacks("import `proc_exit`"))?;
    let callees = find_callees(&info, interpreter)?;
    let edits = edits(&info, &imports, &EntryPoints { callees, exit: imports.index(exit) }, source);
    let mut pass = EarlyReturn { imports, callees, is_inserted: false };
    let module = reencode(wasm, &info, &mut pass, edits)?;
    if matches!(callees, Callees::Program { .. }) && !pass.is_inserted {
        return Err(InterpreterError::Lacks("call to the main function in `_start`"));
    }
    Ok(module)
}

/// Adds the stubs and the entry points, which replace all exports but the memory.
fn edits(
    info: &ModuleInfo<'_>,
    imports: &Imports,
    entries: &EntryPoints,
    source: Source<'_>,
) -> Edits {
    let mut exports = ExportSection::new();
    exports.export("memory", ExportKind::Memory, 0);
    let names = [abi::ENTRY_INITIALIZE, abi::ENTRY_WARM, abi::ENTRY_STEP];
    for (name, index) in names.into_iter().zip(to_u32(info.functions.len())..) {
        exports.export(name, ExportKind::Func, index);
    }
    let ty = to_u32(info.types.len());
    let (warm, step) = (entries.warm(source.warm), entries.step(source.step));
    Edits {
        types: &[(&[], &[]), (&[], &[wasm_encoder::ValType::I32])],
        prepended: imports.stubs(),
        appended: vec![(ty, entries.initialize()), (ty, warm), (ty + 1, step)],
        exports: Some(exports),
        drops_custom_sections: true,
        ..Edits::default()
    }
}

/// The pass that makes a program's `_start` return before it calls `main`, and applies [`Imports`].
struct EarlyReturn {
    imports: Imports,
    callees: Callees,
    is_inserted: bool,
}

impl Pass for EarlyReturn {
    fn function_index(&self, index: u32) -> u32 {
        self.imports.index(index)
    }

    fn keeps_import(&self, module: &str, name: &str) -> bool {
        abi::find(module, name).is_some()
    }

    fn before(&mut self, operator: &Operator<'_>, site: Site, code: &mut InstructionSink<'_>) {
        if let Callees::Program { start, main, .. } = self.callees
            && site.function == start
            && *operator == (Operator::Call { function_index: main })
        {
            code.return_();
            self.is_inserted = true;
        }
    }
}

/// Finds the functions that the entry points call, and checks their types.
fn find_callees(
    info: &ModuleInfo<'_>,
    interpreter: Interpreter,
) -> Result<Callees, InterpreterError> {
    use ValType::I32;
    let has_type = |index: u32, params: &[ValType], results: &[ValType]| {
        let ty = info.function_type(index).filter(|_| index >= info.imported_function_count());
        ty.is_some_and(|ty| ty.params() == params && ty.results() == results)
    };
    let exported = |name, description, params: &[ValType], results: &[ValType]| {
        let index = info.export(name, ExternalKind::Func);
        index.filter(|f| has_type(*f, params, results)).ok_or(InterpreterError::Lacks(description))
    };
    Ok(match interpreter {
        Interpreter::Library => Callees::Library {
            initialize: exported(abi::ENTRY_INITIALIZE, "export `_initialize`", &[], &[])?,
            allocate: exported("host_alloc", "export `host_alloc`", &[I32], &[I32])?,
            run: exported("turn", "export `turn`", &[I32; 2], &[I32])?,
        },
        Interpreter::Program { main, run } => {
            if !info.has_stack_pointer() {
                return Err(InterpreterError::Lacks("stack pointer"));
            }
            if !has_type(run, &[I32; 2], &[I32]) {
                return Err(InterpreterError::Lacks("function that runs source code"));
            }
            let start = exported(abi::ENTRY_COMMAND, "export `_start`", &[], &[])?;
            Callees::Program { start, main, run }
        }
    })
}

#[cfg(test)]
mod tests;
