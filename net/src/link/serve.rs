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

/// How often a silent link is asked for a sign of life, and how long that may take. A machine that lost its network is
/// noticed after both.
const SIGN_OF_LIFE: Duration = Duration::from_secs(20);

/// Streams of one connection, unless the server names a bound; hyper would allow any number. It
/// leaves room to watch every open job.
pub const CALLS_MAX: u32 = 1_024;

/// All services of a server, with whatever a call passes before them.
pub type Services = BoxCloneService<Request<Body>, Response<Body>, Infallible>;

/// Serves until it is dropped, or until `draining` and the end of all calls. A link has `calls_max` calls at once,
/// or [`CALLS_MAX`].
///
/// # Errors
/// When the server fails.
pub fn serve(
    incoming: Incoming,
    services: Services,
    calls_max: Option<u32>,
    draining: CancellationToken,
) -> BoxFuture<'static, Result<(), Error>> {
    let server = Server::builder()
        .max_concurrent_streams(calls_max.unwrap_or(CALLS_MAX))
        .http2_keepalive_interval(Some(SIGN_OF_LIFE))
        .http2_keepalive_timeout(Some(SIGN_OF_LIFE));
    Box::pin(server.serve_with_incoming_shutdown(services, incoming, draining.cancelled_owned()))
}
