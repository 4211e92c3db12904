//! `manyhands ledger`: export or verify the hash-chained record of credit.

mod export;
mod verify;

use clap::{Args, Subcommand};
use manyhands_console::failure::Failure;

use crate::context::Context;

/// Export the credit ledger, or verify an exported one
///
/// Each row contains a hash of all rows before it. The coordinator signs the last line.
#[derive(Debug, Args)]
#[command(after_help = "Example: manyhands ledger verify ledger.jsonl")]
pub(crate) struct Ledger {
    #[command(subcommand)]
    action: Action,
}

#[derive(Debug, Subcommand)]
enum Action {
    Export(export::Export),
    Verify(verify::Verify),
}

impl Ledger {
    pub(crate) async fn run(self, context: &Context) -> Result<(), Failure> {
        match self.action {
            Action::Export(it) => it.run(context).await,
            Action::Verify(it) => it.run(context).await,
        }
    }
}
