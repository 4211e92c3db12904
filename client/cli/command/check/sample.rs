//! Compares sample units between the sandbox and the native build.

use std::collections::BTreeSet;
use std::time::Duration;

use manyhands_console::failure::Failure;
use manyhands_console::terminal::plain;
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

const UNREPEATABLE_HINT: &str = "the native program's output varies between runs: it may print \
    times or dates, seed from the clock, or have racing threads. Exclude such text with `--ignore \
    TEXT`, `--mask TEXT` or `--skip NAME`, or give the program a fixed seed and one thread. Then \
    check again, since such lines can hide other differences";
const STAMP_HINT: &str = "lines differ that seem to describe the date, the machine or the \
    compiler. Exclude them with `--ignore TEXT` or `--mask TEXT`";
const SANITIZE_HINT: &str = "compare with a native build at `-O0`. If that changes the native \
    results, they depend on `-ffast-math` or on a fault such as an unset variable. Build with \
    `manyhands cc --sanitize` to find bad pointers and, with -m32, overflows of `long`. If the \
    differences are harmless, allow them with `--ignore`, `--mask`, `--skip` or `--tolerance`";
const ROUNDING_HINT: &str = "the cause is rounding: on a processor without FMA, the native program \
    gives the sandbox's results. The program amplifies the last bit of math functions, as it does \
    between two processors, so neither result is more correct";
const LIKELY_ROUNDING_HINT: &str = "the cause is probably rounding: when only the last bit of math \
    functions changes, the native results change about as much. The program amplifies that bit, \
    as it would between two processors";
const COMPILED_FMA_HINT: &str = "the cause may be rounding: the native build uses FMA \
    instructions, as with `-march=native`, and the sandbox does not. To find out, compare with a \
    native build that has only `-O2 -ffp-contract=off`";
const ORDER_HINT: &str = "the order in which arguments are evaluated may cause the difference: in \
    the calls listed above, compute the arguments in separate statements, last one first";
const SCRATCH_HINT: &str = "the native program runs in a scratch folder: `/in` and `/out` work in \
    arguments and `env`, but not if they are hard-coded in its source";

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
    trap_hint: Option<&'static str>,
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
    /// Whether those places are all lines about the date, the machine or the compiler.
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

    /// Fails unless every sample succeeded in both runs, with matching outputs. `cause_hint`
    /// points to a finding that could explain a difference.
    pub(super) fn verdict(
        &self,
        cause_hint: Option<&str>,
        has_unordered_call: bool,
        collision_hint: Option<&str>,
    ) -> Result<(), Failure> {
        for SampleRow { unit, sandbox, native, .. } in &self.samples {
            if let Some(failure) = &sandbox.failure {
                let log_hint = format!("check again with `--unit {unit}` to see the program's log");
                let hints = [sandbox.trap_hint, collision_hint, Some(&log_hint)];
                return Err(hints::failure(format!("unit {unit}: the program {failure}"), hints));
            }
            if let Some(failure) = &native.failure {
                let message = format!("unit {unit}: the native program {failure}");
                return Err(hints::failure(message, [collision_hint, Some(SCRATCH_HINT)]));
            }
        }
        if !self.rules.skip.is_empty() && self.samples.iter().all(SampleRow::is_empty) {
            return Err(Failure::failed("`--skip` leaves nothing to compare")
                .hint("`--ignore TEXT` and `--mask TEXT` exclude only parts of an output"));
        }
        if self.agreement != Agreement::Different {
            return Ok(());
        }
        let different = || self.samples.iter().filter(|it| it.agreement == Agreement::Different);
        let is_unrepeatable = different().any(|it| it.native_is_repeatable == Some(false));
        let has_stamps = different().flat_map(|it| &it.outputs).any(|it| it.differs_in_stamps);
        let repeatable = || different().filter(|it| it.has_repeatable_difference());
        let all = |is_such: fn(&SampleRow) -> bool| {
            repeatable().next().is_some() && repeatable().all(is_such)
        };
        // Otherwise, another cause may hide behind the rounding.
        let is_proven = all(|it| it.without_fma == Some(Rerun::EqualsSandbox));
        let is_rounding = all(|it| {
            let mut reruns = [it.without_fma, it.with_other_last_bits].into_iter().flatten();
            reruns.any(|it| matches!(it, Rerun::EqualsSandbox | Rerun::DiffersAsMuch))
        });
        let has_own_fma = repeatable().any(|it| it.has_own_fma);
        let is_open = repeatable().next().is_some() && !is_proven;
        let tolerance = self.tolerance_hint();
        let decoder = self.decoder_hint();
        let hints = [
            decoder.as_deref(),
            cause_hint.filter(|_| !is_proven),
            is_rounding.then_some(if is_proven { ROUNDING_HINT } else { LIKELY_ROUNDING_HINT }),
            has_own_fma.then_some(COMPILED_FMA_HINT),
            is_unrepeatable.then_some(UNREPEATABLE_HINT),
            has_stamps.then_some(STAMP_HINT),
            (is_open && has_unordered_call).then_some(ORDER_HINT),
            (is_open && !is_rounding && !has_own_fma && cause_hint.is_none())
                .then_some(SANITIZE_HINT),
            tolerance.as_deref(),
        ];
        let units: Vec<String> = different().map(|sample| sample.unit.to_string()).collect();
        let (plural, units) = (if units.len() == 1 { "" } else { "s" }, units.join(", "));
        let message = format!("the sandbox and the native program differ on unit{plural} {units}");
        Err(hints::failure(message, hints))
    }

    /// Names the tool with which the content of an output could be compared.
    fn decoder_hint(&self) -> Option<String> {
        let mut files = self.samples.iter().flat_map(|it| &it.outputs);
        let (name, tool) = files.find_map(|it| Some((plain(&it.name), it.needs_decoder?)))?;
        Some(format!(
            "the bytes of `{name}` also depend on the time and on libraries' versions. To compare \
             its content, install `{tool}`, or use a smaller output that it can read"
        ))
    }

    /// Names the tolerance that would accept the repeatable differences, if all are in floats.
    fn tolerance_hint(&self) -> Option<String> {
        let files = self.samples.iter().flat_map(|it| &it.outputs);
        let files = files.filter(|it| it.has_repeatable_difference && !it.differs_in_stamps);
        let largest = |size: fn(&Comparison) -> f64| {
            passing_tolerance(files.clone().map(|it| size(&it.comparison)).reduce(f64::max)?)
        };
        let relative = largest(Comparison::size);
        // A number that should be zero has no correct digit.
        let absolute =
            largest(Comparison::distance).filter(|_| relative.is_none_or(|it| it > 1e-3));
        let options = [("tolerance", relative), ("absolute-tolerance", absolute)].into_iter();
        let options = options.filter_map(|(name, value)| Some(format!("`--{name} {:e}`", value?)));
        let options = options.reduce(|one, other| format!("{other} or {one}"))?;
        Some(format!("{options} would accept the differences in numbers"))
    }
}

/// The next number above `relative` that has one significant digit, if that is below 1.
fn passing_tolerance(relative: f64) -> Option<f64> {
    let candidates = (-20..0).flat_map(|power| (1..=9).map(move |it| format!("{it}e{power}")));
    candidates.filter_map(|it| it.parse().ok()).find(|it| *it >= relative)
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
