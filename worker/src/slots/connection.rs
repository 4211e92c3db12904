//! The worker's connection to one slot process: start-up, handshake, sending and shutdown.

use std::io;
use std::path::{Path, PathBuf};
use std::process::ExitStatus;
use std::time::Duration;

use bytes::Bytes;
use futures_util::SinkExt;
use manyhands_os::advice;
use manyhands_proto::internal::{
    SlotControl, SlotControlFrame, SlotReply, SlotRequest, SlotRequestFrame, decode_slot_reply,
};
use manyhands_proto::slot::v1;
use manyhands_sandbox::RunReport;
use prost::Message;
use tokio::io::AsyncReadExt;
use tokio::time::timeout;
use tokio_stream::StreamExt;
use tokio_util::codec::{FramedRead, FramedWrite, LengthDelimitedCodec};

use crate::isolation::StartAttempt;
use crate::slots::command::{RunSpec, SlotCommand};
use crate::slots::frame::{self, FRAME_BYTES_MAX};
use crate::slots::handshake::{self, Ready};
use crate::slots::tier::Broker;
use crate::slots::{cgroup, process, wire};

/// The longest wait for the handshake. The engine normally starts within milliseconds.
const START_TIMEOUT: Duration = Duration::from_secs(60);

/// The amount of a dead slot's error output that is reported.
const STDERR_BYTES_MAX: u64 = 2 << 10;

/// A failure to start a slot or a run.
#[derive(Debug, thiserror::Error)]
pub enum SlotError {
    /// The process could not be spawned.
    #[error(
        "cannot start {} to run programs: {}",
        resolved(program).display(),
        advice::file(error)
    )]
    Start {
        /// The slot executable.
        program: PathBuf,
        /// The error from the operating system.
        error: io::Error,
    },
    /// The arguments and standard input do not fit into one frame.
    #[error(
        "arguments and standard input total {bytes} bytes, but the limit is {FRAME_BYTES_MAX}; \
         use an input file"
    )]
    TooLong {
        /// The size of the message.
        bytes: usize,
    },
    /// The process did not complete the handshake.
    #[error(
        "the process that runs programs ({}) failed to start: {cause}",
        resolved(program).display()
    )]
    NotReady {
        /// The slot executable.
        program: PathBuf,
        /// A description of the failure.
        cause: String,
    },
    /// Writing to the process failed.
    #[error("cannot send a message to the program's process: {}", advice::describe(.0))]
    Pipe(io::Error),
}

impl SlotError {
    /// The message without the program's path.
    fn cause(&self) -> String {
        match self {
            Self::Start { error, .. } => advice::describe(error),
            Self::NotReady { cause, .. } => cause.clone(),
            Self::TooLong { .. } | Self::Pipe(_) => self.to_string(),
        }
    }
}

/// A worker starts its slots as `/proc/self/exe`, which means nothing to its owner.
fn resolved(program: &Path) -> PathBuf {
    program.read_link().unwrap_or_else(|_| program.to_owned())
}

/// A running slot process and its pipes. Dropping it kills the process.
#[derive(Debug)]
pub(super) struct Connection {
    pub(super) child: process::Child,
    request_pipe: FramedWrite<process::RequestPipe, LengthDelimitedCodec>,
    control_pipe: FramedWrite<process::ControlPipe, LengthDelimitedCodec>,
    pub(super) reply_pipe: FramedRead<process::ReplyPipe, LengthDelimitedCodec>,
    stderr: process::ErrorPipe,
    pub(super) ready: Ready,
    /// The number of runs sent to this process.
    pub(super) runs: u64,
    /// Present if the process is sealed.
    broker: Option<Broker>,
}

impl Connection {
    /// Starts a process and waits for its handshake. With the digest of an `optimised` module, the
    /// process is sealed.
    pub(super) async fn start(
        command: &SlotCommand,
        optimised: Option<&[u8; 32]>,
    ) -> Result<Self, SlotError> {
        let mut attempt = StartAttempt::first();
        loop {
            match Self::start_once(command, optimised, &attempt).await {
                Ok(connection) => {
                    attempt.record_success();
                    return Ok(connection);
                }
                Err(error) => attempt = attempt.retry(&error.cause()).ok_or(error)?,
            }
        }
    }

    async fn start_once(
        command: &SlotCommand,
        optimised: Option<&[u8; 32]>,
        attempt: &StartAttempt,
    ) -> Result<Self, SlotError> {
        let mut connection = Self::spawn(command, attempt).await?;
        let broker = optimised.map(|_| Broker::start(connection.control_pipe.get_ref()));
        connection.broker = broker.transpose().map_err(SlotError::Pipe)?;
        let send_result = connection.send(handshake::setup_request(command, optimised)).await;
        let cause = match timeout(START_TIMEOUT, connection.reply_pipe.next()).await {
            Ok(Some(Ok(bytes))) => match handshake::parse_ready(&bytes) {
                Ok(ready) => return send_result.map(|()| Self { ready, ..connection }),
                Err(error) => error.to_string(),
            },
            Ok(Some(Err(error))) => error.to_string(),
            Ok(None) => connection.kill().await.1,
            Err(_elapsed) => format!("no response within {} s", START_TIMEOUT.as_secs()),
        };
        Err(SlotError::NotReady { program: command.program.clone(), cause })
    }

    pub(super) async fn spawn(
        command: &SlotCommand,
        attempt: &StartAttempt,
    ) -> Result<Self, SlotError> {
        let start_error = |error| SlotError::Start { program: command.program.clone(), error };
        let spawned = process::start(command, attempt).await.map_err(start_error)?;
        if let Some(folder) = &command.group {
            cgroup::add_slot(folder, spawned.child.id());
        }
        Ok(Self {
            child: spawned.child,
            request_pipe: FramedWrite::new(spawned.request_pipe, frame::codec()),
            control_pipe: FramedWrite::new(spawned.control_pipe, frame::codec()),
            reply_pipe: FramedRead::new(spawned.reply_pipe, frame::codec()),
            stderr: spawned.stderr,
            ready: Ready::default(),
            runs: 0,
            broker: None,
        })
    }

    pub(super) fn cpu_time(&self) -> Option<Duration> {
        process::cpu_time(&self.child)
    }

    pub(super) async fn send_run(
        &mut self,
        spec: &RunSpec,
        has_disk_quota: bool,
    ) -> Result<(), SlotError> {
        // A stopped process would not read the request.
        process::resume(&self.child);
        process::limit_run(&self.child, spec);
        self.broker.iter().for_each(|broker| broker.allow(spec));
        self.runs += 1;
        let run = v1::Run { has_disk_quota, ..wire::from_spec(spec, self.runs) };
        self.send(SlotRequest::Run(Box::new(run))).await
    }

    pub(super) async fn send(&mut self, request: SlotRequest) -> Result<(), SlotError> {
        let bytes: Bytes = SlotRequestFrame { order: Some(request) }.encode_to_vec().into();
        if bytes.len() > FRAME_BYTES_MAX {
            return Err(SlotError::TooLong { bytes: bytes.len() });
        }
        self.request_pipe.send(bytes).await.map_err(SlotError::Pipe)
    }

    /// Sends a control command to the latest run.
    pub(super) async fn send_control(&mut self, command: SlotControl) -> io::Result<()> {
        let message = SlotControlFrame { run: self.runs, wish: Some(command) };
        self.control_pipe.send(Bytes::from(message.encode_to_vec())).await
    }

    /// Tells the latest run that it has timed out, and waits for its report.
    pub(super) async fn time_out(&mut self) -> Option<RunReport> {
        process::resume(&self.child);
        self.send_control(SlotControl::TimeOut(v1::TimeOut {})).await.ok()?;
        loop {
            let bytes = self.reply_pipe.next().await?.ok()?;
            if let SlotReply::Ended(message) = decode_slot_reply(&bytes).ok()? {
                return wire::to_report(message).ok();
            }
        }
    }

    /// Kills and reaps the process. Returns its exit status, and a description of the exit that
    /// includes its error output.
    pub(super) async fn kill(mut self) -> (Option<ExitStatus>, String) {
        // Kill even a process that has closed its pipes, because it might never exit.
        drop(self.child.start_kill());
        let status = self.child.wait().await.ok();
        let mut stderr = Vec::new();
        drop(self.stderr.take(STDERR_BYTES_MAX).read_to_end(&mut stderr).await);
        let exit = status.and_then(process::describe_exit);
        let exit = exit.unwrap_or_else(|| "the program's process exited unexpectedly".to_owned());
        match String::from_utf8_lossy(&stderr).trim() {
            "" => (status, exit),
            stderr => (status, format!("{exit}: {stderr}")),
        }
    }
}
