//! Traces and counts each call, and adds the coordinator's version to the response headers.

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

/// Runs each call in a span with its method and caller.
pub(crate) fn trace_calls(inner: Services, metrics: SharedMetrics) -> Services {
    Services::new(service_fn(move |request: Request| {
        let (metrics, method) = (Arc::clone(&metrics), request.uri().path().to_owned());
        let span = debug_span!("call", method = request.uri().path(), key = field::Empty);
        let peer = Peer::read(request.extensions(), request.headers());
        if let Ok(Peer { key: Some(key), .. }) = peer {
            span.record("key", field::display(key));
        }
        let started_at = Instant::now();
        let call = inner.clone().oneshot(request).map_ok(move |mut response| {
            let elapsed = started_at.elapsed();
            version::add_header(response.headers_mut());
            let refused = Status::from_header_map(response.headers()).map(|s| s.code());
            metrics.record_call(&method, refused.unwrap_or(Code::Ok), elapsed);
            debug!(took_us = elapsed.as_micros(), ?refused, "call completed");
            response
        });
        call.instrument(span)
    }))
}
