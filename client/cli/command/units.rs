//! `manyhands units`: list a job's units with their parameters, states and costs.

mod output;

use clap::Args;
use manyhands::session::Session;
use manyhands_console::failure::Failure;
use manyhands_proto::v1;

pub(super) use self::output::Row;
use self::output::{CsvWriter, JsonWriter, print_table};
use crate::context::Context;
use crate::operator::GridArgs;
use crate::parse::parse_value;
use crate::summary;

/// The rows of a table, unless `--limit` or `--all` is given.
const TABLE_ROWS: u64 = 100;

/// List a job's units, with their state, time and memory
///
/// For a workflow, it lists the units of all stages. Times and memory are those that the hosts
/// report, and are blank if they are unknown. CSV and JSON have all units and all figures.
#[derive(Debug, Args)]
#[command(after_help = "Example: manyhands units 3 --state failed\n\
                        Example: manyhands units 3 --where 'n>=10' --sort cpu --limit 5")]
#[expect(clippy::struct_excessive_bools, reason = "they are command-line flags")]
pub(crate) struct Units {
    /// The job's number
    #[arg(value_parser = parse_value::<u64>)]
    job: u64,
    /// Only units in this state: waiting, in-progress, done, failed, cancelled or skipped
    #[arg(long, value_name = "STATE", value_delimiter = ',')]
    state: Vec<String>,
    /// Only units whose parameter compares so, with =, !=, <, <=, > or >=; can be repeated
    #[arg(long = "where", value_name = "NAME=VALUE")]
    conditions: Vec<String>,
    /// Only the units of this stage
    #[arg(long, value_name = "NAME")]
    stage: Option<String>,
    /// Sort by a parameter, or largest first by cpu, memory, wall, wait, output, attempts or ended
    #[arg(long, value_name = "KEY")]
    sort: Option<String>,
    /// Reverse the order
    #[arg(long)]
    reverse: bool,
    /// List at most this many units [default: 100 in a table]
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u64).range(1..u64::MAX))]
    limit: Option<u64>,
    /// List all units, also in a table
    #[arg(long, conflicts_with = "limit")]
    all: bool,
    /// Only show the failures by cause, and the limits that would fit
    #[arg(long, conflicts_with_all = ["state", "conditions", "stage", "sort", "limit", "csv"])]
    summary: bool,
    /// Print CSV
    #[arg(long, conflicts_with = "json")]
    csv: bool,
    /// Print JSON
    #[arg(long)]
    json: bool,
    #[command(flatten)]
    grid: GridArgs,
}

impl Units {
    pub(crate) async fn run(self, context: &Context) -> Result<(), Failure> {
        let (session, terminal) = (self.grid.session(context).await?, context.terminal);
        if self.summary {
            return self.summarise(context, &session).await;
        }
        let is_cut = !(self.csv || self.json || self.all || self.limit.is_some());
        let request = v1::ListUnitsRequest {
            job: self.job,
            states: self.state,
            conditions: self.conditions,
            sort: self.sort.unwrap_or_default(),
            reverse: self.reverse,
            limit: self.limit.unwrap_or(if is_cut { TABLE_ROWS + 1 } else { 0 }),
            stage: self.stage.unwrap_or_default(),
            ..Default::default()
        };
        if !self.csv && !self.json {
            let mut list = collect(&session, request).await?;
            let has_more = is_cut && list.units.len() as u64 > TABLE_ROWS;
            list.units.truncate(list.units.len() - usize::from(has_more));
            print_table(terminal, self.job, &list)?;
            if has_more {
                terminal
                    .note(&format!("showing the first {TABLE_ROWS} units; --all shows the rest"));
            }
            return Ok(());
        }
        let mut messages = session.units().list(request).await?.into_inner();
        let names = messages.message().await?.unwrap_or_default().parameters;
        if self.csv {
            let mut writer = CsvWriter::new(&names)?;
            while let Some(message) = messages.message().await? {
                message.units.iter().try_for_each(|unit| writer.write(unit))?;
            }
            return writer.finish();
        }
        let mut writer = JsonWriter::new();
        while let Some(message) = messages.message().await? {
            message.units.iter().try_for_each(|unit| writer.write(&Row::new(&names, unit)))?;
        }
        writer.finish()
    }

    async fn summarise(&self, context: &Context, session: &Session) -> Result<(), Failure> {
        let job = session.jobs().get(v1::GetJobRequest { job: self.job }).await?.into_inner();
        let (terminal, summary) = (context.terminal, summary::get(session, self.job).await?);
        if self.json {
            return terminal.json(&summary::to_json(&job, &summary));
        }
        if summary.failures.is_empty() {
            terminal.line("no unit has failed")?;
        }
        summary::lines(terminal, &job, &summary, usize::MAX)
            .iter()
            .try_for_each(|it| terminal.line(it))
    }
}

/// All records that a request selects.
pub(super) async fn collect(
    session: &Session,
    request: v1::ListUnitsRequest,
) -> Result<v1::UnitList, Failure> {
    let mut messages = session.units().list(request).await?.into_inner();
    let mut list = messages.message().await?.unwrap_or_default();
    while let Some(message) = messages.message().await? {
        list.units.extend(message.units);
    }
    Ok(list)
}
