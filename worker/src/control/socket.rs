//! The control socket's server and client. The transport is a Unix socket or a Windows named pipe.

#[cfg(unix)]
mod unix;
#[cfg(windows)]
mod windows;

use std::io;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use futures_util::StreamExt as _;
use futures_util::future::BoxFuture;
use manyhands_os::advice;
use tokio::io::{
    AsyncBufReadExt as _, AsyncRead, AsyncReadExt as _, AsyncWrite, AsyncWriteExt as _, BufReader,
};
use tokio::task::JoinSet;
use tokio::time::timeout;
use tokio_util::codec::{FramedRead, LinesCodec, LinesCodecError};

#[cfg(unix)]
use self::unix as system;
#[cfg(windows)]
use self::windows as system;
use super::handle::AgentHandle;
use super::request::{Request, RequestError};
use super::snapshot::Snapshot;

const REQUEST_BYTES_MAX: u64 = 256;

/// Also limits one snapshot in a `watch` stream.
const RESPONSE_BYTES_MAX: usize = 1 << 20;

const IO_TIMEOUT: Duration = Duration::from_secs(5);

/// The delay after a failed `accept`.
const ACCEPT_BACKOFF: Duration = Duration::from_secs(1);

/// The limit on concurrent connections, including watchers. Further clients wait.
const CONNECTIONS_MAX: usize = 16;

const SHUTTING_DOWN: &str = "the worker is shutting down";

/// Opens the worker's web page, and returns its URL or an error message.
type OpenPage = dyn Fn() -> BoxFuture<'static, String> + Send + Sync;

/// The listening control socket.
#[derive(Debug)]
pub(crate) struct Socket(system::Listener);

/// Why a request to a worker failed.
#[derive(Debug, thiserror::Error)]
pub enum ControlError {
    /// No worker is listening in this data folder.
    #[error(
        "no worker is running in the data folder {}: start one, or choose a folder with --data",
        .0.display()
    )]
    NoWorker(PathBuf),
    /// This user may not access the data folder.
    #[error(
        "the data folder {} belongs to another user: run this command as that user or as root, \
         and pass the folder with --data",
        .0.display()
    )]
    NotYours(PathBuf),
    /// The connection failed or timed out.
    #[error("the worker did not respond: {}", advice::describe(.0))]
    Silent(io::Error),
    /// The response is malformed.
    #[error("invalid response from the worker: {0}; it may be another version, so restart it")]
    Foreign(String),
}

impl Socket {
    /// Starts listening. The data folder is locked, so an existing socket is stale and is replaced.
    pub(crate) fn open(folder: &Path) -> io::Result<Self> {
        system::Listener::open(folder).map(Self)
    }

    /// Forwards requests to the agent until it stops. `open_page` produces the response to
    /// [`Request::Page`].
    pub(crate) async fn serve(mut self, handle: AgentHandle, open_page: Arc<OpenPage>) {
        let mut connections = JoinSet::new();
        while !handle.is_closed() {
            match self.0.accept().await {
                Ok(stream) => {
                    let handle = handle.clone();
                    let open_page = Arc::clone(&open_page);
                    // An error only means that the client went away.
                    connections
                        .spawn(async move { drop(respond(stream, &handle, &*open_page).await) });
                }
                Err(error) => {
                    tracing::debug!(%error, "cannot accept a `manyhands worker` command");
                    tokio::time::sleep(ACCEPT_BACKOFF).await;
                }
            }
            while connections.try_join_next().is_some() {}
            if connections.len() >= CONNECTIONS_MAX {
                connections.join_next().await;
            }
        }
    }
}

async fn respond(
    stream: system::ServerStream,
    handle: &AgentHandle,
    open_page: &OpenPage,
) -> io::Result<()> {
    let (mut read, mut write) = tokio::io::split(stream);
    let mut line = String::new();
    let mut reader = BufReader::new((&mut read).take(REQUEST_BYTES_MAX));
    timeout(IO_TIMEOUT, reader.read_line(&mut line)).await??;
    let response = match line.parse() {
        Ok(Request::Watch) => return stream_snapshots(read, write, handle).await,
        Ok(Request::Page) => open_page().await,
        Ok(request) => handle.control(request).await.unwrap_or_else(|| SHUTTING_DOWN.to_owned()),
        Err(error) => RequestError::to_string(&error),
    };
    timeout(IO_TIMEOUT, write.write_all(response.as_bytes())).await??;
    write.shutdown().await
}

/// Streams snapshots until the client disconnects or the agent stops.
async fn stream_snapshots(
    mut read: impl AsyncRead + Unpin,
    mut write: impl AsyncWrite + Unpin,
    handle: &AgentHandle,
) -> io::Result<()> {
    let Some(mut snapshots) = handle.watch().await else { return Ok(()) };
    let mut byte = [0];
    loop {
        tokio::select! {
            changed = snapshots.changed() => if changed.is_err() { return Ok(()) },
            // The client sends nothing further, so any input or EOF ends the stream.
            _ = read.read(&mut byte) => return Ok(()),
        }
        let snapshot = Arc::clone(&snapshots.borrow_and_update());
        let line = async {
            write.write_all(snapshot.as_bytes()).await?;
            write.write_all(b"\n").await
        };
        timeout(IO_TIMEOUT, line).await??;
    }
}

/// Sends a request to the worker that uses `folder`, and returns its response.
///
/// # Errors
/// [`ControlError`] if no worker is running or it does not respond.
pub async fn call(folder: &Path, request: Request) -> Result<String, ControlError> {
    let mut stream = connect_and_send(folder, request).await?;
    let read = async {
        let mut response = String::new();
        (&mut stream).take(RESPONSE_BYTES_MAX as u64).read_to_string(&mut response).await?;
        Ok(response)
    };
    let timed_out = |_elapsed| Err(io::ErrorKind::TimedOut.into());
    timeout(2 * IO_TIMEOUT, read).await.unwrap_or_else(timed_out).map_err(ControlError::Silent)
}

/// Subscribes to the snapshots of the worker that uses `folder`.
///
/// # Errors
/// [`ControlError`] if no worker is running or the socket is inaccessible.
pub async fn watch(folder: &Path) -> Result<SnapshotStream, ControlError> {
    let stream = connect_and_send(folder, Request::Watch).await?;
    Ok(SnapshotStream(FramedRead::new(stream, LinesCodec::new_with_max_length(RESPONSE_BYTES_MAX))))
}

async fn connect_and_send(
    folder: &Path,
    request: Request,
) -> Result<system::ClientStream, ControlError> {
    let connect_error = |error: io::Error| match error.kind() {
        io::ErrorKind::NotFound
        | io::ErrorKind::NotADirectory
        | io::ErrorKind::ConnectionRefused => ControlError::NoWorker(folder.to_owned()),
        // The worker belongs to another user.
        io::ErrorKind::PermissionDenied => ControlError::NotYours(folder.to_owned()),
        _ => ControlError::Silent(error),
    };
    let mut stream = system::connect(folder).await.map_err(connect_error)?;
    stream.write_all(format!("{request}\n").as_bytes()).await.map_err(ControlError::Silent)?;
    Ok(stream)
}

/// A stream of a worker's snapshots.
#[derive(Debug)]
pub struct SnapshotStream(FramedRead<system::ClientStream, LinesCodec>);

impl SnapshotStream {
    /// The next snapshot; `None` once the worker has ended.
    ///
    /// # Errors
    /// [`ControlError::Foreign`] and [`ControlError::Silent`].
    pub async fn next(&mut self) -> Result<Option<Snapshot>, ControlError> {
        let line = match self.0.next().await {
            None => return Ok(None),
            Some(Ok(line)) => line,
            Some(Err(LinesCodecError::Io(error))) => return Err(ControlError::Silent(error)),
            Some(Err(error)) => return Err(ControlError::Foreign(error.to_string())), // malformed
        };
        serde_json::from_str(&line).map(Some).map_err(|it| ControlError::Foreign(it.to_string()))
    }
}

#[cfg(test)]
mod tests {
    use tokio::sync::mpsc;

    use super::*;
    use crate::control::handle::{AgentCall, AgentRequest};

    /// Serves the socket with a fake agent that echoes each request and publishes a snapshot.
    async fn serve_fake_agent(folder: &Path) {
        let (sender, mut calls) = mpsc::channel(1);
        let snapshots = Arc::new(tokio::sync::watch::Sender::new(Arc::from("")));
        let handle = AgentHandle::new(sender, Arc::clone(&snapshots));
        let open_page: Arc<OpenPage> = Arc::new(|| Box::pin(async { String::new() }));
        let socket = Socket::open(folder).unwrap();
        let agent = async {
            while let Some(AgentCall { request, reply }) = calls.recv().await {
                let AgentRequest::Control(request) = request else { continue };
                snapshots.send_replace(serde_json::to_string(&Snapshot::default()).unwrap().into());
                reply.send(format!("echo: {request}")).unwrap();
            }
        };
        tokio::join!(socket.serve(handle, open_page), agent);
    }

    /// Runs `client` against the fake agent. The socket is open before `client` is first polled.
    async fn run_client(folder: &Path, client: impl Future<Output = ()>) {
        tokio::select! {
            biased;
            () = serve_fake_agent(folder) => panic!("the server stopped before the agent"),
            () = client => {}
        }
    }

    #[tokio::test]
    async fn requests_are_served_despite_a_stale_socket() {
        let folder = tempfile::tempdir().unwrap();
        let result = call(folder.path(), Request::Status).await;
        assert!(matches!(result, Err(ControlError::NoWorker(_))));
        drop(Socket::open(folder.path()).unwrap());
        let client = async {
            let response = call(folder.path(), Request::Log { days: 3 }).await;
            assert_eq!(response.unwrap(), "echo: log 3");
            let mut stream = system::connect(folder.path()).await.unwrap();
            stream.write_all(b"dance\n").await.unwrap();
            let mut response = String::new();
            stream.read_to_string(&mut response).await.unwrap();
            assert!(response.contains("unknown request `dance`"), "{response}");
        };
        run_client(folder.path(), client).await;
    }

    /// The path exceeds the limit for Unix socket addresses.
    #[tokio::test]
    async fn long_folder_path_works() {
        let dir = tempfile::tempdir().unwrap();
        let folder = dir.path().join("long".repeat(20)).join("er".repeat(40));
        std::fs::create_dir_all(&folder).unwrap();
        let result = call(&folder, Request::Status).await;
        assert!(matches!(result, Err(ControlError::NoWorker(_))), "{result:?}");
        let client = async {
            assert_eq!(call(&folder, Request::Status).await.unwrap(), "echo: status");
        };
        run_client(&folder, client).await;
    }

    #[tokio::test]
    async fn watcher_receives_snapshots_while_other_clients_are_served() {
        let folder = tempfile::tempdir().unwrap();
        let client = async {
            let mut snapshots = watch(folder.path()).await.unwrap();
            assert_eq!(snapshots.next().await.unwrap(), Some(Snapshot::default()));
            assert_eq!(call(folder.path(), Request::Status).await.unwrap(), "echo: status");
            assert_eq!(snapshots.next().await.unwrap(), Some(Snapshot::default()));
        };
        run_client(folder.path(), client).await;
    }
}
