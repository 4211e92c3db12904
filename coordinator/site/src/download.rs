//! File downloads, including large files that are generated while they are sent.

use std::io::{self, BufWriter, Write};
use std::sync::Arc;
use std::time::Duration;

use axum::body::Body;
use axum::response::{IntoResponse as _, Response};
use bytes::Bytes;
use futures_util::{StreamExt as _, stream};
use http::header::{CACHE_CONTROL, CONTENT_DISPOSITION, CONTENT_SECURITY_POLICY, CONTENT_TYPE};
use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, utf8_percent_encode};
use tokio::runtime::Handle;
use tokio::sync::mpsc;
use tokio_stream::wrappers::ReceiverStream;
use tonic::Status;

use crate::content::image_type;
use crate::context::{Context, PageResult};
use crate::grid::WriteResult;
use crate::state::SiteState;

const CHUNK_BYTES: usize = 256 << 10;

/// A client that reads nothing for this long is dropped, which frees its permit.
const SEND_TIMEOUT: Duration = Duration::from_secs(60);

const ESCAPED: &AsciiSet = &NON_ALPHANUMERIC.remove(b'.').remove(b'-').remove(b'_');

/// Sends an untrusted file as an attachment. The headers stop the browser from running its content.
pub(crate) fn file(name: &str, body: Body) -> Response {
    let disposition =
        format!("attachment; filename*=UTF-8''{}", utf8_percent_encode(name, ESCAPED));
    let policy = "default-src 'none'; style-src 'unsafe-inline'; img-src data:; sandbox";
    let headers = [
        (CONTENT_TYPE, image_type(name).unwrap_or("application/octet-stream")),
        (CONTENT_DISPOSITION, &disposition),
        (CONTENT_SECURITY_POLICY, policy),
        (CACHE_CONTROL, "private, no-cache"),
    ];
    (headers, body).into_response()
}

/// Streams a file that `write` generates on a blocking thread. If `write` fails, the response is
/// aborted, so the browser knows that the file is incomplete.
pub(crate) fn generate(
    cx: &Context,
    name: &str,
    write: impl FnOnce(&SiteState, &mut dyn Write) -> WriteResult + Send + 'static,
) -> PageResult {
    let site = Arc::clone(&cx.site);
    let permits = cx.account().map_or(&site.public_downloads, |_| &site.scientist_downloads);
    let permit = Arc::clone(permits).try_acquire_owned().map_err(|_full| busy(cx))?;
    let (sender, receiver) = mpsc::channel(2);
    let file_name = name.to_owned();
    let task = tokio::task::spawn_blocking(move || -> WriteResult {
        let mut out = BufWriter::with_capacity(CHUNK_BYTES, ChunkWriter(sender));
        let result = write(&site, &mut out).and_then(|()| Ok(out.flush()?));
        drop(permit);
        result.inspect_err(|error| match out.get_ref().0.is_closed() {
            true => tracing::debug!(file = file_name, "a download was cancelled"),
            false => tracing::warn!(file = file_name, %error, "a download failed"),
        })
    });
    let end = stream::once(async { task.await?.map(|()| Bytes::new()) });
    Ok(file(name, Body::from_stream(ReceiverStream::new(receiver).map(Ok).chain(end))))
}

pub(crate) fn busy(cx: &Context) -> Status {
    Status::unavailable(cx.t("Too many transfers are in progress. Please try again in a minute."))
}

struct ChunkWriter(mpsc::Sender<Bytes>);

impl Write for ChunkWriter {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        let send = self.0.send_timeout(Bytes::copy_from_slice(bytes), SEND_TIMEOUT);
        Handle::current()
            .block_on(send)
            .map(|()| bytes.len())
            .map_err(|_closed| io::ErrorKind::BrokenPipe.into())
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}
