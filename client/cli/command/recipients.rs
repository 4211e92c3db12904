//! `manyhands recipients`: list the hosts that received a confidential job's inputs.

use clap::Args;
use manyhands_console::clock;
use manyhands_console::failure::Failure;
use manyhands_console::terminal::plain;
use manyhands_core::base::time::Timestamp;
use manyhands_proto::v1;
use serde::Serialize;

use crate::context::Context;
use crate::operator::GridArgs;
use crate::parse::parse_value;

/// The number of a unit's inputs that the table names.
const INPUTS_SHOWN: usize = 4;

/// List which hosts received which inputs of a confidential job
///
/// A host is listed once it was given a lease on a unit, even if it never reported a result.
#[derive(Debug, Args)]
#[command(after_help = "Example: manyhands recipients 3 --json")]
pub(crate) struct Recipients {
    /// The number of the job or workflow
    #[arg(value_parser = parse_value::<u64>)]
    job: u64,
    #[command(flatten)]
    grid: GridArgs,
    /// Print JSON, with all inputs
    #[arg(long)]
    json: bool,
}

#[derive(Serialize)]
struct Row {
    /// As "job/unit".
    unit: String,
    host: u64,
    nickname: String,
    at_ms: u64,
    parameters: Vec<String>,
    inputs: Vec<String>,
}

impl Recipients {
    pub(crate) async fn run(self, context: &Context) -> Result<(), Failure> {
        let session = self.grid.session(context).await?;
        let request = v1::GetJobRequest { job: self.job };
        let mut stream = session.confidentiality().recipients(request).await?.into_inner();
        let mut rows = Vec::new();
        while let Some(recipient) = stream.message().await? {
            rows.push(Row::from(recipient));
        }
        if self.json {
            return context.terminal.json(&rows);
        }
        let now = clock::now();
        let cells: Vec<Vec<String>> = rows.iter().map(|row| row.cells(now)).collect();
        context.terminal.table(&["UNIT", "HOST", "NAME", "WHEN", "PARAMETERS", "INPUTS"], &cells)
    }
}

impl From<v1::Recipient> for Row {
    fn from(recipient: v1::Recipient) -> Self {
        let v1::Recipient { unit, host, nickname, at_ms, parameters, inputs } = recipient;
        let unit = unit.unwrap_or_default();
        let unit = format!("{}/{}", unit.job, unit.unit);
        Self { unit, host, nickname, at_ms, parameters, inputs }
    }
}

impl Row {
    fn cells(&self, now: Timestamp) -> Vec<String> {
        let (shown, hidden) = self.inputs.split_at(self.inputs.len().min(INPUTS_SHOWN));
        let more = if hidden.is_empty() { "" } else { ", … (see --json)" };
        vec![
            self.unit.clone(),
            self.host.to_string(),
            plain(&self.nickname),
            format!("{} ago", now.since(Timestamp(self.at_ms))),
            plain(&self.parameters.join(" ")),
            plain(&shown.join(", ")) + more,
        ]
    }
}
