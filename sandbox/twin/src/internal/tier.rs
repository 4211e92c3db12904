//! The optimising tier as a machine. Unlike a worker, this runs the compiler and its code without
//! isolation, so it is only for trusted guests.

use std::collections::BTreeSet;
use std::process::Command;
use std::{fs, io};

use manyhands_passes::resumable;
use manyhands_prepare::{Kind, Prepared, Refusal, prepare};
use manyhands_sandbox::internal::tier::{Bridged, CLANG, CLANG_ARGUMENTS, Callees};
use manyhands_sandbox::{
    AppError, AppErrorKind, Control, HostErrorKind, Limit, Outcome, Program, Sandbox, run_here,
};
use manyhands_wasm::info::ModuleInfo;

use crate::machine::map_in_parallel;
use crate::{Case, CaseResult, Status, Table};

/// Starting clang takes longer than compiling a small guest.
const CASES_PER_PROCESS: usize = 32;

/// The names of the lists that [`compare`] returns.
const MACHINES: [&str; 3] = ["native", "tier", "both"];

/// Whether this machine can compile and run optimised code.
#[must_use]
pub fn is_available() -> bool {
    manyhands_sandbox::internal::tier::is_supported()
        && Command::new(CLANG).arg("--version").output().is_ok()
}

/// Compiles LLVM modules to object files.
///
/// # Errors
/// If clang fails.
pub fn compile<'a>(modules: impl IntoIterator<Item = &'a str>) -> io::Result<Vec<Vec<u8>>> {
    let (folder, mut inputs) = (tempfile::tempdir()?, Vec::new());
    for (number, ir) in modules.into_iter().enumerate() {
        inputs.push(folder.path().join(format!("{number}.ll")));
        fs::write(&inputs[number], ir)?;
    }
    let options = CLANG_ARGUMENTS.split_whitespace();
    if !inputs.is_empty() && !Command::new(CLANG).args(options).args(&inputs).status()?.success() {
        return Err(io::Error::other(format!("{CLANG} failed on {}", folder.keep().display())));
    }
    inputs.iter().map(|input| fs::read(input.with_extension("o"))).collect()
}

/// Runs each case in wasmtime, in the tier, and alternately in both, and compares the results.
///
/// A command is first made resumable. In every second case, some functions stay in wasmtime.
///
/// # Errors
/// If an engine or the compiler fails.
pub fn compare(mut cases: impl Iterator<Item = Case> + Send) -> io::Result<Table> {
    let sandboxes = [Sandbox::new(None), Sandbox::for_tier(None)];
    let [native, tier] = sandboxes.map(|sandbox| sandbox.map_err(io::Error::other));
    let (native, tier) = (native?, tier?);
    let batches = std::iter::from_fn(move || {
        Some(cases.by_ref().take(CASES_PER_PROCESS).collect::<Vec<_>>()).filter(|it| !it.is_empty())
    });
    let mut lists = MACHINES.map(|machine| (machine.to_owned(), Vec::new()));
    for batch in map_in_parallel(batches, |batch| run_batch(&native, &tier, batch))? {
        for (name, results) in batch? {
            for ((_, list), result) in lists.iter_mut().zip(results) {
                list.push((name.clone(), result));
            }
        }
    }
    Ok(Table::new(lists.into()))
}

/// A case that the tier supports.
struct Guest {
    prepared: Prepared,
    ir: String,
    bridged: Bridged,
    /// Random bits.
    schedule: u64,
}

type Results = [CaseResult; MACHINES.len()];

fn run_batch(
    native: &Sandbox,
    tier: &Sandbox,
    cases: Vec<Case>,
) -> io::Result<Vec<(String, Results)>> {
    let guests: Vec<_> = cases.iter().map(|case| translate(tier, case)).collect();
    let mut objects = compile(guests.iter().flatten().map(|guest| guest.ir.as_str()))?.into_iter();
    let run = |(case, guest): (Case, Result<Guest, String>)| {
        let results = match guest {
            Ok(guest) => run_guest(native, &case, guest, &objects.next().unwrap_or_default())?,
            Err(detail) => {
                MACHINES.map(|_| CaseResult { how: Status::Refused, detail: detail.clone() })
            }
        };
        Ok((case.name, results))
    };
    cases.into_iter().zip(guests).map(run).collect()
}

fn as_step_program(wasm: &[u8], random: u64) -> Result<Prepared, Refusal> {
    let prepared = prepare(wasm)?;
    // The largest guests would take too many short steps.
    let step_work = (50 + random % 1_000).max(wasm.len() as u64 / 8);
    match prepared.report.kind {
        Kind::Step => Ok(prepared),
        Kind::Command => {
            prepare(&resumable::transform(wasm, step_work.try_into().unwrap_or(u32::MAX))?)
        }
    }
}

/// The error says why the case does not apply.
fn translate(tier: &Sandbox, case: &Case) -> Result<Guest, String> {
    let hash = blake3::hash(case.name.as_bytes());
    let [length, mask, schedule, choice] =
        std::array::from_fn(|index| u64::from_le_bytes(hash.as_bytes().as_chunks().0[index]));
    let prepared = as_step_program(&case.wasm, length).map_err(|refusal| refusal.to_string())?;
    let count = ModuleInfo::read(&prepared.bytes).map_or(0, |info| info.functions.len());
    let is_hot = |function: &u32| choice % 2 == 0 || mask >> (function % 64) & 1 == 1;
    let hot: BTreeSet<u32> = (0..).take(count).filter(is_hot).collect();
    let translated = tier.translate(&prepared.digest, &prepared.bytes, (&hot, Callees::None));
    let (ir, bridged) = translated.map_err(|error| error.to_string())?;
    Ok(Guest { prepared, ir, bridged, schedule })
}

fn run_guest(native: &Sandbox, case: &Case, guest: Guest, object: &[u8]) -> io::Result<Results> {
    let Guest { prepared, bridged, schedule, .. } = guest;
    let run = |mut program: Program, optimised: u64, doubles: u64| {
        program.set_schedule(optimised, doubles);
        let control = Control { wants_state_hash: true, ..Control::default() };
        let report = run_here(&program, case.unit.clone(), control);
        let mut result = CaseResult::from_report(&report);
        result.detail += &format!(", work {}", report.usage.work);
        (result, report.outcome)
    };
    let reference = native.load_prepared(&prepared.digest, || Ok(prepared.bytes));
    let (expected, outcome) = run(reference.map_err(io::Error::other)?, 0, 0);
    let has_trapped = matches!(
        outcome,
        Outcome::AppError(AppError {
            kind: AppErrorKind::Trap(_) | AppErrorKind::Limit(Limit::Calls),
            ..
        })
    );
    let optimised = bridged.with_code(object).map_err(io::Error::other)?;
    let [always, alternately] =
        [(u64::MAX, 0), (schedule, schedule >> 32)].map(|(steps, doubles)| {
            match run(optimised.clone(), steps, doubles) {
                // A worker would repeat this run in wasmtime, which must then trap too.
                (_, Outcome::HostError(error)) if error.kind == HostErrorKind::Engine => {
                    match has_trapped {
                        true => expected.clone(),
                        false => CaseResult { how: Status::Trap, detail: error.message },
                    }
                }
                (result, _) => result,
            }
        });
    Ok([expected, always, alternately])
}
