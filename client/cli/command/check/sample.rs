//! Compares sample units between the sandbox and the native build.

use std::collections::BTreeSet;
use std::time::Duration;

use manyhands_core::job::manifest::Manifest;
use manyhands_worker::guest;
use manyhands_worker::sandbox::{AppErrorKind, Content, Outcome, RunReport};
use serde::Serialize;

use super::compare::{Agreement, Comparison, Rules, compare};
use super::hints;
use super::native::NativeRun;
use super::scratch::{Outputs, STDOUT, output_name};

/// Below this CPU time, a native run is mostly process start-up.
const MEASURABLE: Duration = Duration::from_millis(50);

/// The result of `--native`.
#[derive(Debug, Serialize)]
pub(super) struct NativeRow {
    pub(super) program: String,
    #[serde(flatten)]
    pub(super) rules: Rules,
    /// The worst agreement among the samples.
    pub(super) agreement: Agreement,
    /// Sandbox CPU time divided by native CPU time. `None` if the runs are too short to measure.
    pub(super) slowdown: Option<f64>,
    pub(super) samples: Vec<SampleRow>,
}

/// One unit, run both in the sandbox and natively.
#[derive(Debug, Serialize)]
pub(super) struct SampleRow {
    pub(super) unit: u32,
    pub(super) agreement: Agreement,
    pub(super) sandbox: RunRow,
    pub(super) native: RunRow,
    /// Empty unless both runs succeeded: the grid discards the outputs of a failed unit.
    pub(super) outputs: Vec<FileRow>,
    /// Whether a second native run agreed with the first. Only mismatching units are rerun.
    pub(super) native_is_repeatable: Option<bool>,
    /// What a native run without fused multiply-add gave, if there was one.
    pub(super) without_fma: Option<Rerun>,
    /// Whether the native program's own code has fused multiply-add, which no run can avoid.
    pub(super) has_own_fma: bool,
    /// What a native run gave whose math functions had another last bit.
    pub(super) with_other_last_bits: Option<Rerun>,
    /// What a native run gave whose `long double` had the precision of `double`.
    pub(super) with_short_long_double: Option<Rerun>,
    /// The end of the native program's standard error, if it failed.
    pub(super) native_log: Option<String>,
}

/// How a native run that rounds differently compares with the other runs.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
#[serde(rename_all = "snake_case")]
pub(super) enum Rerun {
    EqualsSandbox,
    /// It differs from the usual native run about as much as the sandbox does.
    DiffersAsMuch,
    DiffersLess,
    Unchanged,
}

/// The outcome of the sandbox run or the native run.
#[derive(Debug, Serialize)]
pub(super) struct RunRow {
    /// `None` if it succeeded.
    pub(super) failure: Option<String>,
    pub(super) exit_code: Option<i32>,
    pub(super) cpu_ms: u64,
    #[serde(skip)]
    pub(super) trap_hint: Option<&'static str>,
}

/// One output, which at least one side wrote.
#[derive(Debug, Serialize)]
pub(super) struct FileRow {
    pub(super) name: String,
    /// `None` if that side did not write it.
    pub(super) sandbox_bytes: Option<u64>,
    pub(super) native_bytes: Option<u64>,
    /// Whether a second native run, if there was one and it succeeded, agreed on this output.
    pub(super) native_is_repeatable: Option<bool>,
    /// Whether it differs in a place on which the native runs agree. Then `comparison` leaves out
    /// the other places.
    pub(super) has_repeatable_difference: bool,
    /// Whether those places are all lines about the date, the machine, the compiler or a version.
    pub(super) differs_in_stamps: bool,
    /// The tool whose output was compared, in place of the file's bytes.
    pub(super) decoded_with: Option<&'static str>,
    /// The tool for the file's format, if it is missing or has failed.
    pub(super) needs_decoder: Option<&'static str>,
    #[serde(flatten)]
    pub(super) comparison: Comparison,
}

/// Up to `count` units, evenly spaced from the first to the last.
pub(super) fn evenly_spaced(total: u32, count: u32) -> Vec<u32> {
    let count = count.min(total).max(1);
    let (last, gaps) = (u64::from(total.saturating_sub(1)), u64::from(count - 1).max(1));
    (0..u64::from(count)).filter_map(|index| u32::try_from(index * last / gaps).ok()).collect()
}

/// The outputs of a run in the sandbox.
pub(super) fn outputs(run: &RunReport) -> Outputs {
    let Outcome::Success(outputs) = &run.outcome else { return Outputs::new() };
    let inline = outputs.iter().filter_map(|output| match &output.content {
        Content::Inline(bytes) => Some((output.name.clone(), bytes.clone())),
        Content::File(_) => None,
    });
    inline.collect()
}

/// What `--keep` saves: the outputs, or the end of standard output after a failure.
pub(super) fn kept_outputs(run: &RunReport) -> Outputs {
    let mut files = outputs(run);
    if !run.stdout_tail.is_empty() {
        files.insert(STDOUT.to_owned(), run.stdout_tail.clone().into());
    }
    files
}

/// The outputs of a sandbox run that are comparable with a native run's: the files that the job
/// lists, and standard output even if it is empty.
pub(super) fn job_outputs(run: &RunReport, job: &Manifest) -> Outputs {
    let mut files = outputs(run);
    files.retain(|name, _| guest::reported_name(name, job).is_some());
    if matches!(run.outcome, Outcome::Success(_)) {
        files.entry(STDOUT.to_owned()).or_default();
    }
    files
}

/// Compares every output that either side has and that is not skipped.
pub(super) fn compare_outputs(
    sandbox: &Outputs,
    native: &Outputs,
    job: &Manifest,
    rules: &Rules,
) -> Vec<FileRow> {
    let mut names: BTreeSet<&String> = sandbox.keys().chain(native.keys()).collect();
    names.retain(|name| {
        !rules.skip.iter().any(|skipped| job.pattern_matches(skipped, output_name(name)))
    });
    let row = |name: &String| {
        let (a, b) = (sandbox.get(name), native.get(name));
        FileRow {
            name: output_name(name).to_owned(),
            sandbox_bytes: a.map(|bytes| bytes.len() as u64),
            native_bytes: b.map(|bytes| bytes.len() as u64),
            native_is_repeatable: None,
            has_repeatable_difference: false,
            differs_in_stamps: false,
            decoded_with: None,
            needs_decoder: None,
            comparison: match a.zip(b) {
                Some((a, b)) => compare(a, b, rules),
                None => Comparison { agreement: Agreement::Different, ..Comparison::default() },
            },
        }
    };
    names.into_iter().map(row).collect()
}

/// The worst agreement among `files`.
fn worst(files: &[FileRow]) -> Agreement {
    files.iter().map(|file| file.comparison.agreement).max().unwrap_or_default()
}

impl SampleRow {
    /// `files` compares the outputs of the two runs.
    pub(super) fn new(
        unit: u32,
        run: &RunReport,
        native_run: &NativeRun,
        files: Vec<FileRow>,
    ) -> Self {
        let sandbox = RunRow::from_sandbox(run);
        let native = RunRow {
            failure: native_run.failure.clone(),
            exit_code: native_run.exit_code,
            cpu_ms: u64::try_from(native_run.cpu.as_millis()).unwrap_or(u64::MAX),
            trap_hint: None,
        };
        let (agreement, outputs) = if sandbox.failure.is_none() && native.failure.is_none() {
            (worst(&files), files)
        } else if sandbox.failure == native.failure {
            (Agreement::Identical, Vec::new())
        } else {
            (Agreement::Different, Vec::new())
        };
        let native_log = native.failure.is_some().then(|| native_run.log.clone());
        Self {
            unit,
            agreement,
            sandbox,
            native,
            outputs,
            native_is_repeatable: None,
            without_fma: None,
            has_own_fma: false,
            with_other_last_bits: None,
            with_short_long_double: None,
            native_log,
        }
    }

    /// Whether an output differs in a place on which two native runs agree, other than a stamp.
    pub(super) fn has_repeatable_difference(&self) -> bool {
        self.outputs.iter().any(|file| file.has_repeatable_difference && !file.differs_in_stamps)
    }

    /// Whether there was nothing to compare.
    pub(super) fn is_empty(&self) -> bool {
        self.outputs.iter().all(|file| [file.sandbox_bytes, file.native_bytes] == [Some(0); 2])
    }

    pub(super) fn both_succeeded(&self) -> bool {
        self.sandbox.failure.is_none() && self.native.failure.is_none()
    }
}

impl RunRow {
    fn from_sandbox(run: &RunReport) -> Self {
        let (failure, exit_code) = match &run.outcome {
            Outcome::Success(_) => (None, Some(0)),
            Outcome::AppError(error) => {
                let text = error.kind.to_string();
                let failure = hints::fatal_message(run).map_or_else(
                    || text.strip_prefix("the program ").unwrap_or(&text).to_owned(),
                    |message| format!("stopped: {message}"),
                );
                match error.kind {
                    AppErrorKind::Exit(code) => (Some(failure), Some(code.cast_signed())),
                    _ => (Some(failure), None),
                }
            }
            Outcome::HostError(error) => (Some(format!("could not run: {error}")), None),
            Outcome::Drained(_) | Outcome::Halted(_) => (Some("was stopped".to_owned()), None),
        };
        Self { failure, exit_code, cpu_ms: run.usage.cpu_ms, trap_hint: hints::trap_hint(run) }
    }
}

impl NativeRow {
    pub(super) fn new(program: String, rules: Rules, samples: Vec<SampleRow>) -> Self {
        let agreement = samples.iter().map(|sample| sample.agreement).max().unwrap_or_default();
        let time = |run: &RunRow| Duration::from_millis(run.cpu_ms);
        let timed = || samples.iter().filter(|sample| sample.both_succeeded());
        let sandbox: Duration = timed().map(|sample| time(&sample.sandbox)).sum();
        let native: Duration = timed().map(|sample| time(&sample.native)).sum();
        let is_measurable = timed().any(|sample| time(&sample.native) >= MEASURABLE);
        let slowdown = is_measurable.then(|| sandbox.div_duration_f64(native));
        Self { program, rules, agreement, slowdown, samples }
    }
}

#[cfg(test)]
mod tests {
    use super::evenly_spaced;

    #[test]
    fn samples_are_distinct_and_include_both_ends() {
        assert_eq!(evenly_spaced(1, 3), [0]);
        assert_eq!(evenly_spaced(2, 3), [0, 1]);
        assert_eq!(evenly_spaced(9, 1), [0]);
        assert_eq!(evenly_spaced(9, 3), [0, 4, 8]);
        assert_eq!(evenly_spaced(u32::MAX, 3), [0, u32::MAX / 2, u32::MAX - 1]);
    }
}
