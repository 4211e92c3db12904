//! Maintenance of a coordinator: backups, scrubs, migrations and pauses.

use std::path::PathBuf;
use std::time::Duration;

use clap::{Args, Subcommand};
use manyhands_console::failure::Failure;
use manyhands_console::terminal::plain;
use manyhands_coordinator::backup::{BackupError, Target, backup_grid, restore_to};
use manyhands_coordinator::internal::backup_changes_format;
use manyhands_coordinator::scrub::scrub_grid;
use manyhands_proto::v1;

use super::meter::Meter;
use super::migrate::Migrate;
use super::reconcile::Reconcile;
use super::storage::{Secret, Storage, parse_url};
use crate::context::Context;
use crate::failure;
use crate::operator::GridArgs;

/// How often `pause --wait` checks the number of leases.
const POLL_INTERVAL: Duration = Duration::from_secs(2);

const OLDER_DATABASE: &str = "warning: the database has the format of an earlier release, which \
    cannot restore this backup; to be able to go back, also run `pg_dump` before the upgrade";

const AFTER_RESTORE: &str = "access rights are as they were at the time of the backup: repeat any \
    later revocation, or change of a role or group, before the grid gets new jobs\n\
    the numbers of later jobs will be used again: tell scientists to check `job = N` in their \
    job files\n\
    a backup has no downloads: if the grid offered any, run `manyhands coordinator release` again";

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

/// Back up a grid to a folder, even while it runs or uses PostgreSQL and S3
///
/// Files that are already in the backup are verified and not copied again. If the grid has damaged
/// files, they are listed, everything else is backed up, and the exit code is 1.
#[derive(Debug, Args)]
#[command(after_help = "Example: manyhands coordinator backup /mnt/backup/grid \
                        --data /var/lib/manyhands-coordinator")]
pub(super) struct Backup {
    /// The backup folder; it is created if necessary
    #[arg(value_name = "DIR")]
    to: PathBuf,
    #[command(flatten)]
    storage: Storage,
}

/// Restore a backup into a new data folder, and optionally into PostgreSQL and S3
#[derive(Debug, Args)]
#[command(after_help = "Example: manyhands coordinator restore /mnt/backup/grid \
                        --data /var/lib/manyhands-coordinator")]
pub(super) struct Restore {
    /// The backup folder
    #[arg(value_name = "DIR")]
    from: PathBuf,
    /// The new data folder
    #[arg(long, value_name = "DIR")]
    data: PathBuf,
    /// An empty PostgreSQL database to restore into; the password can be in PGPASSWORD
    #[arg(long, value_name = "URL")]
    database: Option<Secret>,
    /// An S3 bucket for the jobs' files, as s3://BUCKET/PREFIX
    #[arg(long, value_name = "URL")]
    blobs: Option<Secret>,
    /// Use the S3 location in --blobs even if another copy of this grid owns it
    #[arg(long, requires = "blobs")]
    take_over: bool,
}

/// Verify the databases and all files of a grid, even while it runs
///
/// Damaged files are listed and quarantined, and the coordinator repairs them if it can. The exit
/// code is 1 if anything is damaged or missing.
#[derive(Debug, Args)]
#[command(
    after_help = "Example: manyhands coordinator scrub --data /var/lib/manyhands-coordinator"
)]
pub(super) struct Scrub {
    #[command(flatten)]
    storage: Storage,
}

/// Stop handing out work, for maintenance
///
/// Workers finish their current units, and their results are accepted. Restarting the coordinator
/// ends the pause, unless the database is PostgreSQL.
#[derive(Debug, Args)]
#[command(
    after_help = "Example: manyhands coordinator pause --wait --data /var/lib/manyhands-coordinator"
)]
pub(super) struct Pause {
    #[command(flatten)]
    grid: GridArgs,
    /// Wait until workers have finished all their units
    #[arg(long)]
    wait: bool,
}

/// Resume handing out work after a pause
#[derive(Debug, Args)]
#[command(
    after_help = "Example: manyhands coordinator resume --data /var/lib/manyhands-coordinator"
)]
pub(super) struct Resume {
    #[command(flatten)]
    grid: GridArgs,
}

impl Action {
    pub(super) async fn run(self, context: &Context) -> Result<(), Failure> {
        let is_restore = matches!(self, Self::Restore(_));
        let mut meter = Meter::new(context.terminal);
        let mut show = |progress| meter.show(progress);
        let (copied, verb, folder) = match self {
            Self::Backup(Backup { to, storage }) => {
                let config = storage.config()?;
                if backup_changes_format(&config) {
                    context.terminal.note(OLDER_DATABASE);
                }
                (backup_grid(&config, &to, &mut show), "backed up", to)
            }
            Self::Restore(Restore { from, data, database, blobs, take_over }) => {
                let target =
                    Target { database: parse_url(database)?, bucket: parse_url(blobs)?, take_over };
                (restore_to(&from, &data, &target, &mut show), "restored", data)
            }
            Self::Reconcile(reconcile) => {
                drop(meter);
                let hint = "restore these files to the bucket, or name a backup bucket with \
                    --replica, then run this command again. Without them, the grid recomputes lost \
                    outputs, and scientists must submit lost inputs again";
                return report_problems(context, &reconcile.run(context)?, hint);
            }
            Self::Scrub(Scrub { storage }) => {
                let config = storage.config()?;
                let report = scrub_grid(&config, &mut show);
                drop(meter);
                let report = report.map_err(|error| match error.is_outage() {
                    true => Failure::failed(error),
                    false => Failure::bad_input(error),
                })?;
                context.terminal.line(&format!("{}: {report}", config.data_dir.display()))?;
                let hint = "a running coordinator repairs damaged job files if it can; `manyhands \
                    why job N` shows what is still damaged. If the database or the key is damaged, \
                    restore a backup";
                return report_problems(context, &report.problems, hint);
            }
            Self::Migrate(migrate) => {
                let (summary, problems) = migrate.run(&mut show)?;
                drop(meter);
                context.terminal.line(&summary)?;
                let hint = "all other files were copied; once started, the coordinator tries to \
                    repair the listed files";
                return report_problems(context, &problems, hint);
            }
            Self::Pause(pause) => return pause.run(context).await,
            Self::Resume(Resume { grid }) => {
                let session = grid.session(context).await?;
                session.admin().pause(v1::PauseRequest { paused: false }).await?;
                return context.terminal.line("resumed: the coordinator is handing out work again");
            }
        };
        drop(meter);
        let (copied, problems) = match copied {
            Err(BackupError::Incomplete { copied, problems }) => (copied, problems),
            copied => (copied.map_err(failure::backup)?, Vec::new()),
        };
        context.terminal.line(&format!("{verb} to {}: {copied}", folder.display()))?;
        if is_restore {
            context.terminal.line(AFTER_RESTORE)?;
        }
        report_problems(context, &problems, "everything else was copied, and the copy can be used")
    }
}

/// Lists the problems, and fails if there are any.
fn report_problems(context: &Context, problems: &[String], hint: &str) -> Result<(), Failure> {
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
        context.terminal.line("paused: the coordinator is not handing out new work")?;
        let mut last_count = None;
        loop {
            let leases = session.admin().status(v1::StatusRequest {}).await?.into_inner().leases;
            if last_count != Some(leases) {
                context.terminal.note(&format!("replicas not yet returned by workers: {leases}"));
                last_count = Some(leases);
            }
            if leases == 0 || !self.wait {
                return Ok(());
            }
            tokio::time::sleep(POLL_INTERVAL).await;
        }
    }
}
