//! Carries user activity from Windows logon sessions to a worker that runs as a service.
//!
//! A reporter in each session writes fixed-size records to a named pipe: the idle time in
//! milliseconds, and a full-screen flag. The kernel identifies the session that a record comes
//! from, so users can report only for their own session.

use std::io::{self, Write as _};
use std::sync::{LazyLock, Mutex, MutexGuard, PoisonError};
use std::thread;
use std::time::Duration;

use manyhands_core::base::time::{Span, Timestamp};
use manyhands_core::worker::sessions::{Activity, SessionReports};
use manyhands_os::windows::{pipe, sensors};
use tokio::io::AsyncReadExt as _;
use tokio::net::windows::named_pipe::NamedPipeServer;
use tokio::task::JoinSet;
use tokio::time::{sleep, timeout};

use crate::clock;

const PIPE: &str = r"\\.\pipe\manyhands-activity";

const REPORT_INTERVAL: Duration = Duration::from_millis(250);

/// A reporter that sends nothing for this long is disconnected.
const REPORT_TIMEOUT: Duration = Duration::from_secs(10);

/// The interval between attempts to create or open the pipe.
const RETRY_INTERVAL: Duration = Duration::from_secs(2);

/// Windows allows 254 instances of a pipe.
const REPORTERS_MAX: usize = 128;

fn reports() -> MutexGuard<'static, SessionReports> {
    static REPORTS: LazyLock<Mutex<SessionReports>> = LazyLock::new(Mutex::default);
    REPORTS.lock().unwrap_or_else(PoisonError::into_inner)
}

fn now() -> Timestamp {
    Timestamp(clock::uptime().0)
}

pub(super) fn record(session: u32, activity: Activity) {
    reports().record(session, activity, now());
}

/// Returns the combined activity of all sessions.
pub(super) fn combined() -> Option<Activity> {
    let active = sensors::active_sessions();
    reports().combined(active.as_deref(), now())
}

/// The activity in this process's session.
pub(super) fn own_activity() -> Option<Activity> {
    let idle = Span(u64::try_from(sensors::idle_time()?.as_millis()).ok()?);
    Some(Activity { idle, is_full_screen: sensors::is_full_screen().unwrap_or(false) })
}

/// Accepts reports on a background thread until this process exits.
pub(super) fn listen() {
    let serve = || {
        let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build()?;
        thread::Builder::new()
            .name("probe-sessions".to_owned())
            .spawn(move || runtime.block_on(accept()))
    };
    if let Err(error) = serve() {
        tracing::warn!(
            %error,
            "cannot detect keyboard and mouse use; the machine counts as in use while anyone is \
             logged in"
        );
    }
}

async fn accept() {
    let mut reporters = JoinSet::new();
    loop {
        while reporters.try_join_next().is_some() {}
        if reporters.len() >= REPORTERS_MAX {
            reporters.join_next().await;
        }
        let connection = async {
            let pipe = pipe::listen_to_users(PIPE, reporters.is_empty())?;
            pipe.connect().await.map(|()| pipe)
        };
        match connection.await {
            Ok(pipe) => drop(reporters.spawn(receive(pipe))),
            Err(error) => {
                tracing::debug!(%error, "cannot receive reports of keyboard and mouse use");
                sleep(RETRY_INTERVAL).await;
            }
        }
    }
}

async fn receive(mut pipe: NamedPipeServer) -> io::Result<()> {
    let session = pipe::client_session(&pipe)?;
    loop {
        let mut bytes = [0; 9];
        timeout(REPORT_TIMEOUT, pipe.read_exact(&mut bytes)).await??;
        let [idle @ .., flag] = bytes;
        record(
            session,
            Activity { idle: Span(u64::from_le_bytes(idle)), is_full_screen: flag != 0 },
        );
    }
}

/// Reports this session's activity to the service, reconnecting whenever the service restarts.
/// Returns when there is no connection and `should_continue` returns false.
pub fn report_activity(should_continue: impl Fn() -> bool) {
    let report = || -> io::Result<()> {
        let mut pipe = pipe::connect_as_user(PIPE)?;
        // Without a reading the service gets no report, and assumes that the user is present.
        while let Some(Activity { idle, is_full_screen }) = own_activity() {
            pipe.write_all(&[&idle.0.to_le_bytes()[..], &[is_full_screen.into()]].concat())?;
            thread::sleep(REPORT_INTERVAL);
        }
        Ok(())
    };
    while should_continue() {
        drop(report());
        thread::sleep(RETRY_INTERVAL);
    }
}
