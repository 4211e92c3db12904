//! Reads a release from the joined coordinator.

use std::fmt;
use std::io::{self, ErrorKind, Read};
use std::time::Duration;

use bytes::{Buf as _, Bytes};
use manyhands_proto::v1;
use manyhands_release::{Body, Source};
use tokio::runtime::Handle;
use tokio::time::timeout;
use tonic::{Code, Status, Streaming};

use crate::context::Context;

/// A compiler or a script waits this long for a grid that is down.
const CONNECT_TIMEOUT: Duration = Duration::from_secs(5);

/// Each chunk may wait for the rate limit, and the first for the file's verification.
const CHUNK_TIMEOUT: Duration = Duration::from_secs(120);

pub(super) struct JoinedGrid {
    context: Context,
    runtime: Handle,
}

impl JoinedGrid {
    pub(super) fn new(context: &Context) -> Self {
        Self { context: context.clone(), runtime: Handle::current() }
    }

    fn wait<T>(&self, limit: Duration, work: impl Future<Output = T>) -> io::Result<T> {
        let silent = |_| io::Error::new(ErrorKind::TimedOut, "the coordinator does not answer");
        self.runtime.block_on(async { timeout(limit, work).await }).map_err(silent)
    }

    fn next(&self, chunks: &mut Streaming<v1::ReleaseChunk>) -> io::Result<v1::ReleaseChunk> {
        let chunk = self.wait(CHUNK_TIMEOUT, chunks.message())?.map_err(|it| to_io(&it))?;
        chunk.ok_or_else(|| ErrorKind::UnexpectedEof.into())
    }
}

impl Source for JoinedGrid {
    /// Connects each time, since the coordinator may have restarted or moved.
    fn open(&self, path: &str, offset: u64) -> io::Result<Body<'_>> {
        let connected = self.wait(CONNECT_TIMEOUT, Box::pin(self.context.session()))?;
        let (session, _) = connected.map_err(|it| io::Error::other(it.message().to_owned()))?;
        let request = v1::ReleaseFileRequest { path: path.to_owned(), offset };
        let mut chunks = match self.wait(CHUNK_TIMEOUT, session.releases().get(request))? {
            Err(status) if status.code() == Code::OutOfRange && offset > 0 => {
                return self.open(path, 0);
            }
            response => response.map_err(|it| to_io(&it))?.into_inner(),
        };
        let v1::ReleaseChunk { data, size_bytes } = self.next(&mut chunks)?;
        let left_bytes = size_bytes.saturating_sub(offset);
        let reader = Box::new(Reader { grid: self, chunks, data, left_bytes });
        Ok(Body { offset, size_bytes: Some(size_bytes), reader })
    }

    fn address(&self, path: &str) -> String {
        format!("{path} of {self}")
    }
}

impl fmt::Display for JoinedGrid {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("the joined grid")
    }
}

struct Reader<'a> {
    grid: &'a JoinedGrid,
    chunks: Streaming<v1::ReleaseChunk>,
    /// The unread part of the last chunk.
    data: Bytes,
    left_bytes: u64,
}

impl Read for Reader<'_> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        if self.data.is_empty() && self.left_bytes > 0 {
            // An empty chunk ends the file, which then fails its verification.
            self.data = self.grid.next(&mut self.chunks)?.data;
        }
        let count = buffer.len().min(self.data.len());
        self.data.copy_to_slice(&mut buffer[..count]);
        self.left_bytes = self.left_bytes.saturating_sub(count as u64);
        Ok(count)
    }
}

/// The error's kind decides whether the request is repeated.
fn to_io(status: &Status) -> io::Error {
    let kind = match status.code() {
        // Earlier releases do not have the service.
        Code::NotFound | Code::Unimplemented => ErrorKind::NotFound,
        Code::PermissionDenied | Code::Unauthenticated | Code::DataLoss => ErrorKind::InvalidInput,
        _ => ErrorKind::Other,
    };
    io::Error::new(kind, status.message().to_owned())
}
