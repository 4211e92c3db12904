//! `manyhands ledger export`: save the ledger to a file.

use std::path::PathBuf;

use clap::Args;
use manyhands::ledger;
use manyhands_console::failure::Failure;

use crate::context::Context;
use crate::plural::counted;
use crate::{failure, operator};

/// Export the ledger to a file, with one line of JSON per row
///
/// Any member of the grid can do this. Rows identify hosts and volunteers only by number.
#[derive(Debug, Args)]
#[command(after_help = "Example: manyhands ledger export ledger.jsonl")]
pub(crate) struct Export {
    /// The file to write
    file: PathBuf,
    /// Connect as operator to the coordinator that uses this data folder
    #[arg(long, value_name = "DIR")]
    data: Option<PathBuf>,
}

impl Export {
    pub(crate) async fn run(self, context: &Context) -> Result<(), Failure> {
        let session = match &self.data {
            Some(data) => operator::session(data).await?,
            None => context.session().await?.0,
        };
        let head = ledger::export(&session, &self.file).await.map_err(failure::export)?;
        let (file, rows) = (self.file.display(), counted(head.body.rows, "row"));
        context.terminal.line(&format!("exported {rows} to {file}, signed by {}", head.signer))
    }
}
