//! Runs cases with one of the code generators that are available in this process.

use std::sync::Mutex;
use std::{io, thread};

use manyhands_prepare::prepare;
use manyhands_sandbox::{Control, GUEST_THREAD_STACK_BYTES, Sandbox, SandboxError, run_here};

use crate::case::Case;
use crate::result::CaseResult;

/// A way to compile and execute guests.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Machine {
    /// Native code for this CPU, as workers use it.
    Native,
    /// Bytecode for wasmtime's interpreter.
    Pulley,
}

impl Machine {
    /// Creates a sandbox that uses this code generator.
    ///
    /// # Errors
    /// If the engine cannot start.
    pub fn sandbox(self) -> Result<Sandbox, SandboxError> {
        match self {
            Self::Native => Sandbox::new(None),
            Self::Pulley => Sandbox::for_target("pulley64"),
        }
    }
}

/// Prepares, loads and runs `case`. The thread needs a stack of [`GUEST_THREAD_STACK_BYTES`].
fn run_case(sandbox: &Sandbox, case: Case) -> CaseResult {
    let prepared = match prepare(&case.wasm) {
        Ok(prepared) => prepared,
        Err(refusal) => return CaseResult::refused(&refusal),
    };
    let program = match sandbox.load(&prepared.digest, || Ok(prepared.bytes)) {
        Ok(program) => program,
        Err(error) => return CaseResult::host_error(error.kind),
    };
    let control = Control { wants_state_hash: true, ..Control::default() };
    CaseResult::from_report(&run_here(&program, case.unit, control))
}

/// Runs the cases on all cores, and returns their names and results in the original order.
///
/// # Errors
/// If a thread cannot be started, or panics.
pub fn run_cases<C>(sandbox: &Sandbox, cases: C) -> io::Result<Vec<(String, CaseResult)>>
where
    C: Iterator<Item = Case> + Send,
{
    map_in_parallel(cases, |case| (case.name.clone(), run_case(sandbox, case)))
}

/// Maps `items` on all cores, in threads that can run guests, and keeps their order.
pub(crate) fn map_in_parallel<I: Iterator + Send, T: Send>(
    items: I,
    map: impl Fn(I::Item) -> T + Sync,
) -> io::Result<Vec<T>> {
    let items = Mutex::new(items.enumerate());
    let next_item = || items.lock().ok()?.next();
    let run_loop = || {
        let mut results = Vec::new();
        while let Some((index, item)) = next_item() {
            results.push((index, map(item)));
        }
        results
    };
    let mut merged = thread::scope(|scope| -> io::Result<Vec<_>> {
        let cores = thread::available_parallelism()?.get();
        let threads = (0..cores).map(|_| {
            thread::Builder::new()
                .stack_size(GUEST_THREAD_STACK_BYTES)
                .spawn_scoped(scope, run_loop)
        });
        let mut merged = Vec::new();
        for thread in threads.collect::<io::Result<Vec<_>>>()? {
            merged.extend(thread.join().map_err(|_panic| io::Error::other("a run panicked"))?);
        }
        Ok(merged)
    })?;
    merged.sort_unstable_by_key(|&(index, _)| index);
    Ok(merged.into_iter().map(|(_, result)| result).collect())
}
