//! `manyhands verify`: a receipt, and the outputs that it is of, without a coordinator.

mod outputs;
mod workflow;

use std::fs::File;
use std::io::Read as _;
use std::path::{Path, PathBuf};

use clap::Args;
use manyhands::fetched::FetchedError;
use manyhands::provenance::{self, Provenance};
use manyhands_core::base::text::decode;
use manyhands_core::query::Disputes;
use manyhands_os::advice;
use manyhands_proto::document::receipt::Receipt;
use manyhands_proto::document::{DOCUMENT_BYTES_MAX, Signed};
use manyhands_proto::identity::PublicKey;

use self::outputs::check_outputs;
use crate::context::{Context, shown};
use crate::failure::Failure;
use crate::signer::{self, Signer};
use crate::terminal::plain;

/// Verify a receipt and the outputs that it names, without a coordinator
///
/// Checks the signature, and that the receipt does not contradict itself. With --outputs, also checks that
/// the folder has the outputs that the receipt names. Says what that proves, and what it does not.
#[derive(Debug, Args)]
#[command(after_help = "Example: manyhands verify receipt.json --outputs results")]
pub(crate) struct Verify {
    /// The receipt, from `manyhands receipt JOB --json`
    #[arg(value_name = "RECEIPT.json")]
    receipt: PathBuf,
    /// The key that must have signed it, as in an invite after `#` [default: any, and it is shown]
    #[arg(long)]
    key: Option<PublicKey>,
    /// A folder that `manyhands fetch` made
    #[arg(long, value_name = "DIR")]
    outputs: Option<PathBuf>,
    /// Of a workflow: check that this job file and its files are the original inputs
    #[arg(long, value_name = "JOB.toml")]
    inputs: Option<PathBuf>,
}

impl Verify {
    pub(crate) async fn run(self, context: &Context) -> Result<(), Failure> {
        let file = shown(&self.receipt);
        let wrong = |what: String| Failure::bad_input(format!("{file}: {what}"));
        let bytes = read(&self.receipt).map_err(|error| wrong(advice::file(&error)))?;
        // Windows PowerShell redirects output as UTF-16 with CRLF.
        let bytes = decode(bytes.clone()).map_or(bytes, |text| text.replace("\r\n", "\n").into());
        if Provenance::is_claimed_by(&bytes) {
            let (outputs, inputs) = (self.outputs.as_deref(), self.inputs.as_deref());
            let arguments =
                workflow::Arguments { receipt: &self.receipt, key: self.key, outputs, inputs };
            return workflow::verify(arguments, context, &bytes).await;
        }
        if self.inputs.is_some() {
            return Err(wrong("--inputs is for the receipt of a workflow".to_owned()));
        }
        let Signed { signer, body } =
            Receipt::open(&bytes).map_err(|error| wrong(error.to_string()))?;
        let signer = Signer::known(context, signer, self.key, &file)?;
        let checked = match &self.outputs {
            None => None,
            Some(dir) => Some(format!(
                "the {} files that {} lists are its outputs",
                check_outputs(&body, dir.clone(), Vec::new()).await?.0,
                shown(dir)
            )),
        };
        context.terminal.line(&sentence(&body, &signer, checked.as_deref()))?;
        signer::advise(context, &signer);
        Ok(())
    }
}

/// No more than a receipt may have, and a byte to tell that there is more.
fn read(path: &Path) -> std::io::Result<Vec<u8>> {
    let mut bytes = Vec::new();
    let mut file = File::open(path)?.take(DOCUMENT_BYTES_MAX as u64 + 1);
    file.read_to_end(&mut bytes)?;
    // In UTF-16, every other byte of its name is zero.
    let start: Vec<u8> = bytes.iter().copied().filter(|byte| *byte != 0).take(128).collect();
    if Provenance::is_claimed_by(&start) {
        file.set_limit(provenance::BYTES_MAX);
        file.read_to_end(&mut bytes)?;
    }
    Ok(bytes)
}

/// What is proved, and what is not.
fn sentence(receipt: &Receipt, signer: &Signer, checked: Option<&str>) -> String {
    let Receipt { job, units, assurance, hosts_total, volunteers, .. } = receipt;
    let mut text = format!(
        "job {} ({}) is {} with {} of {} units done; {}; {hosts_total} hosts were heard, and those \
         of {volunteers} volunteers vouch",
        job.id,
        plain(&job.name),
        plain(&job.state),
        units.done,
        units.total,
        plain(&assurance.claim),
    );
    if let Some(disputes) = receipt.disputes.as_ref().filter(|disputes| disputes.settled > 0) {
        text.push_str(&format!("; {}", plain(&Disputes::from(disputes).to_string())));
    }
    text.extend(receipt.reused.iter().map(|source| format!("; {source}")));
    if let Some(checked) = checked {
        text.push_str(&format!("; {checked}"));
    }
    text.push_str(&format!(": {signer}. It does not prove that "));
    let assumptions: Vec<String> =
        assurance.assumptions.iter().map(|assumption| plain(assumption)).collect();
    text.push_str(&assumptions.join("; or that "));
    text.push('.');
    text
}

impl From<FetchedError> for Failure {
    fn from(error: FetchedError) -> Self {
        Self::bad_input(error.to_string())
    }
}
