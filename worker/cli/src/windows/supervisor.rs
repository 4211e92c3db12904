//! Runs `manyhands worker` as a child: logs its output, and restarts it when it fails.

use std::ffi::OsString;
use std::io;
use std::process::Stdio;
use std::sync::Arc;
use std::time::Duration;

use manyhands_console::signals::terminate;
use manyhands_os::advice;
use manyhands_os::windows::job::Job;
use tokio::process::{Child, Command};
use tokio::sync::oneshot;
use tokio::task::JoinSet;
use tokio::time::{Instant, sleep};

use super::log::Log;
use crate::settings::Location;

/// The delay before a restart doubles from the minimum to the maximum. A long run resets it.
const RESTART_DELAY_MIN: Duration = Duration::from_secs(2);
const RESTART_DELAY_MAX: Duration = Duration::from_secs(300);

/// How long the worker may take to save its work.
pub(super) const STOP_TIME_MAX: Duration = Duration::from_secs(60);

/// A hidden console, which the worker's own children share instead of opening one.
const CREATE_NO_WINDOW: u32 = 0x0800_0000;

/// A supervised worker. Dropping this kills it.
#[derive(Debug)]
pub(super) struct Supervisor {
    stop: oneshot::Sender<()>,
    task: JoinSet<()>,
    log: Arc<Log>,
}

impl Supervisor {
    pub(super) fn start(location: &Location, options: &[&str]) -> Self {
        let options = options.iter().map(OsString::from);
        let args = ["worker".into()].into_iter().chain(location.arguments()).chain(options);
        let (log, (stop, stopped)) = (Arc::new(Log::new(&location.data)), oneshot::channel());
        let mut task = JoinSet::new();
        task.spawn(supervise(args.collect(), Arc::clone(&log), stopped));
        Self { stop, task, log }
    }

    /// The worker's last fatal error, if it has not been restarted since.
    pub(super) fn last_error(&self) -> Option<String> {
        self.log.last_error().clone()
    }

    /// Completes when the worker has exited successfully, because its owner or Windows stopped it.
    pub(super) async fn finished(&mut self) {
        self.task.join_next().await;
    }

    /// Stops the worker, giving it time to save its work.
    pub(super) async fn stop(mut self) {
        drop(self.stop);
        self.task.join_next().await;
    }
}

async fn supervise(args: Vec<OsString>, log: Arc<Log>, mut stopped: oneshot::Receiver<()>) {
    let mut delay = RESTART_DELAY_MIN;
    loop {
        let started = Instant::now();
        *log.last_error() = None;
        match spawn(&args, &log) {
            Err(error) => log.error(&format!("cannot start: {}", advice::describe(&error))),
            Ok((mut worker, _job)) => tokio::select! {
                status = worker.wait() => match status.map(|status| status.code()) {
                    Ok(Some(0)) => return,
                    // The worker has logged its own message.
                    Ok(Some(1 | 2)) => {}
                    Ok(code) => log.error(&format!("worker crashed: {:#x}", code.unwrap_or(0))),
                    Err(error) => log.error(&advice::describe(&error)),
                },
                _ = &mut stopped => return drop(terminate(&mut worker, STOP_TIME_MAX).await),
            },
        }
        delay = if started.elapsed() > RESTART_DELAY_MAX { RESTART_DELAY_MIN } else { delay };
        tokio::select! {
            () = sleep(delay) => delay = RESTART_DELAY_MAX.min(2 * delay),
            _ = &mut stopped => return,
        }
    }
}

/// Starts the worker in a job object, which kills it if the supervisor dies.
fn spawn(args: &[OsString], log: &Arc<Log>) -> io::Result<(Child, Job)> {
    let (output, writer) = io::pipe()?;
    let mut command = Command::new(std::env::current_exe()?);
    command.args(args).env_remove("MANYHANDS_INVITE").creation_flags(CREATE_NO_WINDOW);
    command.stdin(Stdio::null()).stdout(writer.try_clone()?).stderr(writer).kill_on_drop(true);
    let (job, worker, log) = (Job::new()?, command.spawn()?, Arc::clone(log));
    job.add(&worker)?;
    std::thread::Builder::new().name("log".to_owned()).spawn(move || log.copy(output))?;
    Ok((worker, job))
}
