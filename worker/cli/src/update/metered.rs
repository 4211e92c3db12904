//! Counts the downloads of updates against a worker's limits on traffic.

use std::fmt::{self, Display};
use std::io::{self, Read};
use std::sync::Arc;

use manyhands_console::mirror::Mirror;
use manyhands_net::internal::TrafficMeter;
use manyhands_release::{Body, Source};

/// The TLS handshake and the headers of a request.
const REQUEST_BYTES: usize = 8 << 10;

#[derive(Clone, Debug)]
pub(super) struct Metered {
    pub(super) mirror: Mirror,
    pub(super) traffic: Option<Arc<TrafficMeter>>,
}

impl Source for Metered {
    fn open(&self, path: &str, offset: u64) -> io::Result<Body<'_>> {
        let Some(traffic) = &self.traffic else { return self.mirror.open(path, offset) };
        drop(traffic.reserve(REQUEST_BYTES as u64).map_err(|_shortage| over_limit())?);
        traffic.record(REQUEST_BYTES);
        let body = self.mirror.open(path, offset)?;
        let left = body.size_bytes.unwrap_or(0).saturating_sub(body.offset);
        let reservation = traffic.reserve(left).map_err(|_shortage| {
            // The server has sent this much before it notices.
            traffic.record(left.min(1 << 20) as usize);
            over_limit()
        })?;
        let reader = Counted { reader: body.reader, traffic, _reservation: reservation };
        Ok(Body { reader: Box::new(reader), ..body })
    }

    fn address(&self, path: &str) -> String {
        self.mirror.address(path)
    }
}

impl Display for Metered {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.mirror.fmt(f)
    }
}

struct Counted<'a, R> {
    reader: Box<dyn Read + 'a>,
    traffic: &'a TrafficMeter,
    _reservation: R,
}

impl<R> Read for Counted<'_, R> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        // The size may be unknown, or wrong.
        self.traffic.check(1).map_err(|_shortage| over_limit())?;
        self.reader.read(buffer).inspect(|bytes| self.traffic.record(*bytes))
    }
}

fn over_limit() -> io::Error {
    let message = "this machine's limits on network traffic do not allow the download now";
    io::Error::new(io::ErrorKind::PermissionDenied, message)
}
