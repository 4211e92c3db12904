//! Serves gRPC services on accepted connections.

use std::convert::Infallible;
use std::time::Duration;

use futures_util::future::BoxFuture;
use http::{Request, Response};
use tokio_util::sync::CancellationToken;
use tonic::body::Body;
use tonic::transport::{Error, Server};
use tower::util::BoxCloneService;

use super::Incoming;

/// Both the keep-alive ping interval and its timeout, so a lost peer is detected after twice this.
const KEEP_ALIVE: Duration = Duration::from_secs(20);

/// Default limit on concurrent streams per connection; hyper has none. It is high enough for a
/// client to watch every open job.
pub const CALLS_MAX: u32 = 1_024;

/// All services of a server, including their middleware.
pub type Services = BoxCloneService<Request<Body>, Response<Body>, Infallible>;

/// Serves until the future is dropped, or until `draining` is cancelled and all calls have ended.
/// Each connection may have `calls_max` concurrent calls, by default [`CALLS_MAX`].
pub fn serve(
    incoming: Incoming,
    services: Services,
    calls_max: Option<u32>,
    draining: CancellationToken,
) -> BoxFuture<'static, Result<(), Error>> {
    let server = Server::builder()
        .max_concurrent_streams(calls_max.unwrap_or(CALLS_MAX))
        .http2_keepalive_interval(Some(KEEP_ALIVE))
        .http2_keepalive_timeout(Some(KEEP_ALIVE));
    Box::pin(server.serve_with_incoming_shutdown(services, incoming, draining.cancelled_owned()))
}
