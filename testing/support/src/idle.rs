//! A child process that does nothing, as a target for signals and control groups.

use std::fs;
use std::path::{Path, PathBuf};
use std::process::{Child, Command, ExitStatus, Stdio};
use std::time::{Duration, Instant};

use nix::sys::signal::{Signal, kill};
use nix::unistd::Pid;

/// The longest wait for the process to end.
const TIMEOUT: Duration = Duration::from_secs(30);

/// A process that waits until it is killed.
pub struct Process(Child);

impl Process {
    pub fn start() -> Self {
        let mut command = Command::new("cat");
        Self(command.stdin(Stdio::piped()).stdout(Stdio::null()).spawn().unwrap())
    }

    pub fn id(&self) -> u32 {
        self.0.id()
    }

    /// Its folder in `/proc`.
    pub fn proc_path(&self) -> PathBuf {
        format!("/proc/{}", self.id()).into()
    }

    pub fn enter(&self, group: &Path) {
        fs::write(group.join("cgroup.procs"), self.id().to_string()).unwrap();
    }

    pub fn stop(&self) {
        kill(Pid::from_raw(i32::try_from(self.id()).unwrap()), Signal::SIGSTOP).unwrap();
    }

    /// Waits until something else ends the process, and returns its exit status.
    pub fn end(&mut self) -> ExitStatus {
        let started_at = Instant::now();
        loop {
            if let Some(status) = self.0.try_wait().unwrap() {
                return status;
            }
            assert!(started_at.elapsed() < TIMEOUT, "the process did not exit in time");
            std::thread::yield_now();
        }
    }
}

impl Drop for Process {
    fn drop(&mut self) {
        // The process may already have exited.
        drop(self.0.kill());
        drop(self.0.wait());
    }
}
