//! Bounds on calls in progress and on their time, by tower's layers.

use std::convert::Infallible;
use std::time::Duration;

use futures_util::FutureExt as _;
use manyhands_net::link::Services;
use tokio::sync::Semaphore;
use tonic::Status;
use tower::load_shed::error::Overloaded;
use tower::timeout::Timeout;
use tower::util::Either;
use tower::{BoxError, ServiceBuilder, ServiceExt as _, service_fn};

use super::{Request, Response};

/// Calls that last as long as the caller has something to say; they bound themselves.
const STREAMS: [&str; 3] =
    ["/manyhands.v1.Work/Attach", "/manyhands.v1.Blobs/Put", "/manyhands.v1.Peers/Exchange"];

/// Calls that may first move a whole blob within or out of a bucket. Its client bounds them.
const TRANSFERS: [&str; 2] = ["/manyhands.v1.Blobs/Get", "/manyhands.v1.Transfers/FinishPut"];

/// Refuses a call at once when `requests_max` are in progress. A stream counts until its first
/// answer.
pub(crate) fn shed_load(inner: Services, requests_max: usize) -> Services {
    let limited = ServiceBuilder::new()
        .load_shed()
        .concurrency_limit(requests_max.min(Semaphore::MAX_PERMITS))
        .service(inner);
    // A permit is taken in `poll_ready`, which must not be called before there is a request.
    Services::new(service_fn(move |request| limited.clone().oneshot(request).map(answer)))
}

/// Gives up on a call that has no first answer within `limit`.
pub(crate) fn limit_time(inner: Services, limit: Duration) -> Services {
    Services::new(service_fn(move |request: Request| {
        let path = request.uri().path();
        let service = match STREAMS.contains(&path) || TRANSFERS.contains(&path) {
            true => Either::Left(inner.clone().map_err(BoxError::from)),
            false => Either::Right(Timeout::new(inner.clone(), limit)),
        };
        service.oneshot(request).map(answer)
    }))
}

/// The services themselves never fail, so an error is overload or a timeout.
fn answer(result: Result<Response, BoxError>) -> Result<Response, Infallible> {
    Ok(result.unwrap_or_else(|error| {
        let status = if error.is::<Overloaded>() {
            Status::resource_exhausted("the coordinator is busy: try again in a moment")
        } else {
            let late = "not answered in time: whether it happened is not known, ask again";
            Status::deadline_exceeded(late)
        };
        status.into_http()
    }))
}

#[cfg(test)]
mod tests {
    use std::future;

    use tonic::Code;
    use tonic::body::Body;

    use super::*;

    #[tokio::test]
    async fn a_call_that_is_never_answered_is_given_up() {
        let never = Services::new(service_fn(|_| future::pending()));
        let request = http::Request::get("/manyhands.v1.Jobs/Get").body(Body::empty()).unwrap();
        let answer = limit_time(never, Duration::from_millis(1)).oneshot(request).await.unwrap();
        let status = Status::from_header_map(answer.headers()).unwrap();
        assert_eq!(status.code(), Code::DeadlineExceeded);
    }
}
