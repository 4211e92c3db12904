//! Named pipes to child processes and between logon sessions.

use std::fs::File;
use std::io;
use std::os::windows::fs::OpenOptionsExt as _;
use std::os::windows::io::AsRawHandle as _;

use tokio::net::windows::named_pipe::{NamedPipeServer, ServerOptions};
use windows_sys::Win32::Storage::FileSystem::{FILE_WRITE_DATA, SECURITY_ANONYMOUS, SYNCHRONIZE};
use windows_sys::Win32::System::Pipes::GetNamedPipeClientSessionId;

use super::acl::Descriptor;
use super::check;

/// Full access for the owner. Logged-in users may write, but not create instances.
const WRITABLE_BY_USERS: &str = "D:P(A;;GA;;;OW)(A;;GA;;;SY)(A;;GA;;;BA)(A;;0x100082;;;IU)";

/// The direction of a pipe to a child process.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Direction {
    /// This process writes.
    ToChild,
    /// This process reads.
    FromChild,
}

/// Creates a pipe whose parent end is asynchronous, which anonymous pipes do not support. Await
/// `connect` on the parent end before using it.
///
/// # Errors
/// If the name is in use, or the pipe cannot be created.
pub fn pair(name: &str, direction: Direction) -> io::Result<(NamedPipeServer, File)> {
    let is_outbound = direction == Direction::ToChild;
    let parent_end = ServerOptions::new()
        .access_inbound(!is_outbound)
        .access_outbound(is_outbound)
        .first_pipe_instance(true)
        .max_instances(1)
        .create(name)?;
    Ok((parent_end, File::options().read(is_outbound).write(!is_outbound).open(name)?))
}

/// Creates an instance of a pipe that every logged-in user may write to.
///
/// # Errors
/// If `is_first` is set and another process already uses the name.
pub fn listen_to_users(name: &str, is_first: bool) -> io::Result<NamedPipeServer> {
    let descriptor = Descriptor::parse(WRITABLE_BY_USERS)?;
    let mut attributes = descriptor.attributes();
    let mut options = ServerOptions::new();
    options.access_outbound(false).first_pipe_instance(is_first);
    unsafe { options.create_with_security_attributes_raw(name, (&raw mut attributes).cast()) }
}

/// Connects to a pipe created by [`listen_to_users`]. The server cannot impersonate the caller.
///
/// # Errors
/// If no server is listening.
pub fn connect_as_user(name: &str) -> io::Result<File> {
    let mut options = File::options();
    options.write(true).access_mode(FILE_WRITE_DATA | SYNCHRONIZE);
    options.security_qos_flags(SECURITY_ANONYMOUS).open(name)
}

/// Returns the session id of a pipe's client, as reported by the kernel.
///
/// # Errors
/// If no client is connected.
pub fn client_session(pipe: &NamedPipeServer) -> io::Result<u32> {
    let mut session = 0;
    check(unsafe { GetNamedPipeClientSessionId(pipe.as_raw_handle(), &raw mut session) })?;
    Ok(session)
}
