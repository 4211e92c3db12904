//! A span for each call, and a line when it is answered, which is counted. The answer says this program's version.

use std::sync::Arc;
use std::time::Instant;

use futures_util::TryFutureExt as _;
use manyhands_net::link::{Peer, Services};
use manyhands_proto::version;
use tonic::{Code, Status};
use tower::{ServiceExt as _, service_fn};
use tracing::{Instrument as _, debug, debug_span, field};

use super::Request;
use crate::metrics::SharedMetrics;

/// Runs each call in a span that names its method and caller, and counts and logs its answer.
pub(crate) fn trace(inner: Services, metrics: SharedMetrics) -> Services {
    Services::new(service_fn(move |request: Request| {
        let (metrics, method) = (Arc::clone(&metrics), request.uri().path().to_owned());
        let span = debug_span!("call", method = request.uri().path(), key = field::Empty);
        let peer = Peer::read(request.extensions(), request.headers());
        if let Ok(Peer { key: Some(key), .. }) = peer {
            span.record("key", field::display(key));
        }
        let began_at = Instant::now();
        let answer = inner.clone().oneshot(request).map_ok(move |mut response| {
            let took = began_at.elapsed();
            version::say(response.headers_mut());
            let refused = Status::from_header_map(response.headers()).map(|s| s.code());
            metrics.answered(&method, refused.unwrap_or(Code::Ok), took);
            debug!(took_us = took.as_micros(), ?refused, "answered");
            response
        });
        answer.instrument(span)
    }))
}
