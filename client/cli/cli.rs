//! The top-level command line.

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
use crate::command::logs::Logs;
use crate::command::notify::Notify;
use crate::command::project::Project;
use crate::command::python::Python;
use crate::command::receipt::ShowReceipt;
use crate::command::recipients::Recipients;
use crate::command::report::WriteReport;
use crate::command::retry::Retry;
use crate::command::revoke::Revoke;
use crate::command::run::Run;
use crate::command::scientist::Scientist;
use crate::command::scientists::Scientists;
use crate::command::site::Site;
use crate::command::submit::Submit;
use crate::command::units::Units;
use crate::command::verify::Verify;
use crate::command::watch::Watch;
use crate::command::why::Why;
use crate::help;

/// A volunteer computing grid: lend a machine, or run jobs on those of others
#[derive(Debug, Parser)]
#[command(
    name = "manyhands",
    version,
    arg_required_else_help = true,
    max_term_width = help::COLUMNS
)]
pub(crate) struct Cli {
    /// Folder with your key and your coordinator's address [default: manyhands in your config
    /// folder]
    #[arg(long, global = true, env = "MANYHANDS_PROFILE", value_name = "DIR")]
    #[arg(hide_env_values = true)]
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
    Units(Units),
    Logs(Logs),
    Report(WriteReport),
    Notify(Notify),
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

impl Cli {
    /// Parses the command line. Exits the process on a usage error.
    pub(crate) fn read(arguments: impl Iterator<Item = OsString>) -> Self {
        let matches = help::grouped(Self::command()).get_matches_from(arguments);
        Self::from_arg_matches(&matches).unwrap_or_else(|error| error.exit())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The command and all below it, each with its full name.
    fn all(command: &clap::Command, name: &str) -> Vec<(String, clap::Command)> {
        let visible =
            command.get_subcommands().filter(|it| !it.is_hide_set() && it.get_name() != "help");
        let below = visible.flat_map(|it| all(it, &format!("{name} {}", it.get_name())));
        [(name.to_owned(), command.clone())].into_iter().chain(below).collect()
    }

    fn commands() -> Vec<(String, clap::Command)> {
        let mut command = help::grouped(Cli::command());
        command.build();
        all(&command, "manyhands")
    }

    #[test]
    fn long_help_lists_every_command_once() {
        let mut command = help::grouped(Cli::command());
        let text = command.render_long_help().to_string();
        for name in
            command.get_subcommands().filter(|it| !it.is_hide_set()).map(clap::Command::get_name)
        {
            assert_eq!(text.matches(&format!("\n  {name} ")).count(), 1, "{name}");
        }
    }

    #[test]
    fn all_help_fits_80_columns_and_the_short_one_a_screen() {
        let mut long_lines = Vec::new();
        for (_, mut command) in commands() {
            let text = format!("{}{}", command.render_help(), command.render_long_help());
            long_lines.extend(text.lines().filter(|it| it.chars().count() > 80).map(str::to_owned));
        }
        assert_eq!(long_lines, [""; 0]);
        assert!(help::grouped(Cli::command()).render_help().to_string().lines().count() < 24);
    }

    #[test]
    fn commands_that_read_a_grid_take_json_and_data() {
        let readers = "jobs watch units logs why graph fetch report notify receipt recipients site \
                       hosts invites scientists scientist log evidence";
        let commands = commands();
        for name in readers.split(' ').chain(["ledger export"]) {
            let (_, command) =
                commands.iter().find(|it| it.0 == format!("manyhands {name}")).unwrap();
            let has = |flag| command.get_arguments().any(|it| it.get_long() == Some(flag));
            assert!(has("json") && has("data"), "{name}");
        }
    }
}
