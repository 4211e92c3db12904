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

/// The longest that any single event may take before a test gives up.
pub const PATIENCE: Duration = Duration::from_secs(300);

/// Environment variables that name files.
pub type Environment = Vec<(&'static str, PathBuf)>;

/// A running process whose printed lines can be waited for. Dropped, it is killed.
pub struct Process {
    child: Child,
    lines: Receiver<String>,
}

impl Process {
    pub fn start<S: AsRef<OsStr>>(args: &[S]) -> Self {
        Self::start_in(&std::env::temp_dir(), args)
    }

    /// With a folder of its own for temporary files.
    pub fn start_in<S: AsRef<OsStr>>(temporary: &Path, args: &[S]) -> Self {
        let mut command = Command::new(program("manyhands"));
        command.args(args).env("TMPDIR", temporary).stdin(Stdio::null()).stderr(Stdio::null());
        Self::spawn(command)
    }

    /// With more environment variables, and its standard error appended to `log`.
    pub fn logging(args: &[&str], environment: Environment, log: &Path) -> Self {
        let log = File::options().create(true).append(true).open(log).expect("a log file");
        let mut command = Command::new(program("manyhands"));
        command.args(args).envs(environment).stdin(Stdio::null()).stderr(log);
        Self::spawn(command)
    }

    /// With a person at a terminal, whose side is given too. Printed lines do not go there.
    pub fn at_terminal<S: AsRef<OsStr>>(args: &[S]) -> (Self, File) {
        let OpenptyResult { master, slave } = openpty(None, None).expect("a terminal");
        let mut command = Command::new(program("manyhands"));
        command.args(args).stdin(slave.try_clone().expect("a copy")).stderr(slave);
        (Self::spawn(command), master.into())
    }

    /// Whatever a command starts.
    pub fn spawn(mut command: Command) -> Self {
        let mut child = command.stdout(Stdio::piped()).spawn().expect("the program starts");
        let stdout = BufReader::new(child.stdout.take().expect("it has an output"));
        let (told, lines) = channel();
        let reader = thread::Builder::new().name("lines".into());
        reader
            .spawn(move || {
                for line in stdout.lines().map_while(Result::ok) {
                    if told.send(line).is_err() {
                        return;
                    }
                }
            })
            .expect("a thread starts");
        Self { child, lines }
    }

    /// Waits for a line of which `wanted` says yes.
    pub fn wait_for(&self, wanted: impl Fn(&str) -> bool) -> String {
        let end = Instant::now() + PATIENCE;
        loop {
            match self.lines.recv_timeout(end.saturating_duration_since(Instant::now())) {
                Ok(line) if wanted(&line) => return line,
                Ok(_) => {}
                Err(RecvTimeoutError::Timeout) => panic!("the line did not come in time"),
                Err(RecvTimeoutError::Disconnected) => panic!("it ended without the line"),
            }
        }
    }

    /// The process's number.
    pub fn id(&self) -> Pid {
        Pid::from_raw(i32::try_from(self.child.id()).expect("a process id"))
    }

    /// Waits until it has ended by itself, and gives its exit code.
    pub fn end(mut self) -> Option<i32> {
        // The end of its output is its end.
        while self.lines.recv_timeout(PATIENCE).is_ok() {}
        self.child.wait().expect("it can be waited for").code()
    }

    /// Kills it as a power cut would.
    pub fn kill(mut self) {
        self.child.kill().expect("it can be killed");
        self.child.wait().expect("it can be waited for");
    }

    /// Asks it to stop, waits until it has, and gives its exit code.
    pub fn terminate(self) -> Option<i32> {
        kill(self.id(), Signal::SIGTERM).expect("it can be told");
        self.end()
    }
}

impl Drop for Process {
    fn drop(&mut self) {
        // It may have ended long ago.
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

/// Runs `manyhands` to its end, as the owner of `profile`.
pub fn run<S: AsRef<OsStr>>(profile: &Path, args: &[S]) -> Output {
    let mut command = Command::new(program("manyhands"));
    command.args(args).env("MANYHANDS_PROFILE", profile).stdin(Stdio::null());
    command.output().expect("the program runs")
}

/// Runs `manyhands worker` for a user with this home.
pub fn worker_of(home: &Path, args: &[&str]) -> Output {
    let mut command = Command::new(program("manyhands"));
    command.arg("worker").args(args).env("HOME", home).env("XDG_CONFIG_HOME", home.join("config"));
    command.env_remove("MANYHANDS_PROFILE").stdin(Stdio::null());
    command.output().expect("the program runs")
}

/// What a process printed.
pub fn stdout(output: &Output) -> String {
    String::from_utf8_lossy(&output.stdout).into_owned()
}

/// What a process complained about.
pub fn stderr(output: &Output) -> String {
    String::from_utf8_lossy(&output.stderr).into_owned()
}

/// Asserts that a process ended with this exit code, and that its standard error has these words.
#[track_caller]
pub fn assert_fails(output: &Output, code: i32, words: &str) {
    assert_eq!(output.status.code(), Some(code), "{output:?}");
    assert!(stderr(output).contains(words), "{}", stderr(output));
}
