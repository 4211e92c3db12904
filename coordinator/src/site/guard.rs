//! What every request passes: a bound on how often one address asks, and that no other site changes anything.

use std::net::{IpAddr, SocketAddr};
use std::sync::Arc;

use axum::Extension;
use axum::extract::{Request, State};
use axum::middleware::Next;
use axum::response::{IntoResponse as _, Response};
use http::header::{CONTENT_SECURITY_POLICY, REFERRER_POLICY, RETRY_AFTER, X_CONTENT_TYPE_OPTIONS};
use http::{HeaderMap, HeaderName, HeaderValue, StatusCode};
use manyhands_net::http_server::visitor;

use crate::layer::Buckets;

/// Requests of one address: each second in the long run, and at once after a quiet time, such as a page of pictures.
const PER_S: u32 = 30;
const BURST: u32 = 600;

/// What answers say unless they say otherwise: only what is here, in no frame, and no script that is not a file.
const HEADERS: [(HeaderName, &str); 3] = [
    (
        CONTENT_SECURITY_POLICY,
        "default-src 'none'; img-src 'self' data:; style-src 'self'; script-src 'self'; connect-src 'self'; \
         base-uri 'none'; form-action 'self'; frame-ancestors 'none'",
    ),
    (X_CONTENT_TYPE_OPTIONS, "nosniff"),
    (REFERRER_POLICY, "same-origin"),
];

/// See the module.
#[derive(Debug)]
pub(super) struct Guard {
    origin: String,
    buckets: Buckets<IpAddr>,
}

impl Guard {
    pub(super) fn new(origin: &str) -> Arc<Self> {
        Arc::new(Self { origin: origin.to_owned(), buckets: Buckets::new(PER_S, BURST) })
    }

    /// Whether the browser says that one of our own pages asks. No page can set these headers, and who sends neither is refused.
    fn is_own(&self, headers: &HeaderMap) -> bool {
        match headers.get("sec-fetch-site") {
            Some(site) => site == "same-origin",
            None => headers.get("origin").is_some_and(|origin| *origin == self.origin),
        }
    }
}

pub(super) async fn watch(
    State(guard): State<Arc<Guard>>,
    Extension(from): Extension<SocketAddr>,
    request: Request,
    next: Next,
) -> Response {
    let mut response = if !guard.buckets.admits(&asker(from.ip(), request.headers())) {
        (StatusCode::TOO_MANY_REQUESTS, [(RETRY_AFTER, "5")], "too many requests: slow down\n")
            .into_response()
    } else if !request.method().is_safe() && !guard.is_own(request.headers()) {
        (StatusCode::FORBIDDEN, "another site may not change anything here\n").into_response()
    } else {
        next.run(request).await
    };
    for (name, value) in HEADERS {
        response.headers_mut().entry(name).or_insert_with(|| HeaderValue::from_static(value));
    }
    response
}

/// Who asks. A web server on this machine is believed whom it has passed on; one IPv6 network is one asker.
pub(super) fn asker(from: IpAddr, headers: &HeaderMap) -> IpAddr {
    let said = headers.get_all("x-forwarded-for").iter().next_back().filter(|_| from.is_loopback());
    let passed_on =
        said.and_then(|said| said.to_str().ok()?.rsplit(',').next()?.trim().parse().ok());
    visitor(passed_on.unwrap_or(from))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn nobody_chooses_whom_their_requests_count_for() {
        let mut headers = HeaderMap::new();
        headers.insert("x-forwarded-for", HeaderValue::from_static("10.0.0.1, 192.0.2.7"));
        let found = ["127.0.0.1", "198.51.100.1", "2001:db8::5"]
            .map(|from| asker(from.parse().unwrap(), &headers).to_string());
        assert_eq!(found, ["192.0.2.7", "198.51.100.1", "2001:db8::"]);
    }
}
