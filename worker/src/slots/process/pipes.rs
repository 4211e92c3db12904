//! The pipes between the worker and a slot. Requests (orders) use the slot's stdin, and replies
//! (notes) use its stdout.

use std::fs::File;

#[cfg(windows)]
pub(in crate::slots) use manyhands_os::windows::process::Process as Child;
#[cfg(unix)]
pub(in crate::slots) use tokio::net::unix::{
    OwnedReadHalf as ErrorPipe, OwnedWriteHalf as ControlPipe,
};
#[cfg(windows)]
pub(in crate::slots) use tokio::net::windows::named_pipe::{
    NamedPipeServer as ControlPipe, NamedPipeServer as ErrorPipe, NamedPipeServer as Notes,
    NamedPipeServer as Orders,
};
#[cfg(unix)]
pub(in crate::slots) use tokio::process::{Child, ChildStdin as Orders, ChildStdout as Notes};

/// A new slot process, and the worker's ends of its pipes.
#[derive(Debug)]
pub(in crate::slots) struct Spawned {
    pub child: Child,
    pub orders: Orders,
    pub notes: Notes,
    /// Carries commands to a running guest.
    pub control_pipe: ControlPipe,
    pub stderr: ErrorPipe,
}

/// The slot's ends of the pipes.
#[derive(Debug)]
pub(in crate::slots) struct ChildPipes {
    pub orders: File,
    pub notes: File,
    pub control_pipe: File,
}
