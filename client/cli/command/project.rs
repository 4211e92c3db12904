//! `manyhands project`: manage a project's key and its signed record of coordinators.

mod key;
mod show;
mod sign;

use clap::{Args, Subcommand};
use manyhands_console::failure::Failure;

use crate::context::Context;

/// Create a project key, and sign a record (a file that lists the coordinators' addresses)
///
/// The record lets a coordinator move, or be replaced by one with a different key. Keep the project
/// key on your own machine, offline if you like. Give the record to each coordinator with
/// `manyhands coordinator --record FILE`. Coordinators pass it on to hosts, which then connect to
/// the addresses in the newest record.
#[derive(Debug, Args)]
#[command(after_help = "Example: manyhands project key project.key")]
pub(crate) struct Project {
    #[command(subcommand)]
    action: Action,
}

#[derive(Debug, Subcommand)]
enum Action {
    Key(key::CreateKey),
    Sign(sign::Sign),
    Show(show::Show),
}

impl Project {
    pub(crate) fn run(self, context: &Context) -> Result<(), Failure> {
        match self.action {
            Action::Key(it) => it.run(context),
            Action::Sign(it) => it.run(context),
            Action::Show(it) => it.run(context),
        }
    }
}
