//! The pipes between the worker and a slot. Requests use the slot's stdin, and replies its stdout.

use std::fs::File;

#[cfg(windows)]
pub(in crate::slots) use manyhands_os::windows::process::Process as Child;
#[cfg(unix)]
pub(in crate::slots) use tokio::net::unix::{
    OwnedReadHalf as ErrorPipe, OwnedWriteHalf as ControlPipe,
};
#[cfg(windows)]
pub(in crate::slots) use tokio::net::windows::named_pipe::{
    NamedPipeServer as ControlPipe, NamedPipeServer as ErrorPipe, NamedPipeServer as ReplyPipe,
    NamedPipeServer as RequestPipe,
};
#[cfg(unix)]
pub(in crate::slots) use tokio::process::{
    Child, ChildStdin as RequestPipe, ChildStdout as ReplyPipe,
};

/// A new slot process, and the worker's ends of its pipes.
#[derive(Debug)]
pub(in crate::slots) struct Spawned {
    pub child: Child,
    pub request_pipe: RequestPipe,
    pub reply_pipe: ReplyPipe,
    /// Carries commands to a running guest.
    pub control_pipe: ControlPipe,
    pub stderr: ErrorPipe,
}

/// The slot's ends of the pipes.
#[derive(Debug)]
pub(in crate::slots) struct ChildPipes {
    pub request_pipe: File,
    pub reply_pipe: File,
    pub control_pipe: File,
}
