//! A `manyhands` child process of the demo.

use std::fs::File;
use std::path::{Path, PathBuf};
use std::process::Stdio;
use std::time::Duration;

use manyhands_console::failure::Failure;
use manyhands_console::signals::terminate;
use tokio::io::{AsyncBufReadExt as _, BufReader, Lines};
use tokio::process::{Child as Process, ChildStdout, Command};
use tokio::time::timeout;

/// How long to wait for a line of output.
const OUTPUT_TIMEOUT: Duration = Duration::from_secs(30);
/// How long to wait for a graceful exit.
const STOP_TIMEOUT: Duration = Duration::from_secs(15);

/// A running `manyhands` process, which is killed on drop.
#[derive(Debug)]
pub(crate) struct Child {
    name: String,
    process: Process,
    lines: Lines<BufReader<ChildStdout>>,
    log: PathBuf,
}

impl Child {
    /// Starts the current executable with `args`, and redirects its standard error to `log`.
    pub(crate) fn start(name: &str, log: &Path, args: &[&str]) -> Result<Self, Failure> {
        let program = std::env::current_exe()?;
        let mut process = Command::new(program)
            .args(args)
            .stdin(Stdio::null())
            .stdout(Stdio::piped())
            .stderr(File::create(log)?)
            .kill_on_drop(true)
            .spawn()?;
        let Some(stdout) = process.stdout.take() else {
            return Err(Failure::failed(format!("cannot read the output of {name}")));
        };
        let lines = BufReader::new(stdout).lines();
        Ok(Self { name: name.to_owned(), process, lines, log: log.to_owned() })
    }

    /// The next line that the process prints.
    pub(crate) async fn line(&mut self) -> Result<String, Failure> {
        match timeout(OUTPUT_TIMEOUT, self.lines.next_line()).await {
            Ok(Ok(Some(line))) => Ok(line),
            Ok(Ok(None)) => Err(self.failure("exited early")),
            Ok(Err(error)) => Err(self.failure(&error.to_string())),
            Err(_elapsed) => Err(self.failure("did not start in time")),
        }
    }

    /// Stops the process gracefully, or kills it after a timeout.
    pub(crate) async fn stop(mut self) {
        drop(terminate(&mut self.process, STOP_TIMEOUT).await);
    }

    fn failure(&self, problem: &str) -> Failure {
        let log = std::fs::read_to_string(&self.log).unwrap_or_default();
        let last = log.lines().last().unwrap_or("its log is empty");
        Failure::failed(format!("{} {problem}: {last}", self.name))
    }
}
