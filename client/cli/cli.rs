//! The top-level command line and its help.

use std::ffi::OsString;
use std::path::PathBuf;

use clap::{CommandFactory as _, FromArgMatches as _, Parser, Subcommand};
use manyhands_driver::Cc;
use manyhands_worker_cli::{Peers, Slot, Top, Update, Worker};

use crate::command::adjust::{Adjust, Hold, Release};
use crate::command::cancel::Cancel;
use crate::command::check::Check;
use crate::command::completions::Completions;
use crate::command::coordinator::Coordinator;
use crate::command::delete::Delete;
use crate::command::demo::Demo;
use crate::command::doctor::Doctor;
use crate::command::download::Download;
use crate::command::evidence::Evidence;
use crate::command::fetch::Fetch;
use crate::command::graph::Graph;
use crate::command::host::Host;
use crate::command::hosts::Hosts;
use crate::command::image::Image;
use crate::command::import::Import;
use crate::command::invite::Invite;
use crate::command::invites::Invites;
use crate::command::jobs::Jobs;
use crate::command::join::Join;
use crate::command::key::Key;
use crate::command::ledger::Ledger;
use crate::command::log::Log;
use crate::command::project::Project;
use crate::command::python::Python;
use crate::command::receipt::ShowReceipt;
use crate::command::recipients::Recipients;
use crate::command::retry::Retry;
use crate::command::revoke::Revoke;
use crate::command::run::Run;
use crate::command::scientist::Scientist;
use crate::command::scientists::Scientists;
use crate::command::site::Site;
use crate::command::submit::Submit;
use crate::command::verify::Verify;
use crate::command::watch::Watch;
use crate::command::why::Why;

/// A volunteer computing grid: contribute a machine, or run jobs on volunteers' machines
#[derive(Debug, Parser)]
#[command(
    name = "manyhands",
    version,
    arg_required_else_help = true,
    after_help = "Example: manyhands demo\n\n\
                  Exit codes: 0 success, 1 failure, 2 invalid usage or input."
)]
pub(crate) struct Cli {
    /// Folder with your key and your coordinator's address [default: manyhands in your config
    /// folder]
    #[arg(long, global = true, env = "MANYHANDS_PROFILE", value_name = "DIR")]
    pub(crate) profile: Option<PathBuf>,

    #[command(subcommand)]
    pub(crate) command: Command,
}

#[derive(Debug, Subcommand)]
pub(crate) enum Command {
    Demo(Demo),
    Submit(Submit),
    Run(Box<Run>),
    Image(Image),
    Cc(Cc),
    Python(Python),
    Import(Import),
    Check(Check),
    Jobs(Jobs),
    Watch(Watch),
    Graph(Graph),
    Fetch(Fetch),
    Hold(Hold),
    Release(Release),
    Adjust(Adjust),
    Cancel(Cancel),
    Retry(Retry),
    Delete(Delete),
    Why(Why),
    Receipt(ShowReceipt),
    Verify(Verify),
    Recipients(Recipients),
    Ledger(Ledger),
    Site(Site),
    Join(Join),
    Key(Key),
    Doctor(Doctor),
    Download(Download),
    Worker(Box<Worker>),
    Top(Top),
    Coordinator(Box<Coordinator>),
    Invite(Invite),
    Invites(Invites),
    Project(Project),
    Hosts(Hosts),
    Host(Host),
    Scientists(Scientists),
    Scientist(Scientist),
    Revoke(Revoke),
    Log(Log),
    Peers(Peers),
    Evidence(Evidence),
    Update(Update),
    Completions(Completions),
    Slot(Slot),
}

/// The headings of the help, each with its commands.
const HELP_GROUPS: [(&str, &[&str]); 5] = [
    ("Try it out", &["demo"]),
    ("Contribute a machine", &["worker", "top", "peers"]),
    (
        "Run jobs",
        &[
            "join",
            "key",
            "doctor",
            "download",
            "cc",
            "python",
            "import",
            "image",
            "check",
            "submit",
            "run",
            "jobs",
            "watch",
            "graph",
            "fetch",
            "hold",
            "release",
            "adjust",
            "cancel",
            "retry",
            "delete",
            "why",
            "receipt",
            "verify",
            "recipients",
            "ledger",
            "site",
        ],
    ),
    (
        "Operate a grid",
        &[
            "coordinator",
            "invite",
            "invites",
            "hosts",
            "host",
            "scientists",
            "scientist",
            "revoke",
            "log",
            "project",
            "evidence",
        ],
    ),
    ("Other commands", &["update", "completions", "help"]),
];

impl Cli {
    /// Parses the command line. Exits the process on a usage error.
    pub(crate) fn read(arguments: impl Iterator<Item = OsString>) -> Self {
        let command = Self::command();
        let template = format!(
            "{{about-with-newline}}\n{{usage-heading}} {{usage}}\n{}\n\
             Options:\n{{options}}{{after-help}}",
            command_list(&command)
        );
        let matches = command.help_template(template).get_matches_from(arguments);
        Self::from_arg_matches(&matches).unwrap_or_else(|error| error.exit())
    }
}

/// Formats the help's list of commands, by group.
fn command_list(command: &clap::Command) -> String {
    let about = |name: &str| match command.find_subcommand(name) {
        Some(subcommand) => subcommand.get_about().map(ToString::to_string).unwrap_or_default(),
        None => "Show this help, or the help of a command".to_owned(),
    };
    let line = |name: &&str| format!("  {name:<12} {}\n", about(name));
    let group = |(heading, names): &(&str, &[&str])| {
        format!("\n{heading}:\n{}", names.iter().map(line).collect::<String>())
    };
    HELP_GROUPS.iter().map(group).collect()
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use super::*;

    #[test]
    fn every_command_is_in_a_help_group() {
        let command = Cli::command();
        let all = command.get_subcommands().filter(|it| !it.is_hide_set());
        let all: BTreeSet<&str> = all.map(clap::Command::get_name).chain(["help"]).collect();
        let grouped = HELP_GROUPS.iter().flat_map(|(_, names)| names.iter().copied());
        assert_eq!(grouped.collect::<BTreeSet<&str>>(), all);
    }
}
