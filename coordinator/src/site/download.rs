//! Files for a browser to keep.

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

use super::ground::Ground;
use super::texts::kind_of_picture;
use super::visit::{Shown, Visit};

pub(super) const PIECE_BYTES: usize = 256 << 10;

/// Whoever takes no piece for so long makes room for others.
const PIECE_WAIT: Duration = Duration::from_secs(60);

const ESCAPED: &AsciiSet = &NON_ALPHANUMERIC.remove(b'.').remove(b'-').remove(b'_');

/// Whether a file was written to its end.
pub(super) type Written = Result<(), Box<dyn std::error::Error + Send + Sync>>;

/// A file whose name and content may be anybody's: it is never a page, and nothing in it runs.
pub(super) fn file(name: &str, body: Body) -> Response {
    let disposition =
        format!("attachment; filename*=UTF-8''{}", utf8_percent_encode(name, ESCAPED));
    let headers = [
        (CONTENT_TYPE, kind_of_picture(name).unwrap_or("application/octet-stream")),
        (CONTENT_DISPOSITION, &disposition),
        (
            CONTENT_SECURITY_POLICY,
            "default-src 'none'; style-src 'unsafe-inline'; img-src data:; sandbox",
        ),
        (CACHE_CONTROL, "private, no-cache"),
    ];
    (headers, body).into_response()
}

/// A long one, written while it is sent, on a thread that may wait. If that fails, the browser is told that it is not whole.
pub(super) fn written(
    v: &Visit,
    name: &str,
    write: impl FnOnce(&Ground, &mut dyn Write) -> Written + Send + 'static,
) -> Shown {
    let ground = Arc::clone(&v.ground);
    let permits =
        if v.account().is_some() { &ground.own_downloads } else { &ground.public_downloads };
    let permit = Arc::clone(permits).try_acquire_owned().map_err(|_full| busy(v))?;
    let (pieces, sent) = mpsc::channel(2);
    let logged = name.to_owned();
    let writing = tokio::task::spawn_blocking(move || -> Written {
        let mut out = BufWriter::with_capacity(PIECE_BYTES, Pieces(pieces));
        let written = write(&ground, &mut out).and_then(|()| Ok(out.flush()?));
        drop(permit);
        written.inspect_err(|error| match out.get_ref().0.is_closed() {
            true => tracing::debug!(file = logged, "a download was cancelled"),
            false => tracing::warn!(file = logged, %error, "a download broke off"),
        })
    });
    let end = stream::once(async { writing.await?.map(|()| Bytes::new()) });
    Ok(file(name, Body::from_stream(ReceiverStream::new(sent).map(Ok).chain(end))))
}

pub(super) fn busy(v: &Visit) -> Status {
    Status::unavailable(v.t("Too many files are on their way. Please try again in a minute."))
}

struct Pieces(mpsc::Sender<Bytes>);

impl Write for Pieces {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        let sent = Handle::current()
            .block_on(self.0.send_timeout(Bytes::copy_from_slice(bytes), PIECE_WAIT));
        sent.map(|()| bytes.len()).map_err(|_gone| io::ErrorKind::BrokenPipe.into())
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}
