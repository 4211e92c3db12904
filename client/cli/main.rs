//! The `manyhands` binary: submit jobs, contribute a machine, or run a coordinator.

mod cli;
mod command;
mod context;
mod cost;
mod demo;
mod failure;
mod help;
mod job_paths;
mod logging;
mod operator;
mod parse;
mod plural;
mod progress;
mod releases;
mod signer;
mod summary;

use std::ffi::OsString;
use std::process::ExitCode;

use clap::CommandFactory as _;
use manyhands_console::failure::Failure;
use manyhands_console::terminal::Terminal;
use manyhands_coordinator::Allocator;
use manyhands_core::internal::expand_home;
use manyhands_driver::Call;

use crate::cli::{Cli, Command};
use crate::context::Context;

#[global_allocator]
static ALLOCATOR: Allocator = Allocator;

fn main() -> ExitCode {
    let arguments: Vec<OsString> = std::env::args_os().collect();
    if let Some(call) = Call::parse(&arguments) {
        return call
            .run(Cli::command)
            .unwrap_or_else(|failure| Terminal::detect().report(&failure));
    }
    let cli = Cli::read(arguments.into_iter().map(expand_tilde));
    // A slot process runs untrusted guests, so it gets no async runtime, log or terminal.
    if let Command::Slot(slot) = &cli.command {
        return slot.run();
    }
    let terminal = Terminal::detect();
    let context = Context { terminal, profile_dir: cli.profile };
    match run(cli.command, &context) {
        Ok(()) => ExitCode::SUCCESS,
        Err(failure) => terminal.report(&failure),
    }
}

/// Expands a leading `~/` in an argument. Shells do not do this in `--flag=~/path`.
fn expand_tilde(argument: OsString) -> OsString {
    let Some(text) = argument.to_str() else { return argument };
    let (flag, path) = match text.split_once('=') {
        Some((flag, path)) if flag.starts_with("--") => (format!("{flag}="), path),
        Some(_) | None => (String::new(), text),
    };
    if !path.starts_with("~/") {
        return argument;
    }
    let path = expand_home(path.into(), std::env::home_dir());
    OsString::from(flag + &path.to_string_lossy())
}

fn run(command: Command, context: &Context) -> Result<(), Failure> {
    logging::to_stderr(context.terminal);
    let runtime = tokio::runtime::Builder::new_multi_thread().enable_all().build()?;
    // Boxed, because each command's future is large and only one of them ever runs.
    runtime.block_on(Box::pin(dispatch(command, context)))
}

async fn dispatch(command: Command, context: &Context) -> Result<(), Failure> {
    match command {
        Command::Cancel(it) => it.run(context).await,
        Command::Cc(_) => Err(Failure::bad_input("put `cc` directly after `manyhands`")),
        Command::Check(it) => it.run(context).await,
        Command::Image(it) => it.run(context).await,
        Command::Import(it) => it.run(context.terminal),
        Command::Completions(it) => it.run(Cli::command()),
        Command::Coordinator(it) => it.run(context).await,
        Command::Demo(it) => it.run(context).await,
        Command::Doctor(it) => it.run(context).await,
        Command::Download(it) => it.run(context).await,
        Command::Evidence(it) => it.run(context).await,
        Command::Fetch(it) => it.run(context).await,
        Command::Host(it) => it.run(context).await,
        Command::Hosts(it) => it.run(context).await,
        Command::Peers(it) => it.run(&context.for_worker()).await,
        Command::Invite(it) => it.run(context).await,
        Command::Invites(it) => it.run(context).await,
        Command::Jobs(it) => it.run(context).await,
        Command::Join(it) => it.run(context).await,
        Command::Key(it) => it.run(context),
        Command::Ledger(it) => it.run(context).await,
        Command::Log(it) => it.run(context).await,
        Command::Logs(it) => it.run(context).await,
        Command::Notify(it) => it.run(context).await,
        Command::Report(it) => Box::pin(it.run(context)).await,
        Command::Units(it) => it.run(context).await,
        Command::Project(it) => it.run(context),
        Command::Python(it) => it.run(context),
        Command::Receipt(it) => it.run(context).await,
        Command::Hold(it) => it.run(context).await,
        Command::Release(it) => it.run(context).await,
        Command::Adjust(it) => it.run(context).await,
        Command::Retry(it) => it.run(context).await,
        Command::Delete(it) => it.run(context).await,
        Command::Revoke(it) => it.run(context).await,
        Command::Run(it) => Box::pin(it.run(context)).await,
        Command::Scientist(it) => it.run(context).await,
        Command::Scientists(it) => it.run(context).await,
        Command::Site(it) => it.run(context).await,
        Command::Slot(_) => Err(Failure::failed("`manyhands slot` is for internal use only")),
        Command::Submit(it) => it.run(context).await,
        Command::Top(it) => Box::pin(it.run(&context.for_worker())).await,
        Command::Update(it) => it.run(&context.for_worker()).await,
        Command::Verify(it) => it.run(context).await,
        Command::Watch(it) => it.run(context).await,
        Command::Graph(it) => it.run(context).await,
        Command::Why(it) => it.run(context).await,
        Command::Recipients(it) => it.run(context).await,
        Command::Worker(it) => Box::pin(it.run(&context.for_worker())).await,
    }
}
