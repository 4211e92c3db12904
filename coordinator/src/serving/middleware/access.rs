//! Lets a call reach its service only if the access table allows it.

use std::collections::BTreeSet;
use std::sync::Arc;

use futures_util::{FutureExt as _, StreamExt as _};
use http_body::Frame;
use http_body_util::{BodyStream, StreamBody};
use manyhands_net::link::{Peer, Services};
use manyhands_proto::DESCRIPTORS;
use prost::Message as _;
use prost_types::FileDescriptorSet;
use tonic::Status;
use tonic::body::Body;
use tower::{ServiceExt as _, service_fn};

use super::{Request, Response};
use crate::auth::{AccessWatch, Callers};

/// This stream watches its caller itself, so that it can stop the host's units before it ends.
const WORK_STREAM: &str = "Work/Attach";

/// Adds a `Grant` to each request, or answers it with the reason for its denial. A streaming call
/// also ends when its caller loses a permission.
pub(crate) fn authorise(inner: Services, callers: Arc<Callers>) -> Services {
    let streams = Arc::new(streaming_methods());
    Services::new(service_fn(move |request: Request| {
        let path = request.uri().path();
        let name =
            path.strip_prefix("/manyhands.v1.").unwrap_or_else(|| path.trim_start_matches('/'));
        let call = Call {
            name: name.to_owned(),
            is_stream: streams.contains(name),
            inner: inner.clone(),
            callers: Arc::clone(&callers),
        };
        call.run(request).map(|result| Ok(result.unwrap_or_else(Status::into_http)))
    }))
}

struct Call {
    name: String,
    is_stream: bool,
    inner: Services,
    callers: Arc<Callers>,
}

impl Call {
    async fn run(self, mut request: Request) -> Result<Response, Status> {
        let Self { name, is_stream, inner, callers } = self;
        let key = Peer::read(request.extensions(), request.headers())?.key;
        let watch = callers.authorise_stream(key, &name).await?;
        request.extensions_mut().insert(watch.grant().clone());
        if name == WORK_STREAM {
            request.extensions_mut().insert(watch);
        } else if is_stream {
            let Ok(response) = watch.run(inner.oneshot(request)).await?;
            return Ok(guard(response, watch));
        }
        let Ok(response) = inner.oneshot(request).await;
        Ok(response)
    }
}

/// Ends a response with an error status when its caller loses a permission.
fn guard(response: Response, watch: AccessWatch) -> Response {
    // An error has its status in the headers, and must not get a body.
    if response.headers().contains_key(Status::GRPC_STATUS) {
        return response;
    }
    response.map(|body| {
        let frames = watch.guard(BodyStream::new(body)).map(|frame| {
            frame.unwrap_or_else(|error| {
                let mut trailers = http::HeaderMap::new();
                Status::from(error).add_header(&mut trailers)?;
                Ok(Frame::trailers(trailers))
            })
        });
        Body::new(StreamBody::new(frames))
    })
}

/// The grid's methods that stream in either direction, such as `Jobs/Watch`.
fn streaming_methods() -> BTreeSet<String> {
    let files = FileDescriptorSet::decode(DESCRIPTORS).expect("the build wrote valid descriptors");
    let mut names = BTreeSet::new();
    for service in files.file.iter().flat_map(|file| &file.service) {
        let streams =
            service.method.iter().filter(|it| it.client_streaming() || it.server_streaming());
        names.extend(streams.map(|method| format!("{}/{}", service.name(), method.name())));
    }
    names
}
