//! `manyhands ledger export`: save the ledger to a file.

use std::path::PathBuf;

use clap::Args;
use manyhands::ledger;
use manyhands_console::failure::Failure;

use crate::context::Context;
use crate::failure;
use crate::operator::GridArgs;
use crate::plural::counted;

/// Export the ledger to a file, with one line of JSON per row
///
/// Any member of the grid can do this. Rows identify hosts and volunteers only by number.
#[derive(Debug, Args)]
#[command(after_help = "Example: manyhands ledger export ledger.jsonl")]
pub(crate) struct Export {
    /// The file to write
    file: PathBuf,
    /// Print JSON
    #[arg(long)]
    json: bool,
    #[command(flatten)]
    grid: GridArgs,
}

impl Export {
    pub(crate) async fn run(self, context: &Context) -> Result<(), Failure> {
        let session = self.grid.session(context).await?;
        let head = ledger::export(&session, &self.file).await.map_err(failure::export)?;
        if self.json {
            let (file, signer) = (self.file.to_string_lossy(), head.signer.to_string());
            let row = serde_json::json!({ "file": file, "rows": head.body.rows, "signer": signer });
            return context.terminal.json(&row);
        }
        let (file, rows) = (self.file.display(), counted(head.body.rows, "row"));
        context.terminal.line(&format!("exported {rows} to {file}, signed by {}", head.signer))
    }
}
