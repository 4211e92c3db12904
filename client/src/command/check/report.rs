//! What a check found, and whether that is a failure.

use manyhands::job_file::JobFile;
use manyhands::rehearsal::Rehearsal;
use manyhands_prepare::{Report, Want, long_double_call, wants};
use manyhands_worker::sandbox::{AppError, Content, Outcome, Output, RunReport};
use serde::Serialize;

use super::causes;
use super::checkpoint::CheckpointRow;
use super::findings::Findings;
use super::sample::NativeRow;
use super::scratch::named;
use crate::failure::Failure;
use crate::listing::hex;

/// So much is shown of what a program printed; `--keep` has all.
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
    /// What preparation made of the module.
    pub(super) prepared: PreparedRow,
    pub(super) imports: Vec<String>,
    /// Calls in the module that fail if they are reached, such as `fork`.
    pub(super) wants: Vec<WantRow>,
    pub(super) long_double: Option<LongDoubleRow>,
    pub(super) outcome: &'static str,
    pub(super) message: Option<String>,
    pub(super) reproducible: bool,
    pub(super) outputs: Vec<OutputRow>,
    /// What the job file has in `outputs` and the program did not write.
    pub(super) not_written: Vec<String>,
    /// Files that the program left and that `outputs` does not name: the first of them.
    pub(super) left: Vec<String>,
    /// Work that each of the two runs counted.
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
    /// The beginning of its standard output.
    pub(super) printed: Vec<String>,
    pub(super) log: String,
    #[serde(flatten)]
    pub(super) findings: Findings,
    pub(super) native: Option<NativeRow>,
    #[serde(skip)]
    trap_hint: Option<&'static str>,
    #[serde(skip)]
    collision_hint: Option<String>,
}

/// A call that computes with `long double`.
#[derive(Debug, Serialize)]
pub(super) struct LongDoubleRow {
    pub(super) called: String,
    pub(super) caller: String,
}

/// A call that cannot work.
#[derive(Debug, Serialize)]
pub(super) struct WantRow {
    pub(super) what: &'static str,
    pub(super) called: &'static str,
    pub(super) caller: String,
}

/// What preparation put into the module.
#[derive(Debug, Serialize)]
pub(super) struct PreparedRow {
    pub(super) profile: u32,
    pub(super) blake3: String,
    pub(super) size_bytes: usize,
    pub(super) functions: u32,
    /// Points where a NaN is made canonical, because its bits could be seen.
    pub(super) nan_points: u32,
    pub(super) loops: u32,
    /// Loops that pay for counting work where they are left, not in each iteration.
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
    let collision_hint = row.collision_hint.as_deref();
    if let Some(message) = &row.message {
        return Err(causes::failure(message.clone(), [row.trap_hint, collision_hint]));
    }
    row.findings.verdict()?;
    if !row.not_written.is_empty() {
        let (missing, written) = (row.not_written.join("`, `"), &row.outputs);
        let written = written.iter().map(|output| &output.name).chain(&row.left);
        let written: Vec<&str> = written.map(String::as_str).collect();
        let written = if written.is_empty() { "nothing".to_owned() } else { written.join(", ") };
        let hint = causes::collision_hint(&row.not_written).unwrap_or_else(|| {
            "a file is kept only if `outputs` has its name, or a pattern or folder that stands for it".to_owned()
        });
        return Err(Failure::failed(format!(
            "the program did not write `{missing}`, which `outputs` names; it wrote {written}"
        ))
        .hint(hint));
    }
    if !row.reproducible {
        return Err(Failure::failed("the two runs differ: no quorum would ever agree"));
    }
    row.native.as_ref().map_or(Ok(()), |it| it.verdict(row.findings.has_stub(), collision_hint))
}

pub(super) fn row(
    (job_file, original): (&JobFile, Option<&[u8]>),
    unit: u32,
    rehearsal: &Rehearsal,
    findings: Findings,
    native: Option<NativeRow>,
) -> CheckRow {
    let draft = job_file.manifest.draft();
    let run @ RunReport { outcome, usage, state_hash, log, left } = &rehearsal.report.first;
    let (outcome, message, outputs) = match outcome {
        Outcome::Success(outputs) => ("success", None, outputs.as_slice()),
        Outcome::AppError(error) => {
            let error = AppError { message: findings.strip_from(&error.message), ..error.clone() };
            (
                "app_error",
                causes::fatal_message(run).or_else(|| Some(error.to_string())),
                [].as_slice(),
            )
        }
        Outcome::HostError(error) => ("host_error", Some(error.to_string()), [].as_slice()),
        Outcome::Drained(_) | Outcome::Halted(_) => {
            ("aborted", Some("the run was stopped".to_owned()), [].as_slice())
        }
    };
    let printed = printed(outputs);
    let outputs = outputs.iter().map(|output| OutputRow {
        name: named(&output.name).to_owned(),
        size_bytes: output.size_bytes,
        blake3: hex(&output.digest),
    });
    let outputs: Vec<OutputRow> = outputs.collect();
    let is_written = |written: &String| {
        outputs.iter().any(|output| job_file.manifest.stands_for(written, &output.name))
    };
    let mut not_written = draft.outputs.clone();
    not_written.retain(|name| message.is_none() && !is_written(name));
    let step = rehearsal.report.step_mean;
    let module = original.unwrap_or(&job_file.module.bytes);
    CheckRow {
        job: draft.name.clone(),
        unit,
        units: job_file.manifest.units_total(),
        kind: draft.app.kind.to_string(),
        module_bytes: job_file.module.report.given_bytes,
        prepared: prepared(draft.app.profile, &rehearsal.prepared, &job_file.module.report),
        imports: job_file.module.report.imports.clone(),
        wants: wants(module)
            .into_iter()
            .map(|Want { what, called, caller }| WantRow { what, called, caller })
            .collect(),
        long_double: long_double_call(module)
            .map(|call| LongDoubleRow { called: call.called, caller: call.caller }),
        outcome,
        message,
        reproducible: rehearsal.report.is_reproducible,
        outputs,
        not_written,
        left: left.clone(),
        work: rehearsal.report.work,
        cpu_ms: usage.cpu_ms,
        wall_ms: usage.wall_ms,
        memory_bytes_peak: usage.memory_bytes_peak,
        file_bytes_peak: usage.file_bytes_peak,
        steps: usage.steps,
        step_us_mean: step.map(|step| u64::try_from(step.as_micros()).unwrap_or(u64::MAX)),
        state_hash: state_hash.map(|hash| hex(&hash)),
        made_resumable: original.is_some(),
        checkpoint: None,
        printed,
        log: log.clone(),
        findings,
        native,
        trap_hint: causes::trap_hint(run),
        collision_hint: causes::collision_hint(&draft.outputs),
    }
}

/// The first lines of what a program printed, and `…` if there is more.
fn printed(outputs: &[Output]) -> Vec<String> {
    let stdout = outputs.iter().find(|output| output.name == "stdout").map(|it| &it.content);
    let Some(Content::Inline(bytes)) = stdout else { return Vec::new() };
    let text = String::from_utf8_lossy(&bytes[..bytes.len().min(PRINTED_BYTES_MAX)]);
    let has_more = bytes.len() > PRINTED_BYTES_MAX || text.lines().count() > PRINTED_LINES_MAX;
    text.lines().take(PRINTED_LINES_MAX).chain(has_more.then_some("…")).map(str::to_owned).collect()
}

fn prepared(profile: u32, digest: &[u8; 32], report: &Report) -> PreparedRow {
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
