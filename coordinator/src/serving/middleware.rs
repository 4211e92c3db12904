//! Middleware for gRPC calls: tracing, load shedding, a per-key rate limit, a timeout and
//! authorisation. Message sizes are limited where messages are decoded, in `rpc`.

mod access;
mod load;
mod trace;

pub(super) use access::authorise;
pub(super) use load::{limit_rate, limit_time, shed_load};
use tonic::body::Body;
pub(super) use trace::trace_calls;

type Request = http::Request<Body>;
type Response = http::Response<Body>;
