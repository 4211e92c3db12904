//! Starts `manyhands` processes and waits for their output.

use std::ffi::OsStr;
use std::fs::{self, File};
use std::io::{BufRead as _, BufReader};
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Output, Stdio};
use std::sync::mpsc::{Receiver, RecvTimeoutError, channel};
use std::thread;
use std::time::{Duration, Instant};

use nix::pty::{OpenptyResult, openpty};
use nix::sys::signal::{Signal, kill};
use nix::unistd::Pid;

use crate::program;

/// The timeout for any single event in a test.
pub const TIMEOUT: Duration = Duration::from_secs(300);

/// Environment variables that name files.
pub type Environment = Vec<(&'static str, PathBuf)>;

/// A running process whose output lines can be awaited. Dropping it kills the process.
pub struct Process {
    child: Child,
    lines: Receiver<String>,
}

impl Process {
    pub fn start<S: AsRef<OsStr>>(args: &[S]) -> Self {
        Self::start_in(&std::env::temp_dir(), args)
    }

    /// Starts `manyhands` with `temporary` as its `TMPDIR`.
    pub fn start_in<S: AsRef<OsStr>>(temporary: &Path, args: &[S]) -> Self {
        let mut command = Command::new(program("manyhands"));
        command.args(args).env("TMPDIR", temporary).stdin(Stdio::null()).stderr(Stdio::null());
        Self::spawn(command)
    }

    /// Starts `manyhands` with extra environment variables, appending its stderr to `log`.
    pub fn logging(args: &[&str], environment: Environment, log: &Path) -> Self {
        let log = File::options().create(true).append(true).open(log).expect("a log file");
        let mut command = Command::new(program("manyhands"));
        command.args(args).envs(environment).stdin(Stdio::null()).stderr(log);
        Self::spawn(command)
    }

    /// Starts `manyhands` with stdin and stderr on a pseudo-terminal, and returns its master side.
    pub fn at_terminal<S: AsRef<OsStr>>(args: &[S]) -> (Self, File) {
        let OpenptyResult { master, slave } = openpty(None, None).expect("a terminal");
        let mut command = Command::new(program("manyhands"));
        command.args(args).stdin(slave.try_clone().expect("a copy")).stderr(slave);
        (Self::spawn(command), master.into())
    }

    /// Spawns any command and captures its standard output.
    pub fn spawn(mut command: Command) -> Self {
        let mut child = command.stdout(Stdio::piped()).spawn().expect("the program starts");
        let stdout = BufReader::new(child.stdout.take().expect("stdout is piped"));
        let (sender, lines) = channel();
        let reader = thread::Builder::new().name("lines".into());
        reader
            .spawn(move || {
                for line in stdout.lines().map_while(Result::ok) {
                    if sender.send(line).is_err() {
                        return;
                    }
                }
            })
            .expect("a thread starts");
        Self { child, lines }
    }

    /// Waits for an output line that satisfies `predicate`.
    pub fn wait_for(&self, predicate: impl Fn(&str) -> bool) -> String {
        let end = Instant::now() + TIMEOUT;
        loop {
            match self.lines.recv_timeout(end.saturating_duration_since(Instant::now())) {
                Ok(line) if predicate(&line) => return line,
                Ok(_) => {}
                Err(RecvTimeoutError::Timeout) => panic!("timed out waiting for the line"),
                Err(RecvTimeoutError::Disconnected) => panic!("the process exited before the line"),
            }
        }
    }

    pub fn id(&self) -> Pid {
        Pid::from_raw(i32::try_from(self.child.id()).expect("a process id"))
    }

    /// Waits until the process exits, and returns its exit code.
    pub fn end(mut self) -> Option<i32> {
        // Standard output closes when the process exits.
        while self.lines.recv_timeout(TIMEOUT).is_ok() {}
        self.child.wait().expect("the process exits").code()
    }

    /// Kills the process with SIGKILL.
    pub fn kill(mut self) {
        self.child.kill().expect("SIGKILL is sent");
        self.child.wait().expect("the process exits");
    }

    /// Sends SIGTERM, waits until the process exits, and returns its exit code.
    pub fn terminate(self) -> Option<i32> {
        kill(self.id(), Signal::SIGTERM).expect("SIGTERM is sent");
        self.end()
    }
}

impl Drop for Process {
    fn drop(&mut self) {
        // The process may already have exited.
        drop(self.child.kill());
        drop(self.child.wait());
    }
}

/// The child processes of a process, as Linux lists them.
pub fn children(parent: Pid) -> Vec<Pid> {
    let threads = fs::read_dir(format!("/proc/{parent}/task")).into_iter().flatten().flatten();
    let lists = threads.filter_map(|it| fs::read_to_string(it.path().join("children")).ok());
    let ids = lists.collect::<String>();
    ids.split_whitespace().filter_map(|id| id.parse().ok()).map(Pid::from_raw).collect()
}

/// Runs `manyhands` to completion with this profile.
pub fn run<S: AsRef<OsStr>>(profile: &Path, args: &[S]) -> Output {
    let mut command = Command::new(program("manyhands"));
    command.args(args).env("MANYHANDS_PROFILE", profile).stdin(Stdio::null());
    command.output().expect("the program runs")
}

/// Runs `manyhands worker` for a user with this home.
pub fn run_worker(home: &Path, args: &[&str]) -> Output {
    let mut command = Command::new(program("manyhands"));
    command.arg("worker").args(args).env("HOME", home).env("XDG_CONFIG_HOME", home.join("config"));
    command.env_remove("MANYHANDS_PROFILE").stdin(Stdio::null());
    command.output().expect("the program runs")
}

/// A process's standard output, as text.
pub fn stdout(output: &Output) -> String {
    String::from_utf8_lossy(&output.stdout).into_owned()
}

/// A process's standard error, as text.
pub fn stderr(output: &Output) -> String {
    String::from_utf8_lossy(&output.stderr).into_owned()
}

/// Asserts that a process exited with `code`, and that its standard error contains `expected`.
#[track_caller]
pub fn assert_fails(output: &Output, code: i32, expected: &str) {
    assert_eq!(output.status.code(), Some(code), "{output:?}");
    assert!(stderr(output).contains(expected), "{}", stderr(output));
}
