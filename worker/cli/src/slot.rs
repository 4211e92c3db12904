//! `manyhands slot`: the child process in which a worker runs programs.

use std::process::ExitCode;

use clap::Args;

/// Run programs for a worker (started by the worker)
#[derive(Debug, Args)]
#[command(hide = true)]
pub struct Slot {}

impl Slot {
    /// Runs the command.
    pub fn run(&self) -> ExitCode {
        manyhands_worker::slots::slot_main()
    }
}
