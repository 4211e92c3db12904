//! The report of a check, and the decision whether the check passed.

use manyhands::job_file::JobFile;
use manyhands::local_run::RepeatedRun;
use manyhands_console::failure::Failure;
use manyhands_console::listing::hex;
use manyhands_core::internal::inspect::split_error;
use manyhands_passes::argument_order;
use manyhands_passes::long_double::long_double_call;
use manyhands_passes::unsupported::unsupported_calls;
use manyhands_prepare::{Report, prepare};
use manyhands_worker::sandbox::{AppError, Content, Outcome, Output, RunReport, describe_stack};
use serde::Serialize;

use super::checkpoint::CheckpointRow;
use super::findings::Findings;
use super::hints;
use super::hot_spots::HotSpotsRow;
use super::native_verdict::{self, Suspects};
use super::sample::{NativeRow, SampleRow};
use super::scratch::output_name;
use crate::cost::Cost;
use crate::cost::timings::UnitTime;

/// Limits on the standard output that is shown. `--keep` saves all of it.
const PRINTED_LINES_MAX: usize = 10;
const PRINTED_BYTES_MAX: usize = 1_000;

/// The result of a check; `--json` prints it.
#[derive(Debug, Serialize)]
pub(super) struct CheckRow {
    pub(super) job: String,
    pub(super) unit: u32,
    pub(super) units: u32,
    pub(super) kind: String,
    pub(super) module_bytes: usize,
    /// Statistics of the prepared module.
    pub(super) prepared: PreparedRow,
    pub(super) imports: Vec<String>,
    /// Calls in the module that fail if they are reached, such as `fork`.
    pub(super) wants: Vec<CallRow>,
    pub(super) long_double: Option<LongDoubleRow>,
    /// Calls whose arguments have side effects, which GCC evaluates in another order.
    pub(super) argument_order: Vec<String>,
    #[serde(skip)]
    library_hints: Vec<&'static str>,
    pub(super) outcome: &'static str,
    pub(super) message: Option<String>,
    /// The active calls at a trap, innermost first.
    pub(super) stack: Vec<String>,
    pub(super) reproducible: bool,
    pub(super) outputs: Vec<OutputRow>,
    /// Entries of the job file's `outputs` that the program did not write.
    pub(super) not_written: Vec<String>,
    /// The first few files that the program wrote but `outputs` does not list.
    pub(super) left: Vec<String>,
    /// The work count of each of the two runs.
    pub(super) work: [u64; 2],
    pub(super) cpu_ms: u64,
    pub(super) wall_ms: u64,
    pub(super) memory_bytes_peak: u64,
    pub(super) file_bytes_peak: u64,
    pub(super) steps: u64,
    pub(super) step_us_mean: Option<u64>,
    pub(super) state_hash: Option<String>,
    /// Whether the job runs a resumable form of its module.
    pub(super) made_resumable: bool,
    /// The checkpoint from which the second run was resumed.
    pub(super) checkpoint: Option<CheckpointRow>,
    /// The beginning of its standard output, or the end if it failed.
    pub(super) printed: Vec<String>,
    pub(super) log: String,
    #[serde(flatten)]
    pub(super) findings: Findings,
    pub(super) native: Option<NativeRow>,
    pub(super) hot_spots: Option<HotSpotsRow>,
    /// `None` if the unit failed.
    pub(super) cost: Option<Cost>,
    #[serde(skip)]
    trap_hint: Option<&'static str>,
    #[serde(skip)]
    outputs_hint: Option<String>,
}

impl CheckRow {
    /// After a failure, considers that one of the job's `outputs` lacks its folder.
    pub(super) fn add_folder_hint(&mut self, outputs: &[String], inputs: &[String]) {
        if self.outputs_hint.is_none() && (self.message.is_some() || !self.not_written.is_empty()) {
            let files = self.outputs.iter().map(|it| &it.name).chain(&self.left).chain(inputs);
            self.outputs_hint = hints::folder_hint(outputs, &Vec::from_iter(files));
        }
    }

    /// The time of the units that ran. `None` if one of them failed.
    pub(super) fn unit_time(&self) -> Option<UnitTime> {
        let Some(NativeRow { samples, .. }) = &self.native else {
            let time = UnitTime { units: 1, sandbox_ms: self.cpu_ms, native_ms: None };
            return self.message.is_none().then_some(time);
        };
        samples.iter().all(SampleRow::both_succeeded).then(|| UnitTime {
            units: samples.len(),
            sandbox_ms: samples.iter().map(|it| it.sandbox.cpu_ms).sum(),
            native_ms: Some(samples.iter().map(|it| it.native.cpu_ms).sum()),
        })
    }
}

/// A call that computes with `long double`.
#[derive(Debug, Serialize)]
pub(super) struct LongDoubleRow {
    pub(super) called: String, // the name of the called function
    pub(super) caller: String,
}

/// A call to a function that the sandbox does not support.
#[derive(Debug, Serialize)]
pub(super) struct CallRow {
    /// The unsupported feature, such as `threads`.
    pub(super) what: &'static str,
    pub(super) called: &'static str,
    pub(super) caller: String,
}

/// Statistics of a prepared module.
#[derive(Debug, Serialize)]
pub(super) struct PreparedRow {
    pub(super) profile: u32,
    pub(super) blake3: String,
    pub(super) size_bytes: usize,
    pub(super) functions: u32,
    /// Places where NaNs are canonicalised, because their bits could be observed.
    pub(super) nan_points: u32,
    pub(super) loops: u32,
    /// Loops that are metered at their exits instead of in each iteration.
    pub(super) loops_settled: u32,
}

/// An output of the first run.
#[derive(Debug, Serialize)]
pub(super) struct OutputRow {
    pub(super) name: String,
    pub(super) size_bytes: u64,
    pub(super) blake3: String,
}

/// Fails if the job is not ready for the grid.
pub(super) fn verdict(row: &CheckRow) -> Result<(), Failure> {
    let outputs_hint = row.outputs_hint.as_deref();
    if let Some(message) = &row.message {
        let files = hints::files_hint(&row.log, &row.left);
        let hints = [row.trap_hint, outputs_hint, files.as_deref()];
        return Err(hints::failure(with_short_log(message), hints));
    }
    row.findings.verdict()?;
    if !row.not_written.is_empty() {
        let missing = row.not_written.join("`, `");
        let written = &row.outputs;
        let written = written.iter().map(|output| &output.name).chain(&row.left);
        let written: Vec<&str> = written.map(String::as_str).collect();
        let written = if written.is_empty() { "nothing".to_owned() } else { written.join(", ") };
        let hint = outputs_hint.unwrap_or(
            "each entry in `outputs` must match a file or folder that the program writes",
        );
        return Err(Failure::failed(format!(
            "the program did not write `{missing}`, which `outputs` lists; it wrote {written}"
        ))
        .hint(hint));
    }
    if !row.reproducible {
        return Err(Failure::failed("the two runs differ, so hosts would disagree on the result"));
    }
    let suspects = Suspects {
        finding: row.findings.cause_hint(),
        libraries: &row.library_hints,
        has_long_double: row.long_double.is_some(),
        has_unordered_call: !row.argument_order.is_empty(),
    };
    row.native.as_ref().map_or(Ok(()), |it| native_verdict::verdict(it, &suspects, outputs_hint))
}

/// A failure's message with only the last lines of the log that it quotes. The log is shown above.
fn with_short_log(message: &str) -> String {
    const LINES_MAX: usize = 5;
    let (cause, log) = split_error(message);
    match log.rmatch_indices('\n').nth(LINES_MAX - 1) {
        Some((start, _)) => format!("{cause}; standard error: …{}", &log[start..]),
        None => message.to_owned(),
    }
}

pub(super) fn row(
    job_file: &JobFile,
    original: Option<&[u8]>,
    unit: u32,
    runs: &RepeatedRun,
    findings: Findings,
) -> CheckRow {
    let draft = job_file.manifest.draft();
    let run @ RunReport { outcome, usage, state_hash, log, left, .. } = &runs.report.first;
    let (outcome, message, outputs) = match outcome {
        Outcome::Success(outputs) => ("success", None, outputs.as_slice()),
        Outcome::AppError(error) => {
            let error = AppError { message: findings.strip_from(&error.message), ..error.clone() };
            let message = hints::fatal_message(run).unwrap_or_else(|| error.to_string());
            ("app_error", Some(message), [].as_slice())
        }
        Outcome::HostError(error) => ("host_error", Some(error.to_string()), [].as_slice()),
        Outcome::Drained(_) | Outcome::Halted(_) => {
            ("aborted", Some("the run was stopped".to_owned()), [].as_slice())
        }
    };
    let outputs: Vec<OutputRow> = outputs.iter().map(output_row).collect();
    let names: Vec<&str> = outputs.iter().map(|output| output.name.as_str()).collect();
    let unwritten =
        job_file.manifest.unwritten(unit, &names, &[]).into_iter().filter(|_| message.is_none());
    let not_written = unwritten.map(|(entry, _)| entry.to_owned()).collect();
    let step = runs.report.step_mean;
    let module = original.unwrap_or(&job_file.module.bytes);
    CheckRow {
        job: draft.name.clone(),
        unit,
        units: job_file.manifest.units_total(),
        kind: draft.app.kind.to_string(),
        module_bytes: job_file.module.report.given_bytes,
        prepared: prepared_row(draft.app.profile, &runs.prepared, &job_file.module.report),
        imports: job_file.module.report.imports.clone(),
        wants: unsupported_calls(module)
            .into_iter()
            .map(|call| CallRow { what: call.what, called: call.called, caller: call.caller })
            .collect(),
        long_double: long_double_call(module)
            .map(|call| LongDoubleRow { called: call.called, caller: call.caller }),
        argument_order: argument_order::findings(module),
        library_hints: native_verdict::library_hints(module),
        outcome,
        message,
        stack: stack(run, &job_file.module.bytes),
        reproducible: runs.report.is_reproducible,
        outputs,
        not_written,
        left: left.clone(),
        work: runs.report.work,
        cpu_ms: usage.cpu_ms,
        wall_ms: usage.wall_ms,
        memory_bytes_peak: usage.memory_bytes_peak,
        file_bytes_peak: usage.file_bytes_peak,
        steps: usage.steps,
        step_us_mean: step.map(|step| u64::try_from(step.as_micros()).unwrap_or(u64::MAX)),
        state_hash: state_hash.map(|hash| hex(&hash)),
        made_resumable: original.is_some(),
        checkpoint: None,
        printed: stdout_excerpt(run),
        log: log.clone(),
        findings,
        native: None,
        hot_spots: None,
        cost: None,
        trap_hint: hints::trap_hint(run),
        outputs_hint: hints::collision_hint(&draft.outputs)
            .filter(|_| !job_file.module.allows_folder_names()),
    }
}

pub(super) fn output_row(output: &Output) -> OutputRow {
    OutputRow {
        name: output_name(&output.name).to_owned(),
        size_bytes: output.size_bytes,
        blake3: hex(&output.digest),
    }
}

fn stack(run: &RunReport, module: &[u8]) -> Vec<String> {
    let Outcome::AppError(error) = &run.outcome else { return Vec::new() };
    describe_stack(&error.stack, module, || Some(prepare(module).ok()?.bytes))
}

/// The first lines of standard output, or the last ones after a failure. `…` stands for the rest.
pub(super) fn stdout_excerpt(run: &RunReport) -> Vec<String> {
    let Outcome::Success(outputs) = &run.outcome else {
        let all = run.stdout_tail.trim_end();
        let end = &all[all.ceil_char_boundary(all.len().saturating_sub(PRINTED_BYTES_MAX))..];
        let skipped = end.lines().count().saturating_sub(PRINTED_LINES_MAX);
        let cut = (skipped > 0 || end.len() < all.len()).then_some("…");
        return cut.into_iter().chain(end.lines().skip(skipped)).map(str::to_owned).collect();
    };
    let stdout = outputs.iter().find(|output| output.name == "stdout").map(|it| &it.content);
    let Some(Content::Inline(bytes)) = stdout else { return Vec::new() };
    let text = String::from_utf8_lossy(&bytes[..bytes.len().min(PRINTED_BYTES_MAX)]);
    let has_more = bytes.len() > PRINTED_BYTES_MAX || text.lines().count() > PRINTED_LINES_MAX;
    text.lines().take(PRINTED_LINES_MAX).chain(has_more.then_some("…")).map(str::to_owned).collect()
}

fn prepared_row(profile: u32, digest: &[u8; 32], report: &Report) -> PreparedRow {
    PreparedRow {
        profile,
        blake3: hex(digest),
        size_bytes: report.prepared_bytes,
        functions: report.functions,
        nan_points: report.nan_points,
        loops: report.loops,
        loops_settled: report.loops_settled,
    }
}
