//! `manyhands worker erase`: deletes the worker's data, locally and at its coordinators.

use std::io::{self, IsTerminal as _};
use std::path::Path;

use clap::Args;
use manyhands_console::failure::Failure;
use manyhands_console::prompt;
use manyhands_console::terminal::plain;
use manyhands_worker::internal::ProjectList;
use manyhands_worker::personal_data::{CoordinatorLookup, DataExport, Folder, HostIdentity};

use super::personal_data::{DataArgs, MOVED_HINT, OpenFolder};
use crate::context::Context;
use crate::projects::Listed;
use crate::{failure, leave, running};

/// Describes the data that a coordinator retains after anonymising a host.
const RETAINED_ANONYMOUS: &str = "The coordinator retains, without a name: this host's number \
    and key, its volunteer's number, signed results and their origin, credit, and verification \
    history. The ledger is never rewritten.";

/// Describes the data that a coordinator retains if it has not anonymised the host.
const RETAINED_IN_FULL: &str = "The coordinator retains this host's number, key, nickname, \
    hardware and network details, owner, signed results and credit. Once this host's key is \
    deleted, only the project's operator can erase that data.";

/// Erase this host's data, locally and at the coordinator
///
/// The coordinator anonymises this host. Then the worker's data folder is removed, including the
/// key, consent records, cache and unreported work. A running worker is stopped first. Erasing your
/// last computer also erases your name and your recovery code. With `--project`, only that
/// project's key and files are removed, and the worker goes on with the others.
#[derive(Debug, Args)]
#[command(after_help = "Example: manyhands worker erase\n\n\
    Once its key is erased, this machine can only rejoin as a new host.")]
pub(crate) struct Erase {
    #[command(flatten)]
    data: DataArgs,
    /// Erase without prompting, even if the coordinator is unreachable
    #[arg(long)]
    yes: bool,
}

impl Erase {
    pub(crate) async fn run(self, context: &Context) -> Result<(), Failure> {
        let OpenFolder { path, export, only, lookup } = self.data.open(context)?;
        if !self.yes {
            let notice = if lookup.is_some() { RETAINED_ANONYMOUS } else { RETAINED_IN_FULL };
            confirm(&export, notice, context)?;
        }
        let (export, folder) = match &only {
            Some((listed, key)) => {
                leave::withdraw(listed, Some(key), context).await?;
                (export, None)
            }
            None => {
                let folder = running::lock(&path, context).await?;
                (folder.list().map_err(failure::data)?, Some(folder))
            }
        };
        let notice = match &lookup {
            Some(lookup) => erase_at_coordinators(&export, lookup, context).await?,
            None => Some(RETAINED_IN_FULL),
        };
        // Prompt again if the coordinator retains more than the first prompt said.
        let retains_more = lookup.is_some() && notice == Some(RETAINED_IN_FULL);
        if retains_more && !self.yes {
            context.terminal.note(RETAINED_IN_FULL);
            if !prompt::confirm("Erase the local data anyway? [y/N] ")? {
                return Err(Failure::failed("nothing was erased"));
            }
        }
        let outcome = match (folder, only) {
            (Some(folder), _) => erase_folder(folder, &path)?,
            (None, only) => {
                only.map(|it| erase_project(&export, it)).transpose()?.unwrap_or_default()
            }
        };
        context.terminal.line(&outcome)?;
        if let Some(notice) = notice {
            context.terminal.note(notice);
        }
        Ok(())
    }
}

fn erase_folder(folder: Folder, path: &Path) -> Result<String, Failure> {
    let path = path.display();
    Ok(match folder.erase().map_err(failure::data)? {
        true => format!("erased {path}"),
        false => format!("erased the worker's files in {path}; other files were left in place"),
    })
}

/// The withdrawal of consent stays, so that a service does not join again from its settings.
fn erase_project(export: &DataExport, (listed, key): (Listed, String)) -> Result<String, Failure> {
    let Listed { data, list, .. } = &listed;
    export.hosts.iter().try_for_each(|host| host.erase_locally(data)).map_err(failure::data)?;
    let remove = |list: &mut ProjectList| {
        list.remove(&key);
        Ok(())
    };
    ProjectList::edit(data, remove).map_err(failure::list)?;
    let title = list.get(&key).map(|project| plain(&project.title())).unwrap_or_default();
    Ok(format!("erased this machine's key and files for {title}"))
}

fn confirm(export: &DataExport, notice: &str, context: &Context) -> Result<(), Failure> {
    if !(io::stdin().is_terminal() && io::stderr().is_terminal()) {
        return Err(Failure::bad_input(
            "cannot ask for confirmation without a terminal: nothing was erased",
        )
        .hint("pass --yes to erase without confirmation"));
    }
    for (path, bytes) in &export.sizes {
        context.terminal.note(&format!("{:>12} bytes  {}", bytes, path.display()));
    }
    context.terminal.note(notice);
    if notice == RETAINED_ANONYMOUS {
        context.terminal.note("If this is your last computer, your account cannot be recovered.");
    }
    if prompt::confirm("Permanently erase these files, including the key? [y/N] ")? {
        return Ok(());
    }
    Err(Failure::failed("nothing was erased"))
}

/// Asks every coordinator to anonymise this host. Returns the notice for the worst outcome.
async fn erase_at_coordinators(
    export: &DataExport,
    lookup: &CoordinatorLookup,
    context: &Context,
) -> Result<Option<&'static str>, Failure> {
    let mut worst = None;
    for host in &export.hosts {
        let notice = erase_at_coordinator(host, lookup, context).await?;
        worst = if worst == Some(RETAINED_IN_FULL) { worst } else { notice.or(worst) };
    }
    Ok(worst)
}

/// Asks one coordinator to anonymise this host. Returns a notice of the data that it retains.
async fn erase_at_coordinator(
    host: &HostIdentity,
    lookup: &CoordinatorLookup,
    context: &Context,
) -> Result<Option<&'static str>, Failure> {
    match host.erase_remote_data(lookup).await {
        Ok(reply) => {
            let (host, adverb) = (reply.host, if reply.was_forgotten { " already" } else { "" });
            context
                .terminal
                .line(&format!("the coordinator has{adverb} anonymised host {host}"))?;
            Ok(Some(RETAINED_ANONYMOUS))
        }
        Err(error) => {
            let reason = plain(&error.to_string());
            if error.is_no_data() {
                context.terminal.note(&format!("no data to erase at the coordinator: {reason}"));
                return Ok(None);
            }
            context.terminal.note(&format!("cannot erase your data at the coordinator: {reason}"));
            context.terminal.note(MOVED_HINT);
            Ok(Some(RETAINED_IN_FULL))
        }
    }
}
