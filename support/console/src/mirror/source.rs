//! Makes a mirror a source of releases, whose downloads resume.

use std::fmt;
use std::io::{self, ErrorKind, Read};
use std::time::Duration;

use manyhands_net::link::Proxy;
use manyhands_release::{Body, Folder, Source};
use ureq::http::{Response, StatusCode};

use super::{DOWNLOAD_TIMEOUT, Mirror, through};

/// The client has no timeout for a stalled body, so a download reconnects after this time.
const CONNECTION_TIME: Duration = Duration::from_secs(120);

/// How much of a server's explanation is shown.
const REASON_BYTES_MAX: u64 = 300;

impl Source for Mirror {
    fn open(&self, path: &str, offset: u64) -> io::Result<Body<'_>> {
        let (address, proxy) = match self {
            Self::Folder(folder) => return Folder(folder.clone()).open_file(path, offset),
            Self::Site(_, proxy) => (self.address(path), proxy.as_ref()),
        };
        let mut response = get(&address, proxy, offset, CONNECTION_TIME)?;
        let ignores_range = [StatusCode::OK, StatusCode::RANGE_NOT_SATISFIABLE];
        let is_resumed = offset > 0 && !ignores_range.contains(&response.status());
        if offset > 0 && !is_resumed {
            response = get(&address, proxy, 0, DOWNLOAD_TIMEOUT)?;
        }
        if !response.status().is_success() {
            return Err(refusal(response));
        }
        let offset = if is_resumed { offset } else { 0 };
        let size_bytes = response.body().content_length().map(|rest| offset.saturating_add(rest));
        let reader = Box::new(Reader(response.into_body().into_reader()));
        Ok(Body { offset, size_bytes, reader })
    }
}

impl fmt::Display for Mirror {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Folder(folder) => folder.display().fmt(f),
            Self::Site(site, _) => f.write_str(site),
        }
    }
}

fn get(
    address: &str,
    proxy: Option<&Proxy>,
    offset: u64,
    timeout: Duration,
) -> io::Result<Response<ureq::Body>> {
    let response = through(proxy, |config| {
        let config = config.timeout_recv_body(Some(timeout)).http_status_as_error(false);
        let request = config.build().new_agent().get(address);
        match offset {
            0 => request.call(),
            _ => request.header("range", format!("bytes={offset}-")).call(),
        }
    });
    response.map_err(to_io)
}

/// The error for a status other than success. Its kind decides whether the request is repeated.
fn refusal(mut response: Response<ureq::Body>) -> io::Error {
    let status = response.status();
    let kind = match status.as_u16() {
        404 | 410 => ErrorKind::NotFound,
        401 | 403 => ErrorKind::PermissionDenied,
        408 | 429 | 500.. => ErrorKind::Other,
        _ => ErrorKind::InvalidInput,
    };
    let mut reason = String::new();
    if response.body().mime_type() == Some("text/plain") {
        // The status is enough if this fails.
        drop(response.body_mut().as_reader().take(REASON_BYTES_MAX).read_to_string(&mut reason));
    }
    match reason.lines().next() {
        Some(reason) => io::Error::new(kind, format!("{reason} (HTTP status {})", status.as_u16())),
        None => io::Error::new(kind, format!("the server answered {status}")),
    }
}

fn to_io(error: ureq::Error) -> io::Error {
    match error {
        ureq::Error::Io(error) => error,
        ureq::Error::Timeout(_) => io::Error::new(ErrorKind::TimedOut, "the server is silent"),
        ureq::Error::BadUri(_) | ureq::Error::Tls(_) | ureq::Error::Rustls(_) => {
            io::Error::new(ErrorKind::InvalidInput, error.to_string())
        }
        _ => io::Error::other(error.to_string()),
    }
}

/// Gives a body's errors their kinds.
struct Reader(ureq::BodyReader<'static>);

impl Read for Reader {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        self.0.read(buffer).map_err(|error| to_io(error.into()))
    }
}
