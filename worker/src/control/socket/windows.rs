//! The control socket on Windows: a named pipe whose name is derived from the data folder's path.
//!
//! With the default security descriptor, only the pipe's creator and administrators can write to it
//! and thus send requests. Remote clients are rejected.

use std::path::Path;
use std::time::Duration;
use std::{io, mem};

use tokio::net::windows::named_pipe::{
    ClientOptions, NamedPipeClient, NamedPipeServer, ServerOptions,
};
use tokio::time::sleep;

/// All instances of the pipe are in use.
const ERROR_PIPE_BUSY: i32 = 231;
const CONNECT_ATTEMPTS: u32 = 50;
const RETRY_DELAY: Duration = Duration::from_millis(20);

pub(super) type ServerStream = NamedPipeServer;
pub(super) type ClientStream = NamedPipeClient;

#[derive(Debug)]
pub(super) struct Listener {
    name: String,
    /// The pipe instance that waits for the next client.
    next: NamedPipeServer,
}

impl Listener {
    /// Fails if another process has a pipe of this name.
    pub(super) fn open(folder: &Path) -> io::Result<Self> {
        let name = name(folder)?;
        let next = options().first_pipe_instance(true).create(&name)?;
        Ok(Self { name, next })
    }

    pub(super) async fn accept(&mut self) -> io::Result<ServerStream> {
        self.next.connect().await?;
        let next = options().create(&self.name)?;
        Ok(mem::replace(&mut self.next, next))
    }
}

fn options() -> ServerOptions {
    let mut options = ServerOptions::new();
    options.reject_remote_clients(true);
    options
}

pub(super) async fn connect(folder: &Path) -> io::Result<ClientStream> {
    let name = name(folder)?;
    for _ in 1..CONNECT_ATTEMPTS {
        match ClientOptions::new().open(&name) {
            Err(error) if error.raw_os_error() == Some(ERROR_PIPE_BUSY) => sleep(RETRY_DELAY).await,
            result => return result,
        }
    }
    ClientOptions::new().open(&name)
}

/// The pipe's name. Fails if the folder does not exist, in which case no worker uses it.
fn name(folder: &Path) -> io::Result<String> {
    folder.metadata()?;
    // Some file systems, such as RAM disks, do not support canonical paths.
    let folder = folder.canonicalize().or_else(|_| std::path::absolute(folder))?;
    let digest = blake3::hash(folder.as_os_str().as_encoded_bytes());
    Ok(format!(r"\\.\pipe\manyhands-{}", digest.to_hex()))
}
