//! Maintenance of a coordinator: backups, scrubs, migrations and pauses.

use std::path::PathBuf;
use std::time::Duration;

use clap::{Args, Subcommand};
use manyhands_coordinator::backup::{BackupError, Target, backup_grid, restore_to};
use manyhands_coordinator::scrub::scrub_grid;
use manyhands_proto::v1;

use super::meter::Meter;
use super::migrate::Migrate;
use super::reconcile::Reconcile;
use super::storage::{self, Secret, Storage, parsed};
use crate::context::{Context, shown};
use crate::failure::Failure;
use crate::operator::Grid;
use crate::terminal::plain;

/// How often it is asked whether hosts have finished.
const LOOK: Duration = Duration::from_secs(2);

/// What there is to do.
#[derive(Debug, Subcommand)]
pub(super) enum Action {
    Backup(Backup),
    Restore(Restore),
    Scrub(Scrub),
    Reconcile(Reconcile),
    Migrate(Migrate),
    Pause(Pause),
    Resume(Resume),
}

/// Copy a grid into a folder while it runs, also from PostgreSQL and S3
///
/// Files that the backup already has are verified and not copied again. If the grid has damaged
/// files, the rest is backed up, they are named, and the exit code is 1.
#[derive(Debug, Args)]
#[command(after_help = "Example: manyhands coordinator backup /mnt/backup/grid --data grid")]
pub(super) struct Backup {
    /// The folder of the backup; it is made if it is missing
    #[arg(value_name = "DIR")]
    to: PathBuf,
    #[command(flatten)]
    storage: Storage,
}

/// Make a grid from a backup: in a new data folder, or also in PostgreSQL and S3
#[derive(Debug, Args)]
#[command(after_help = "Example: manyhands coordinator restore /mnt/backup/grid --data grid")]
pub(super) struct Restore {
    /// The folder of the backup
    #[arg(value_name = "DIR")]
    from: PathBuf,
    /// The new data folder
    #[arg(long, value_name = "DIR")]
    data: PathBuf,
    /// An empty PostgreSQL database for the rows; PGPASSWORD may have the password
    #[arg(long, value_name = "URL")]
    database: Option<Secret>,
    /// An S3 bucket for the blobs, as s3://BUCKET/PREFIX
    #[arg(long, value_name = "URL")]
    blobs: Option<Secret>,
    /// Use the bucket's prefix although another copy of this grid owns it
    #[arg(long, requires = "blobs")]
    take_over: bool,
}

/// Verify the databases and all files of a grid, also while it runs
///
/// Damaged files are named and quarantined, and the coordinator repairs them where it can. The exit
/// code is 1 if anything is damaged or missing.
#[derive(Debug, Args)]
#[command(after_help = "Example: manyhands coordinator scrub --data grid")]
pub(super) struct Scrub {
    #[command(flatten)]
    storage: Storage,
}

/// Give out no more work, for maintenance
///
/// Workers finish what they have, and their results are taken. A restart ends the pause, unless the
/// database is PostgreSQL.
#[derive(Debug, Args)]
#[command(after_help = "Example: manyhands coordinator pause --wait --data grid")]
pub(super) struct Pause {
    #[command(flatten)]
    grid: Grid,
    /// Wait until no worker has anything left
    #[arg(long)]
    wait: bool,
}

/// Give out work again after a pause
#[derive(Debug, Args)]
#[command(after_help = "Example: manyhands coordinator resume --data grid")]
pub(super) struct Resume {
    #[command(flatten)]
    grid: Grid,
}

impl Action {
    pub(super) async fn run(self, context: &Context) -> Result<(), Failure> {
        let mut meter = Meter::new(context.terminal);
        let mut show = |progress| meter.show(progress);
        let (copied, place) = match self {
            Self::Backup(Backup { to, storage }) => {
                (backup_grid(&storage.config()?, &to, &mut show), to)
            }
            Self::Restore(Restore { from, data, database, blobs, take_over }) => {
                let target =
                    Target { database: parsed(database)?, bucket: parsed(blobs)?, take_over };
                (restore_to(&from, &data, &target, &mut show), data)
            }
            Self::Reconcile(reconcile) => {
                drop(meter);
                let hint = "bring their versions back or name a --replica, and run this again; \
                            otherwise outputs are recomputed, and inputs must be submitted again";
                return fail_on(context, &reconcile.run(context)?, hint);
            }
            Self::Scrub(Scrub { storage }) => {
                let config = storage.config()?;
                let found = scrub_grid(&config, &mut show);
                drop(meter);
                let found = found.map_err(|error| match error.is_outage() {
                    true => Failure::failed(error.to_string()),
                    false => Failure::bad_input(error.to_string()),
                })?;
                context.terminal.line(&format!("{}: {found}", shown(&config.data_dir)))?;
                let hint = "a running coordinator repairs blobs, and `manyhands why job N` shows what is \
                            left; for a database or the key, restore a backup";
                return fail_on(context, &found.problems, hint);
            }
            Self::Migrate(migrate) => {
                let (said, problems) = migrate.run(&mut show)?;
                drop(meter);
                context.terminal.line(&said)?;
                return fail_on(
                    context,
                    &problems,
                    "everything else was copied; the grid repairs what it can",
                );
            }
            Self::Pause(pause) => return pause.run(context).await,
            Self::Resume(Resume { grid }) => {
                let session = grid.session(context).await?;
                session.admin().pause(v1::PauseRequest { paused: false }).await?;
                return context.terminal.line("work is given out again");
            }
        };
        drop(meter);
        let (copied, problems) = match copied {
            Err(BackupError::Incomplete { copied, problems }) => (copied, problems),
            copied => (copied?, Vec::new()),
        };
        context.terminal.line(&format!("{}: {copied}", shown(&place)))?;
        fail_on(context, &problems, "everything else was copied, and the copy can be used")
    }
}

/// Lists the problems, and fails if there are any.
fn fail_on(context: &Context, problems: &[String], hint: &str) -> Result<(), Failure> {
    problems.iter().for_each(|problem| context.terminal.note(&plain(problem)));
    match problems.len() {
        0 => Ok(()),
        1 => Err(Failure::failed("1 file is damaged or missing").hint(hint)),
        count => Err(Failure::failed(format!("{count} files are damaged or missing")).hint(hint)),
    }
}

impl Pause {
    async fn run(self, context: &Context) -> Result<(), Failure> {
        let session = self.grid.session(context).await?;
        session.admin().pause(v1::PauseRequest { paused: true }).await?;
        context.terminal.line("no more work is given out")?;
        let mut told = None;
        loop {
            let left = session.admin().status(v1::StatusRequest {}).await?.into_inner().leases;
            if told != Some(left) {
                context.terminal.note(&format!("units that workers still have: {left}"));
                told = Some(left);
            }
            if left == 0 || !self.wait {
                return Ok(());
            }
            tokio::time::sleep(LOOK).await;
        }
    }
}

impl From<BackupError> for Failure {
    fn from(error: BackupError) -> Self {
        match error {
            BackupError::NotOne { .. }
            | BackupError::Taken(_)
            | BackupError::Other(_)
            | BackupError::Live(_)
            | BackupError::Overlap(..)
            | BackupError::Ahead { .. }
            | BackupError::Linked(_)
            | BackupError::Postgres(_)
            | BackupError::Newer(_) => Self::bad_input(error.to_string()),
            BackupError::Storage(error) => storage::failure(&error),
            _ => Self::failed(error.to_string()),
        }
    }
}
