//! `manyhands receipt`: show how a job's results were verified.

use clap::Args;
use manyhands::provenance::Provenance;
use manyhands::receipt::{self, SignedReceipt};
use manyhands::session::Session;
use manyhands::workflow;
use manyhands_console::failure::Failure;
use manyhands_console::terminal::plain;
use manyhands_proto::document::receipt::{HostFacts, Receipt};
use manyhands_proto::v1;

use crate::context::Context;
use crate::failure;
use crate::operator::GridArgs;
use crate::parse::parse_value;

/// Maximum number of hosts to list, by descending number of valid results.
const LISTED_MAX: usize = 20;

/// Show how a job's results were verified, and by which hosts
///
/// --json prints the receipt as the coordinator signed it. Keep it with the results: `manyhands
/// verify` checks it without a coordinator. A workflow's receipt also links its outputs to its
/// original inputs.
#[derive(Debug, Args)]
#[command(
    after_help = "Example: manyhands receipt 3\nExample: manyhands receipt 3 --json > receipt.json"
)]
pub(crate) struct ShowReceipt {
    /// The job's number
    #[arg(value_parser = parse_value::<u64>)]
    job: u64,
    /// Print the signed receipt
    #[arg(long)]
    json: bool,
    #[command(flatten)]
    grid: GridArgs,
}

impl ShowReceipt {
    pub(crate) async fn run(self, context: &Context) -> Result<(), Failure> {
        let session = self.grid.session(context).await?;
        let job = session.jobs().get(v1::GetJobRequest { job: self.job }).await?.into_inner();
        if job.is_dependent || !job.stages.is_empty() {
            return self.show_workflow(context, &session, &job).await;
        }
        let SignedReceipt { document, signed } =
            receipt::get(&session, self.job).await.map_err(failure::receipt)?;
        if self.json {
            return context.terminal.document(&String::from_utf8_lossy(&document));
        }
        context.terminal.line(&plain(&signed.body.summary))?;
        print_hosts(context, &signed.body)
    }

    async fn show_workflow(
        &self,
        context: &Context,
        session: &Session,
        job: &v1::Job,
    ) -> Result<(), Failure> {
        if !self.json {
            for stage in workflow::stages(job) {
                let receipt =
                    receipt::get(session, stage.id).await.map_err(failure::receipt)?.signed.body;
                context.terminal.line(&plain(&receipt.summary))?;
                print_hosts(context, &receipt)?;
            }
            return Ok(());
        }
        let provenance = Provenance::collect(session, job).await.map_err(Failure::failed)?;
        provenance.verify().map_err(|error| {
            Failure::failed(format!("the stages' results are inconsistent: {error}")).hint(format!(
                "a result is being recomputed, or its recomputation was cancelled; see `manyhands \
                 watch {}`",
                job.id
            ))
        })?;
        let document = serde_json::to_string(&provenance).map_err(Failure::failed)?;
        context.terminal.document(&document)
    }
}

fn print_hosts(context: &Context, receipt: &Receipt) -> Result<(), Failure> {
    if receipt.hosts.is_empty() {
        return Ok(());
    }
    let mut hosts: Vec<&HostFacts> = receipt.hosts.iter().collect();
    hosts.sort_by_key(|host| (std::cmp::Reverse(host.valid), host.id));
    hosts.truncate(LISTED_MAX);
    let row = |host: &&HostFacts| {
        vec![
            host.id.to_string(),
            plain(&host.nickname),
            host.volunteer.to_string(),
            plain(&host.isa),
            host.state().to_owned(), // "active" or "suspended"
            host.valid.to_string(),
            host.invalid.to_string(),
        ]
    };
    let rows: Vec<Vec<String>> = hosts.iter().map(row).collect();
    let headers = ["HOST", "NAME", "VOLUNTEER", "ISA", "STATE", "VALID", "INVALID"];
    context.terminal.table(&headers, &rows)?;
    let count = hosts.len() as u64;
    let total = receipt.hosts_total;
    if count < total {
        context.terminal.note(&format!("showing {count} of {total} hosts; use --json for more"));
    }
    Ok(())
}
