//! `manyhands jobs`: list jobs and their progress.

use std::collections::BTreeSet;

use clap::Args;
use manyhands::session::Session;
use manyhands::workflow;
use manyhands_console::clock;
use manyhands_console::failure::Failure;
use manyhands_console::listing::{self, JobRow};
use manyhands_console::terminal::{Style, plain};
use manyhands_core::base::time::{Span, Timestamp};
use manyhands_core::query::Disputes;
use manyhands_proto::v1;

use crate::context::Context;
use crate::failure;
use crate::operator::GridArgs;
use crate::parse::parse_value;
use crate::plural::counted;
use crate::progress::{describe_forecast, describe_stage, failures, has_ended, units_done};

const PAGE_SIZE: u32 = 1_000;

/// The list warns of a job's deletion this long in advance.
const DELETION_NOTICE: Span = Span::hours(7 * 24);

/// List jobs, or show one
#[derive(Debug, Args)]
#[command(after_help = "Example: manyhands jobs --json")]
pub(crate) struct Jobs {
    /// Show the details of this job, and the stages of a workflow
    #[arg(value_parser = parse_value::<u64>)]
    job: Option<u64>,
    /// Print JSON
    #[arg(long)]
    json: bool,
    #[command(flatten)]
    grid: GridArgs,
}

impl Jobs {
    pub(crate) async fn run(self, context: &Context) -> Result<(), Failure> {
        let session = self.grid.session(context).await?;
        match self.job {
            Some(job) => self.show(context, &session, job).await,
            None => self.show_all(context, &session).await,
        }
    }

    async fn show(&self, context: &Context, session: &Session, job: u64) -> Result<(), Failure> {
        let job = session.jobs().get(v1::GetJobRequest { job }).await?.into_inner();
        if self.json {
            return context.terminal.json(&JobRow::from(job));
        }
        let job = workflow::total(&job);
        let units = job.units.unwrap_or_default();
        let disputes = job.disputes.clone().map(Disputes::try_from).transpose();
        let disputes = disputes.map_err(failure::invalid_response)?.map(|it| it.to_string());
        let fields = [
            ("job", format!("{} {}", job.id, job.name)),
            ("state", listing::state(&job).to_owned()),
            ("done", format!("{} of {}", units_done(&units), counted(units.total, "unit"))),
            ("failed", units.failed.to_string()),
            ("in progress", units.open.to_string()),
            ("waiting", units.waiting.to_string()),
            ("manifest", listing::hex(&job.manifest)),
        ];
        let forecast = || describe_forecast(&job).unwrap_or_else(|| "no estimate yet".to_owned());
        let optional = [
            (!has_ended(&job)).then(|| ("forecast", forecast())),
            disputes.map(|it| ("disputes", plain(&it))),
            (units.cancelled > 0).then(|| ("cancelled", units.cancelled.to_string())),
            (!job.group.is_empty()).then(|| ("hosts", plain(&job.group))),
            job.confidential.then(|| ("access", "confidential".to_owned())),
            job.priority.map(|priority| ("priority", priority.to_string())),
            job.deadline_ms.map(|deadline| ("deadline", Span(deadline).to_string())),
            (units.skipped > 0).then(|| ("skipped", units.skipped.to_string())),
            (job.reused > 0)
                .then(|| ("reused", format!("{} of {} units", job.reused, units.total))),
            job.kept_until_ms.map(|until| ("deletion", time_until(until))),
        ];
        for (name, value) in fields.into_iter().chain(optional.into_iter().flatten()) {
            let name = Style::Faint.paint(&format!("{name:<11}"), context.terminal);
            context.terminal.line(&format!("{name} {value}"))?;
        }
        if !job.stages.is_empty() {
            let rows: Vec<Vec<String>> = job.stages.iter().map(stage_row).collect();
            context.terminal.line("")?;
            context.terminal.table(&["JOB", "STAGE", "STATE", "UNITS"], &rows)?;
        }
        super::watch::print_warnings(context, &job);
        Ok(())
    }

    async fn show_all(&self, context: &Context, session: &Session) -> Result<(), Failure> {
        let jobs = list(session).await?;
        if self.json {
            let rows: Vec<JobRow> = jobs.into_iter().map(JobRow::from).collect();
            return context.terminal.json(&rows);
        }
        if jobs.is_empty() {
            return context.terminal.line("no jobs yet: submit one with `manyhands submit`");
        }
        // A workflow that has its own number is listed in place of its stages.
        let owners = jobs.iter().filter(|job| job.is_header || job.is_deferred);
        let owners: BTreeSet<u64> = owners.map(|job| job.id).collect();
        let is_listed = |job: &&v1::Job| {
            !job.stages.is_empty() || !job.member_of.iter().any(|it| owners.contains(it))
        };
        let rows: Vec<Vec<String>> = jobs.iter().filter(is_listed).map(row).collect();
        let headers = ["JOB", "NAME", "STATE", "DONE", "FAILED", "IN PROGRESS", "DISPUTES", "LEFT"];
        context.terminal.table(&headers, &rows)?;
        let open = jobs.iter().filter(is_listed).filter(|job| !has_ended(job));
        for warning in open.flat_map(|job| &job.warnings).collect::<BTreeSet<_>>() {
            context.terminal.note(&format!("warning: {}", plain(warning)));
        }
        if let Some((until, job)) = next_deletion(&jobs) {
            context.terminal.note(&format!(
                "job {job} and its results will be deleted {}; download them with `manyhands fetch \
                 {job}`",
                time_until(until)
            ));
        }
        Ok(())
    }
}

/// Returns all jobs, newest first.
async fn list(session: &Session) -> Result<Vec<v1::Job>, Failure> {
    let mut jobs: Vec<v1::Job> = Vec::new();
    loop {
        let before = jobs.last().map_or(0, |job| job.id);
        let request = v1::ListJobsRequest { before, limit: PAGE_SIZE };
        let page = session.jobs().list(request).await?.into_inner().jobs;
        // Stop unless the ids decrease, so that a faulty coordinator cannot cause an endless loop.
        let advances = page.first().is_some_and(|job| before == 0 || job.id < before);
        if !advances {
            return Ok(jobs);
        }
        jobs.extend(page);
    }
}

/// The time and job of the next deletion, if it is within [`DELETION_NOTICE`].
fn next_deletion(jobs: &[v1::Job]) -> Option<(u64, u64)> {
    let horizon = clock::now().plus(DELETION_NOTICE).0;
    let deletions = jobs.iter().filter_map(|job| Some((job.kept_until_ms?, job.id)));
    deletions.min().filter(|(until, _)| *until <= horizon)
}

fn time_until(until_ms: u64) -> String {
    match Timestamp(until_ms).since(clock::now()) {
        Span(0) => "at any moment".to_owned(),
        left => format!("in {left}"),
    }
}

fn row(job: &v1::Job) -> Vec<String> {
    let units = job.units.unwrap_or_default();
    vec![
        job.id.to_string(),
        job.name.clone(),
        listing::state(job).to_owned(),
        format!("{}/{}", units_done(&units), units.total),
        units.failed.to_string(),
        units.open.to_string(),
        job.disputes.as_ref().map_or_else(|| "-".to_owned(), disputes_cell),
        time_left(job),
    ]
}

fn stage_row(stage: &v1::Job) -> Vec<String> {
    let units = describe_stage(stage) + &failures(&stage.units.unwrap_or_default());
    let (name, state) = (workflow::stage_name(stage), listing::state(stage));
    vec![stage.id.to_string(), name.to_owned(), state.to_owned(), units]
}

/// The `LEFT` column: the estimated time until the job ends.
fn time_left(job: &v1::Job) -> String {
    match job.left_ms {
        _ if !job.waits_for.is_empty() => "waiting".to_owned(),
        Some(left_ms) => Span(left_ms).to_string(),
        None => "-".to_owned(),
    }
}

/// The `DISPUTES` column: the number of settled disputes, and their findings.
fn disputes_cell(disputes: &v1::Disputes) -> String {
    let v1::Disputes { settled, found_wrong, broken } = disputes;
    let mut text = settled.to_string();
    if *found_wrong > 0 {
        text.push_str(&format!(", {found_wrong} with a wrong result"));
    }
    if !broken.is_empty() {
        text.push_str(", faulty engine");
    }
    text
}
