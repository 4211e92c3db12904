//! `manyhands verify`: verify a receipt and its outputs offline.

mod outputs;
mod report;
mod workflow;

use std::fs::File;
use std::io::Read as _;
use std::path::{Path, PathBuf};

use clap::Args;
use manyhands::provenance::{self, Provenance};
use manyhands_console::failure::Failure;
use manyhands_core::base::text::decode;
use manyhands_core::query::Disputes;
use manyhands_os::advice;
use manyhands_proto::document::receipt::Receipt;
use manyhands_proto::document::{DOCUMENT_BYTES_MAX, Signed};
use manyhands_proto::identity::PublicKey;

use self::outputs::check_outputs;
use self::report::Report;
use crate::context::Context;
use crate::plural::counted;
use crate::signer::Signer;

/// Verify a receipt, and optionally the job's outputs, without a coordinator
///
/// Checks the receipt's signature and its internal consistency. With --outputs, also checks that
/// the folder contains the outputs that the receipt covers. Prints what this proves, and the
/// assumptions that it cannot prove.
#[derive(Debug, Args)]
#[command(after_help = "Example: manyhands verify receipt.json --outputs results")]
pub(crate) struct Verify {
    /// The receipt, from `manyhands receipt JOB --json`
    #[arg(value_name = "RECEIPT.json")]
    receipt: PathBuf,
    /// Require this signing key, as it appears after `#` in an invite [default: accept any key, and
    /// show it]
    #[arg(long)]
    key: Option<PublicKey>,
    /// Also verify the outputs in this folder, as written by `manyhands fetch`
    #[arg(long, value_name = "DIR")]
    outputs: Option<PathBuf>,
    /// For a workflow, also verify that it was submitted with this job file and its inputs
    #[arg(long, value_name = "JOB.toml")]
    inputs: Option<PathBuf>,
}

impl Verify {
    pub(crate) async fn run(self, context: &Context) -> Result<(), Failure> {
        let file = self.receipt.display();
        let invalid = |message: String| Failure::bad_input(format!("{file}: {message}"));
        let bytes = read(&self.receipt).map_err(|error| invalid(advice::file(&error)))?;
        // Windows PowerShell redirects output as UTF-16 with CRLF.
        let bytes = decode(bytes.clone()).map_or(bytes, |text| text.replace("\r\n", "\n").into());
        if Provenance::has_header(&bytes) {
            let (outputs, inputs) = (self.outputs.as_deref(), self.inputs.as_deref());
            let arguments =
                workflow::Arguments { receipt: &self.receipt, key: self.key, outputs, inputs };
            return workflow::verify(arguments, context, &bytes).await;
        }
        if self.inputs.is_some() {
            return Err(invalid("--inputs applies only to the receipt of a workflow".to_owned()));
        }
        let Signed { signer, body } =
            Receipt::open(&bytes).map_err(|error| invalid(error.to_string()))?;
        let signer = Signer::identify(context, signer, self.key, &self.receipt)?;
        let mut details = describe(&body);
        if let Some(dir) = &self.outputs {
            details.push(check_outputs(&body, dir, Vec::new()).await?);
        }
        let subject = format!("job {} ({})", body.job.id, body.job.name);
        let (has_outputs, assumptions) = (self.outputs.is_some(), body.assurance.assumptions);
        Report { subject, has_outputs, signer, details, assumptions }.print(context.terminal)
    }
}

/// Reads up to one byte beyond the size limit, so that an oversized receipt is detected.
fn read(path: &Path) -> std::io::Result<Vec<u8>> {
    let mut bytes = Vec::new();
    let mut file = File::open(path)?.take(DOCUMENT_BYTES_MAX as u64 + 1);
    file.read_to_end(&mut bytes)?;
    // Drop zero bytes, so that the header is also recognised in UTF-16.
    let start: Vec<u8> = bytes.iter().copied().filter(|byte| *byte != 0).take(128).collect();
    if Provenance::has_header(&start) {
        file.set_limit(provenance::BYTES_MAX);
        file.read_to_end(&mut bytes)?;
    }
    Ok(bytes)
}

/// Returns the facts that a receipt proves, one on each line.
fn describe(receipt: &Receipt) -> Vec<String> {
    let Receipt { job, units, assurance, hosts_total, volunteers, .. } = receipt;
    let (hosts, volunteers) = (counted(*hosts_total, "host"), counted(*volunteers, "volunteer"));
    let mut lines = vec![
        format!(
            "the job is {}, with {} of {} done",
            job.state,
            units.done,
            counted(units.total, "unit")
        ),
        format!("{hosts} reported; {volunteers} returned valid results"),
        assurance.claim.clone(),
    ];
    let disputes = receipt.disputes.as_ref().filter(|disputes| disputes.settled > 0);
    lines.extend(disputes.map(|disputes| Disputes::from(disputes).to_string()));
    lines.extend(receipt.reused.iter().map(ToString::to_string));
    lines
}
