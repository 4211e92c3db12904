//! `manyhands coordinator reconcile`: bring a bucket and a database back in sync.

use clap::Args;
use manyhands_console::failure::Failure;
use manyhands_console::terminal::plain;
use manyhands_coordinator::reconcile::{Options, reconcile};

use super::storage::{Secret, Storage, parse_url};
use crate::context::Context;
use crate::failure;

/// Compare a grid's bucket with its database, after either was restored by other tools
///
/// Restored objects that jobs need are verified and recorded in the database. Missing objects and
/// orphans (objects that no job needs) are reported. The exit code is 1 if anything is missing.
/// Coordinators can keep running, unless --blobs specifies a different bucket.
#[derive(Debug, Args)]
#[command(after_help = "Example: manyhands coordinator reconcile --config grid.toml --take-over")]
pub(super) struct Reconcile {
    #[command(flatten)]
    storage: Storage,
    /// Let only this copy of the grid write to the bucket; other copies can then only read it.
    /// With --blobs, also switch the grid to the bucket that --blobs names
    #[arg(long)]
    take_over: bool,
    /// A copy of the bucket on the same server, from which missing objects are copied
    #[arg(long, value_name = "URL")]
    replica: Option<Secret>,
    /// Delete the orphans, even though a newer backup of the database may need them
    #[arg(long)]
    delete_orphans: bool,
}

impl Reconcile {
    /// Returns the files that are still missing.
    pub(super) fn run(self, context: &Context) -> Result<Vec<String>, Failure> {
        let Self { storage, take_over, replica, delete_orphans } = self;
        let options = Options { take_over, delete_orphans, replica: parse_url(replica)? };
        let report = reconcile(&storage.config()?, &options).map_err(failure::reconcile)?;
        let terminal = context.terminal;
        terminal.line(&report.to_string())?;
        if let Some(reason) = report.not_owner {
            let advice = "this grid cannot write to the bucket. If the grid that owns it is \
                permanently gone, add --take-over";
            terminal.note(&format!("warning: {}; {advice}", plain(&reason.to_string())));
        } else if report.orphans > 0 {
            terminal.note("pass --delete-orphans to delete the objects that no job needs");
        }
        Ok(report.problems)
    }
}
