//! Reports which units a submission would compute, and why.

use manyhands::job_file::{Stage, Workflow};
use manyhands::session::Session;
use manyhands_console::failure::Failure;
use manyhands_console::terminal::plain;
use manyhands_core::job::manifest::Manifest;
use manyhands_proto::v1::{self, submit_plan_reply};
use serde::Serialize;

use super::reuse::Previous;
use crate::context::Context;
use crate::plural::{counted, labelled};

/// The number of a unit's parameters that identify it in the report.
const PARAMETERS_SHOWN: usize = 4;

#[derive(Serialize)]
struct Report<'a> {
    name: &'a str,
    /// The identical job or workflow, if it exists.
    job: Option<u64>,
    stages: Vec<StageReport<'a>>,
    /// The earlier versions that are running.
    running: &'a [u64],
}

#[derive(Serialize)]
struct StageReport<'a> {
    stage: &'a str,
    /// The identical job, if it exists.
    job: Option<u64>,
    /// That job's units that have not ended, or were cancelled.
    unfinished: u64,
    /// Those that have failed.
    failed: u64,
    /// Null if they depend on results.
    units: Option<u32>,
    computed: u32,
    reused: u32,
    skipped: u32,
    /// Units that are computed only if their inputs turn out to differ.
    undecided: u32,
    /// How many units are computed for each reason.
    reasons: Vec<(u32, String)>,
    /// The parameters of the first units that are computed.
    examples: Vec<String>,
}

impl<'a> StageReport<'a> {
    fn new(stage: &'a Stage, reply: &submit_plan_reply::Stage, previous: &Previous) -> Self {
        let (manifest, preview) = (&stage.job.manifest, reply.preview.clone().unwrap_or_default());
        let mut reasons = vec![
            (preview.without_result, previous.difference(manifest)),
            (preview.less_verified, "the earlier result was verified less strictly".to_owned()),
            (
                preview.other_limits,
                "the earlier result may depend on a limit that changed".to_owned(),
            ),
            (preview.discarded, "the earlier result's temporary outputs are gone".to_owned()),
        ];
        reasons.retain(|(units, _)| *units > 0);
        Self {
            stage: &stage.name,
            job: reply.submitted.as_ref().map(|it| it.job),
            unfinished: 0,
            failed: 0,
            units: manifest.plan().is_none().then(|| manifest.units_total()),
            computed: reasons.iter().map(|(units, _)| *units).fold(0, u32::saturating_add),
            reused: preview.reused,
            skipped: preview.skipped,
            undecided: preview.undecided,
            reasons,
            examples: preview.examples.iter().map(|index| parameters(manifest, *index)).collect(),
        }
    }

    fn summary(&self) -> String {
        let counts = labelled(&[
            (self.unfinished, "unfinished"),
            (self.failed, "failed"),
            (self.computed.into(), "to compute"),
            (self.undecided.into(), "to compute if inputs change"),
            (self.reused.into(), "reused"),
            (self.skipped.into(), "skipped"),
        ]);
        match (self.job, self.units) {
            (Some(job), _) if counts.is_empty() => format!("unchanged, job {job}"),
            (Some(job), _) => format!("unchanged, job {job}: {}", counts.join(", ")),
            (None, None) => "its units depend on results; unchanged ones will be reused".to_owned(),
            (None, Some(units)) => format!("{}: {}", counted(units, "unit"), counts.join(", ")),
        }
    }
}

/// A unit's number and first parameters.
fn parameters(manifest: &Manifest, index: u32) -> String {
    let values = manifest.unit(index).map(|unit| unit.values).unwrap_or_default();
    let values =
        values.iter().take(PARAMETERS_SHOWN).map(|(name, value)| format!(" {name}={value}"));
    format!("unit {index}{}", values.collect::<String>())
}

pub(super) async fn print(
    context: &Context,
    session: &Session,
    workflow: &Workflow,
    (reply, previous): (&v1::SubmitPlanReply, &Previous),
    is_json: bool,
) -> Result<(), Failure> {
    let stages = workflow.stages.iter().zip(&reply.stages);
    let mut stages: Vec<StageReport<'_>> =
        stages.map(|(stage, reply)| StageReport::new(stage, reply, previous)).collect();
    for stage in &mut stages {
        let Some(job) = stage.job else { continue };
        let state = session.jobs().get(v1::GetJobRequest { job }).await?.into_inner();
        let v1::UnitCounts { waiting, open, cancelled, failed, .. } =
            state.units.unwrap_or_default();
        (stage.unfinished, stage.failed) = (waiting + open + cancelled, failed);
    }
    let (name, job) = (workflow.name.as_str(), reply.existed.then_some(reply.job));
    let (report, terminal) =
        (Report { name, job, stages, running: &reply.running }, context.terminal);
    if is_json {
        return terminal.json(&report);
    }
    for stage in &report.stages {
        let label = if stage.stage.is_empty() { name } else { stage.stage };
        terminal.line(&format!("{}: {}", plain(label), stage.summary()))?;
        for (units, reason) in &stage.reasons {
            terminal.line(&format!("  {}: {reason}", counted(*units, "unit")))?;
        }
        stage.examples.iter().try_for_each(|it| terminal.line(&format!("    {}", plain(it))))?;
        let more = u64::from(stage.computed).saturating_sub(stage.examples.len() as u64);
        if more > 0 && !stage.examples.is_empty() {
            terminal.line(&format!("    and {more} more"))?;
        }
    }
    terminal.note("this was a dry run: nothing was submitted");
    Ok(())
}
