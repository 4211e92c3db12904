//! `manyhands receipt`: what stands behind a job's outputs.

use clap::Args;
use manyhands::provenance::Provenance;
use manyhands::receipt::{self, ReceiptError};
use manyhands::session::Session;
use manyhands::workflow;
use manyhands_proto::document::receipt::{HostFacts, Receipt};
use manyhands_proto::v1;

use crate::context::Context;
use crate::failure::Failure;
use crate::terminal::plain;
use crate::typed::typed;

/// Hosts that are listed, those that vouch most first.
const LISTED_MAX: usize = 20;

/// Show how sure a job's results are: copies, agreement, who was caught
///
/// --json prints the receipt as the coordinator signed it. `manyhands verify` checks that without a coordinator, so
/// keep it with the results. A workflow's receipt also links its outputs to its original inputs.
#[derive(Debug, Args)]
#[command(
    after_help = "Example: manyhands receipt 3\nExample: manyhands receipt 3 --json > receipt.json"
)]
pub(crate) struct ReceiptOf {
    /// The job's number
    #[arg(value_parser = typed::<u64>)]
    job: u64,
    /// Print the signed receipt
    #[arg(long)]
    json: bool,
}

impl ReceiptOf {
    pub(crate) async fn run(self, context: &Context) -> Result<(), Failure> {
        let (session, _) = context.session().await?;
        let job = session.jobs().get(v1::GetJobRequest { job: self.job }).await?.into_inner();
        if job.is_dependent || !job.stages.is_empty() {
            return self.of_workflow(context, &session, &job).await;
        }
        let receipt::Got { document, signed } = receipt::get(&session, self.job).await?;
        if self.json {
            return context.terminal.document(&String::from_utf8_lossy(&document));
        }
        context.terminal.line(&plain(&signed.body.summary))?;
        hosts(context, &signed.body)
    }

    async fn of_workflow(
        &self,
        context: &Context,
        session: &Session,
        job: &v1::Job,
    ) -> Result<(), Failure> {
        if !self.json {
            for stage in workflow::stages(job) {
                let receipt = receipt::get(session, stage.id).await?.signed.body;
                context.terminal.line(&plain(&receipt.summary))?;
                hosts(context, &receipt)?;
            }
            return Ok(());
        }
        let provenance = Provenance::collect(session, job)
            .await
            .map_err(|error| Failure::failed(error.to_string()))?;
        provenance.verify().map_err(|error| {
            Failure::failed(format!("the stages do not fit together: {error}")).hint(format!(
                "a result is being recomputed, or that was cancelled: see `manyhands watch {}`",
                job.id
            ))
        })?;
        let document = serde_json::to_string(&provenance)
            .map_err(|error| Failure::failed(error.to_string()))?;
        context.terminal.document(&document)
    }
}

fn hosts(context: &Context, receipt: &Receipt) -> Result<(), Failure> {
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
            host.standing.clone(),
            host.valid.to_string(),
            host.invalid.to_string(),
        ]
    };
    let rows: Vec<Vec<String>> = hosts.iter().map(row).collect();
    context
        .terminal
        .table(&["HOST", "NAME", "VOLUNTEER", "ISA", "STANDING", "VALID", "INVALID"], &rows)?;
    if (hosts.len() as u64) < receipt.hosts_total {
        let (shown, all) = (hosts.len(), receipt.hosts_total);
        context.terminal.note(&format!("{shown} of {all} hosts; --json names up to 10,000"));
    }
    Ok(())
}

impl From<ReceiptError> for Failure {
    fn from(error: ReceiptError) -> Self {
        match error {
            ReceiptError::Refused(status) => status.into(),
            ReceiptError::TooLong | ReceiptError::Document(_) => Self::failed(error.to_string()),
        }
    }
}
