//! `manyhands coordinator reconcile`.

use clap::Args;
use manyhands_coordinator::reconcile::{Options, ReconcileError, reconcile};

use super::storage::{self, Secret, Storage, parsed};
use crate::context::Context;
use crate::failure::Failure;
use crate::terminal::plain;

/// Compare a grid's bucket with its database, after either was restored by other tools
///
/// Objects that jobs need and that have come back are verified and adopted. Missing objects and
/// orphans, which no job needs, are reported. The exit code is 1 if anything is missing.
/// Coordinators may keep running, unless --blobs names another bucket.
#[derive(Debug, Args)]
#[command(after_help = "Example: manyhands coordinator reconcile --config grid.toml --take-over")]
pub(super) struct Reconcile {
    #[command(flatten)]
    storage: Storage,
    /// Make this database the owner of the objects. Any other copy of the grid then only reads
    /// them. With --blobs, that copy of the bucket replaces the grid's
    #[arg(long)]
    take_over: bool,
    /// A copy of the bucket on the same server, from which missing objects are copied
    #[arg(long, value_name = "URL")]
    replica: Option<Secret>,
    /// Delete the orphans. A later backup of the database may need them
    #[arg(long)]
    delete_orphans: bool,
}

impl Reconcile {
    /// Returns the files that are still missing.
    pub(super) fn run(self, context: &Context) -> Result<Vec<String>, Failure> {
        let Self { storage, take_over, replica, delete_orphans } = self;
        let options = Options { take_over, delete_orphans, replica: parsed(replica)? };
        let (found, terminal) = (reconcile(&storage.config()?, &options)?, context.terminal);
        terminal.line(&found.to_string())?;
        if let Some(reason) = found.not_owner {
            let advice = "it only reads them; if the original is gone for good, add --take-over";
            terminal.note(&format!("warning: {}; {advice}", plain(&reason.to_string())));
        } else if found.orphans > 0 {
            terminal.note("no job needs the orphans; --delete-orphans deletes them");
        }
        Ok(found.problems)
    }
}

impl From<ReconcileError> for Failure {
    fn from(error: ReconcileError) -> Self {
        match error {
            ReconcileError::Storage(error) => storage::failure(&error),
            ReconcileError::UnknownInputs => Self::failed(error.to_string()),
            ReconcileError::Local | ReconcileError::OtherBucket(_) => {
                Self::bad_input(error.to_string())
            }
        }
    }
}
