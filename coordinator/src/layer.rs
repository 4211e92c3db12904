//! What every call passes before a service sees it: a span for its logs, a bound on calls at a
//! time, a bound on calls of one key, a bound on time. (Message sizes are bounded where messages
//! are decoded: see `serve`.)

mod load;
mod rate;
mod trace;

use tonic::body::Body;

pub(crate) use load::{limit_time, shed_load};
pub(crate) use rate::{Buckets, limit_rate};
pub(crate) use trace::trace;

type Request = http::Request<Body>;
type Response = http::Response<Body>;
