//! Limits on the concurrency, rate and duration of calls.

use std::convert::Infallible;
use std::sync::Arc;
use std::time::Duration;

use futures_util::future::ready;
use futures_util::{FutureExt as _, future};
use manyhands_net::link::{Peer, Services};
use manyhands_site::Buckets;
use tokio::sync::Semaphore;
use tonic::Status;
use tower::load_shed::error::Overloaded;
use tower::timeout::Timeout;
use tower::util::Either;
use tower::{BoxError, ServiceBuilder, ServiceExt as _, service_fn};

use super::{Request, Response};

/// Streaming calls, which apply their own timeouts.
const STREAMS: [&str; 3] =
    ["/manyhands.v1.Work/Attach", "/manyhands.v1.Blobs/Put", "/manyhands.v1.Peers/Exchange"];

/// Calls that may first move a whole blob within or out of a bucket. The S3 client times them out.
const TRANSFERS: [&str; 2] = ["/manyhands.v1.Blobs/Get", "/manyhands.v1.Transfers/FinishPut"];

/// Refuses calls while `requests_max` are in progress. A stream counts until its response headers.
pub(crate) fn shed_load(inner: Services, requests_max: usize) -> Services {
    let limited = ServiceBuilder::new()
        .load_shed()
        .concurrency_limit(requests_max.min(Semaphore::MAX_PERMITS))
        .service(inner);
    // A permit is taken in `poll_ready`, which must not be called before there is a request.
    Services::new(service_fn(move |request| limited.clone().oneshot(request).map(to_response)))
}

/// Limits each key to `per_s` calls a second, with bursts of `burst`. Callers without a key share
/// one bucket.
pub(crate) fn limit_rate(inner: Services, per_s: u32, burst: u32) -> Services {
    let buckets = Arc::new(Buckets::new(per_s, burst));
    Services::new(service_fn(move |request: Request| {
        let status = match Peer::read(request.extensions(), request.headers()) {
            Ok(peer) if buckets.admits(&peer.key) => {
                return future::Either::Left(inner.clone().oneshot(request));
            }
            Ok(_) => Status::resource_exhausted(
                "your key has exceeded the rate limit: try again in a moment",
            ),
            Err(error) => Status::from(error),
        };
        future::Either::Right(ready(Ok(status.into_http())))
    }))
}

/// Fails a call whose response headers take longer than `limit`.
pub(crate) fn limit_time(inner: Services, limit: Duration) -> Services {
    Services::new(service_fn(move |request: Request| {
        let path = request.uri().path();
        let service = match STREAMS.contains(&path) || TRANSFERS.contains(&path) {
            true => Either::Left(inner.clone().map_err(BoxError::from)),
            false => Either::Right(Timeout::new(inner.clone(), limit)),
        };
        service.oneshot(request).map(to_response)
    }))
}

/// The services themselves never fail, so an error is overload or a timeout.
fn to_response(result: Result<Response, BoxError>) -> Result<Response, Infallible> {
    Ok(result.unwrap_or_else(|error| {
        let status = if error.is::<Overloaded>() {
            Status::resource_exhausted("the coordinator is busy: try again in a moment")
        } else {
            let message = "the request timed out, and may or may not have taken effect: try again";
            Status::deadline_exceeded(message)
        };
        status.into_http()
    }))
}

#[cfg(test)]
mod tests {

    use tonic::Code;
    use tonic::body::Body;

    use super::*;

    #[tokio::test]
    async fn stalled_call_times_out() {
        let never = Services::new(service_fn(|_| future::pending()));
        let request = http::Request::get("/manyhands.v1.Jobs/Get").body(Body::empty()).unwrap();
        let response = limit_time(never, Duration::from_millis(1)).oneshot(request).await.unwrap();
        let status = Status::from_header_map(response.headers()).unwrap();
        assert_eq!(status.code(), Code::DeadlineExceeded);
    }
}
