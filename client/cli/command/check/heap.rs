//! Tests whether a unit's results depend on the addresses or the initial contents of heap blocks.
//! Those are equal on all hosts, but not in a native run.

use manyhands::job_file::JobFile;
use manyhands::local_run::CompiledJob;
use manyhands_worker::sandbox::{GuestEnvironment, Outcome, RunReport, Unit, environment};

use super::compare::{Agreement, Rules};
use super::sample::{compare_outputs, job_outputs};

/// With these variables, the 64-bit C library moves new blocks, and fills them with garbage or with
/// zeros. Both are needed, because a block's previous contents may have the same effect as either.
const PERTURBATIONS: [&str; 2] = ["MANYHANDS_PERTURB_HEAP=1", "MANYHANDS_PERTURB_HEAP=2"];

/// Garbage may cause an endless loop. So the run gets a few times the CPU time of the first.
const CPU_FACTOR: u64 = 5;
const CPU_MS_MIN: u64 = 10_000;

/// Repeats the run `first` of `unit` on perturbed heaps. Returns a warning if its results change.
pub(super) fn dependence(
    job: &JobFile,
    compiled: &CompiledJob,
    unit: &Unit,
    first: &RunReport,
    rules: &Rules,
) -> Option<String> {
    let has_succeeded = |run: &RunReport| matches!(run.outcome, Outcome::Success(_));
    let effect_of = |variable: &str| {
        memchr::memmem::find(&job.module.bytes, variable.as_bytes())?;
        let (second, diagnostics) = compiled.run_once(perturbed(unit, Some(variable), first));
        if diagnostics.hit_memory_limit || matches!(second.outcome, Outcome::HostError(_)) {
            return None;
        }
        if !has_succeeded(&second) {
            return Some("the program fails".to_owned());
        }
        let changed_since = |earlier: &RunReport| {
            let [before, after] = [earlier, &second].map(|run| job_outputs(run, &job.manifest));
            let mut files = compare_outputs(&before, &after, &job.manifest, rules).into_iter();
            files.find(|it| it.comparison.agreement == Agreement::Different)
        };
        let mut changed = changed_since(first)?;
        // The next profile also has another clock.
        if unit.environment().is_none() {
            changed = changed_since(&compiled.run_once(perturbed(unit, None, first)).0)?;
        }
        Some(format!("`{}` changes", changed.name))
    };
    if !has_succeeded(first) {
        return None;
    }
    let effect = PERTURBATIONS.into_iter().find_map(effect_of)?;
    Some(format!(
        "{effect} if new heap blocks have other addresses and contents, so native results may \
         differ. The program uses uninitialised memory, which Valgrind can locate, or it prints or \
         orders pointers"
    ))
}

fn perturbed(unit: &Unit, variable: Option<&str>, first: &RunReport) -> Unit {
    let mut unit = unit.clone();
    // The oldest sandbox profile has fixed variables, so such a unit runs with the next one.
    let defaults = || GuestEnvironment { env: environment([]), outputs: Vec::new() };
    unit.environment_mut().get_or_insert_with(defaults).env.extend(variable.map(str::to_owned));
    unit.limits.cpu_ms = first.usage.cpu_ms.saturating_mul(CPU_FACTOR).max(CPU_MS_MIN);
    unit
}
