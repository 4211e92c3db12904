//! The first process of a container. The kernel kills all others when it exits, and they cannot
//! signal or trace it.

mod confine;
mod disk;
mod outputs;
mod processes;
mod seccomp;
mod streams;
mod supervisor;

use std::io::{self, BufRead as _, BufReader, Write as _};
use std::os::fd::AsFd as _;
use std::os::unix::net::UnixStream;
use std::process::ExitCode;

use self::supervisor::{Supervisor, send};
use super::messages::{End, Ended, INIT_VARIABLE, Launch, Reply};

/// Runs the init, if this process is meant to be one.
pub(crate) fn run_init() -> Option<ExitCode> {
    // As any other process, it would signal all programs of its user.
    std::env::var_os(INIT_VARIABLE).filter(|_| std::process::id() == 1)?;
    let Err(error) = serve() else { return Some(ExitCode::SUCCESS) };
    drop(writeln!(io::stderr(), "init: {error}"));
    Some(ExitCode::FAILURE)
}

fn serve() -> io::Result<()> {
    crate::slots::process::init()?;
    let socket = UnixStream::from(io::stdout().as_fd().try_clone_to_owned()?);
    let (mut requests, mut line) = (BufReader::new(&socket), String::new());
    if requests.read_line(&mut line)? == 0 {
        return Ok(());
    }
    let launch: Launch = serde_json::from_str(&line)?;
    let ended = Supervisor::run(&launch, requests).unwrap_or_else(|error| {
        let end = match error.kind() {
            io::ErrorKind::StorageFull | io::ErrorKind::QuotaExceeded => End::DiskFull,
            _ => End::Broken(error.to_string()),
        };
        processes::kill_all();
        Ended::bare(end)
    });
    send(&socket, &Reply::Ended(ended));
    Ok(())
}
