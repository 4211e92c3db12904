//! Makes step programs of interpreters, so that a grid starts them once a machine and not once a unit.
//!
//! An interpreter such as Python's needs long to start and to import what a script asks for, and that is the same for all units
//! of a job. [`warm`] gives its module three entry points: `_initialize` starts the interpreter, `manyhands_warm` runs
//! source code that knows nothing of a unit yet, and `manyhands_step` runs what computes one. The interpreter's own code stays
//! as it is. Where it can be entered differs from build to build: [`Interpreter`] says it.

mod entries;
mod imports;

use thiserror::Error;
use wasm_encoder::{ExportKind, ExportSection, InstructionSink};
use wasmparser::{ExternalKind, Operator, ValType};

use crate::abi;
use crate::interpreter::entries::{Calls, Entries};
use crate::interpreter::imports::Imports;
use crate::reencode::{Edits, Pass, Site, reencode};
use crate::refusal::Refusal;
use crate::shape::{self, Shape, count};

/// Where an interpreter's module can be entered.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Interpreter {
    /// A library that exports `_initialize`, `host_alloc: (length) -> address` and `turn: (address, length) -> status`, which runs
    /// source code; its status is 0 if that went well.
    Library,
    /// A program whose functions are known by their numbers, imports counted first.
    Program {
        /// What `_start` calls first when the interpreter has started and turns to what it was asked to do.
        main: u32,
        /// `(address, 0) -> status`: runs source code that ends with a zero byte; its status is 0 if that went well.
        run: u32,
    },
}

/// Source code in the interpreter's language.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Source<'a> {
    /// Runs once a machine.
    pub warm: &'a str,
    /// Runs once a unit, from the memory that `warm` left.
    pub step: &'a str,
}

/// Why no step program can be made of a module.
#[derive(Debug, Clone, PartialEq, Eq, Error)]
pub enum NoInterpreter {
    /// It is no module.
    #[error(transparent)]
    Refused(#[from] Refusal),
    /// Something is not where it must be.
    #[error(
        "the module has no {0}: it is another build of the interpreter than the one that is known"
    )]
    Lacks(&'static str),
}

/// Returns the step program that runs `source`. Names and debug information are left out, and functions that the sandbox
/// does not have answer -1.
///
/// # Errors
/// [`NoInterpreter`] if the module cannot be entered so. Whether the sandbox takes it is [`prepare`](crate::prepare)'s to say.
pub fn warm(
    wasm: &[u8],
    interpreter: Interpreter,
    source: Source<'_>,
) -> Result<Vec<u8>, NoInterpreter> {
    let shape = shape::read(wasm)?;
    if shape.export("memory", ExternalKind::Memory) != Some(0) {
        return Err(NoInterpreter::Lacks("export `memory`"));
    }
    let imports = Imports::of(&shape)
        .ok_or(NoInterpreter::Lacks("status that an unknown import could answer"))?;
    let (exit, _) =
        shape.imported("proc_exit").ok_or(NoInterpreter::Lacks("import `proc_exit`"))?;
    let calls = calls(&shape, interpreter)?;
    let edits = edits(&shape, &imports, &Entries { calls, exit: imports.index(exit), source });
    let mut pass = EarlyReturn { imports, calls, is_inserted: false };
    let module = reencode(wasm, &shape, &mut pass, edits)?;
    if matches!(calls, Calls::Program { .. }) && !pass.is_inserted {
        return Err(NoInterpreter::Lacks("place in `_start` where it could end"));
    }
    Ok(module)
}

/// Adds the stubs and the entry points, which replace all exports but the memory.
fn edits(shape: &Shape<'_>, imports: &Imports, entries: &Entries<'_>) -> Edits {
    let mut exports = ExportSection::new();
    exports.export("memory", ExportKind::Memory, 0);
    let names = [abi::ENTRY_INITIALIZE, abi::ENTRY_WARM, abi::ENTRY_STEP];
    for (name, index) in names.into_iter().zip(count(shape.functions.len())..) {
        exports.export(name, ExportKind::Func, index);
    }
    let ty = count(shape.types.len());
    Edits {
        types: &[(&[], &[]), (&[], &[wasm_encoder::ValType::I32])],
        prepended: imports.stubs(),
        appended: vec![(ty, entries.initialize()), (ty, entries.warm()), (ty + 1, entries.step())],
        exports: Some(exports),
        drops_custom_sections: true,
        ..Edits::default()
    }
}

/// The pass that makes a program's `_start` return before it calls `main`, and applies [`Imports`].
struct EarlyReturn {
    imports: Imports,
    calls: Calls,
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
        if let Calls::Program { start, main, .. } = self.calls
            && site.function == start
            && *operator == (Operator::Call { function_index: main })
        {
            code.return_();
            self.is_inserted = true;
        }
    }
}

/// Looks for what the entries call, and whether it is of the expected type.
fn calls(shape: &Shape<'_>, interpreter: Interpreter) -> Result<Calls, NoInterpreter> {
    use ValType::I32;
    let own = |index: u32, params: &[ValType], results: &[ValType]| {
        let ty = shape.function_type(index).filter(|_| index >= shape.functions_imported());
        ty.is_some_and(|ty| ty.params() == params && ty.results() == results)
    };
    let exported = |name, what, params: &[ValType], results: &[ValType]| {
        let index = shape.export(name, ExternalKind::Func);
        index.filter(|it| own(*it, params, results)).ok_or(NoInterpreter::Lacks(what))
    };
    Ok(match interpreter {
        Interpreter::Library => Calls::Library {
            initialize: exported(abi::ENTRY_INITIALIZE, "export `_initialize`", &[], &[])?,
            allocate: exported("host_alloc", "export `host_alloc`", &[I32], &[I32])?,
            turn: exported("turn", "export `turn`", &[I32; 2], &[I32])?,
        },
        Interpreter::Program { main, run } => {
            if !shape.has_stack_pointer() {
                return Err(NoInterpreter::Lacks("stack pointer"));
            }
            if !own(run, &[I32; 2], &[I32]) {
                return Err(NoInterpreter::Lacks("function that runs source code"));
            }
            let start = exported(abi::ENTRY_COMMAND, "export `_start`", &[], &[])?;
            Calls::Program { start, main, run }
        }
    })
}

#[cfg(test)]
mod tests;
