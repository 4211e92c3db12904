//! Middleware for every request: per-address rate limit, CSRF protection and security headers.

use std::net::{IpAddr, SocketAddr};
use std::sync::Arc;

use axum::Extension;
use axum::extract::{Request, State};
use axum::middleware::Next;
use axum::response::{IntoResponse as _, Response};
use http::header::{CONTENT_SECURITY_POLICY, REFERRER_POLICY, RETRY_AFTER, X_CONTENT_TYPE_OPTIONS};
use http::{HeaderMap, HeaderName, HeaderValue, StatusCode};
use manyhands_net::http_server::visitor;

use crate::rate_limit::Buckets;

/// The rate limit per address. The burst allows for a page with many images.
const PER_S: u32 = 30;
const BURST: u32 = 600;

/// Default response headers: same-origin resources only, no framing, and no inline scripts.
const HEADERS: [(HeaderName, &str); 3] = [
    (
        CONTENT_SECURITY_POLICY,
        "default-src 'none'; img-src 'self' data:; style-src 'self'; script-src 'self'; \
         connect-src 'self'; base-uri 'none'; form-action 'self'; frame-ancestors 'none'",
    ),
    (X_CONTENT_TYPE_OPTIONS, "nosniff"),
    (REFERRER_POLICY, "same-origin"),
];

#[derive(Debug)]
pub(crate) struct Guard {
    origin: String,
    buckets: Buckets<IpAddr>,
}

impl Guard {
    pub(crate) fn new(origin: &str) -> Arc<Self> {
        Arc::new(Self { origin: origin.to_owned(), buckets: Buckets::new(PER_S, BURST) })
    }

    /// Whether the browser reports a same-origin request. Pages cannot forge these headers. A
    /// request with neither header is refused.
    fn is_same_origin(&self, headers: &HeaderMap) -> bool {
        match headers.get("sec-fetch-site") {
            Some(site) => site == "same-origin",
            None => headers.get("origin").is_some_and(|origin| *origin == self.origin),
        }
    }
}

pub(crate) async fn check_request(
    State(guard): State<Arc<Guard>>,
    Extension(from): Extension<SocketAddr>,
    request: Request,
    next: Next,
) -> Response {
    let client = client_address(from.ip(), request.headers());
    let mut response = if !guard.buckets.admits(&client) {
        let message = "too many requests: try again in a few seconds\n";
        (StatusCode::TOO_MANY_REQUESTS, [(RETRY_AFTER, "5")], message).into_response()
    } else if !request.method().is_safe() && !guard.is_same_origin(request.headers()) {
        (StatusCode::FORBIDDEN, "cross-site requests are not allowed\n").into_response()
    } else {
        next.run(request).await
    };
    for (name, value) in HEADERS {
        response.headers_mut().entry(name).or_insert_with(|| HeaderValue::from_static(value));
    }
    response
}

/// The address that a request counts against. `X-Forwarded-For` is trusted only from a reverse
/// proxy on loopback. All addresses of one IPv6 network count as one.
pub(crate) fn client_address(from: IpAddr, headers: &HeaderMap) -> IpAddr {
    let header = headers.get_all("x-forwarded-for").iter().next_back();
    let header = header.filter(|_| from.is_loopback()).and_then(|value| value.to_str().ok());
    let forwarded = header.and_then(|list| list.rsplit(',').next()?.trim().parse().ok());
    visitor(forwarded.unwrap_or(from))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn forwarded_for_is_trusted_only_from_loopback() {
        let mut headers = HeaderMap::new();
        headers.insert("x-forwarded-for", HeaderValue::from_static("10.0.0.1, 192.0.2.7"));
        let clients = ["127.0.0.1", "198.51.100.1", "2001:db8::5"]
            .map(|from| client_address(from.parse().unwrap(), &headers).to_string());
        assert_eq!(clients, ["192.0.2.7", "198.51.100.1", "2001:db8::"]);
    }
}
