//! Access control for the local pages: checks the `Host` and `Origin` headers and the URL's token.

use axum::extract::{Request, State};
use axum::http::header::{
    CACHE_CONTROL, CONTENT_SECURITY_POLICY, HOST, HeaderName, HeaderValue, ORIGIN, REFERRER_POLICY,
    X_CONTENT_TYPE_OPTIONS, X_FRAME_OPTIONS,
};
use axum::http::{HeaderMap, StatusCode};
use axum::middleware::Next;
use axum::response::{IntoResponse as _, Response};

/// The loopback host names, as browsers write them.
const LOOPBACK_NAMES: [&str; 3] = ["127.0.0.1", "localhost", "[::1]"];

const HEADERS: [(HeaderName, &str); 5] = [
    (
        CONTENT_SECURITY_POLICY,
        "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; \
         connect-src 'self'; base-uri 'none'; form-action 'none'; frame-ancestors 'none'",
    ),
    (X_CONTENT_TYPE_OPTIONS, "nosniff"),
    (X_FRAME_OPTIONS, "DENY"),
    // The URL contains the token.
    (REFERRER_POLICY, "no-referrer"),
    (CACHE_CONTROL, "no-store"),
];

/// The allowed hosts and the expected token.
#[derive(Clone, Debug)]
pub(super) struct Guard {
    hosts: [String; 3],
    /// Stored as a hash, because hashes are compared in constant time.
    token: blake3::Hash,
}

impl Guard {
    pub(super) fn new(port: u16, token: &str) -> Self {
        let hosts = LOOPBACK_NAMES.map(|name| format!("{name}:{port}"));
        Self { hosts, token: blake3::hash(token.as_bytes()) }
    }

    /// The reason to reject a request, if there is one.
    fn rejection(&self, headers: &HeaderMap, path: &str) -> Option<&'static str> {
        let header_text = |name| headers.get(name).map(|value| value.to_str().unwrap_or_default());
        let is_allowed = |host: &str| self.hosts.iter().any(|allowed| allowed == host);
        if !header_text(HOST).is_some_and(is_allowed) {
            return Some("this page is only available at 127.0.0.1");
        }
        let is_same_origin = |origin: &str| origin.strip_prefix("http://").is_some_and(is_allowed);
        if !header_text(ORIGIN).is_none_or(is_same_origin) {
            return Some("requests from other sites are not allowed");
        }
        let token = path.split('/').nth(1).unwrap_or_default();
        let is_valid = blake3::hash(token.as_bytes()) == self.token;
        (!is_valid).then_some("wrong address: run `manyhands worker page` to get the right one")
    }
}

/// Middleware that rejects unauthorised requests and adds the security headers to every response.
pub(super) async fn enforce(State(guard): State<Guard>, request: Request, next: Next) -> Response {
    let mut response = match guard.rejection(request.headers(), request.uri().path()) {
        Some(reason) => (StatusCode::FORBIDDEN, format!("{reason}\n")).into_response(),
        None => next.run(request).await,
    };
    for (name, value) in HEADERS {
        response.headers_mut().insert(name, HeaderValue::from_static(value));
    }
    response
}

#[cfg(test)]
mod tests {
    use super::*;

    fn is_rejected(host: &str, origin: Option<&str>, path: &str) -> bool {
        let mut headers = HeaderMap::new();
        headers.insert(HOST, host.parse().unwrap());
        if let Some(origin) = origin {
            headers.insert(ORIGIN, origin.parse().unwrap());
        }
        Guard::new(7655, "secret").rejection(&headers, path).is_some()
    }

    #[test]
    fn every_loopback_name_is_accepted() {
        for host in ["127.0.0.1:7655", "localhost:7655", "[::1]:7655"] {
            assert!(!is_rejected(host, None, "/secret/"));
            assert!(!is_rejected(host, Some(&format!("http://{host}")), "/secret/wish"));
        }
    }

    #[test]
    fn wrong_token_is_rejected() {
        for path in ["/", "", "/Secret/", "/secre/", "/secrets/", "//secret/", "/live"] {
            assert!(is_rejected("127.0.0.1:7655", None, path), "{path}");
        }
    }

    #[test]
    fn foreign_host_or_origin_is_rejected_even_with_the_token() {
        for host in
            ["evil.example:7655", "127.0.0.1", "127.0.0.1:80", "127.0.0.1.evil.example:7655"]
        {
            assert!(is_rejected(host, None, "/secret/"), "{host}");
        }
        for origin in
            ["http://evil.example", "https://127.0.0.1:7655", "null", "http://127.0.0.1:8000"]
        {
            assert!(is_rejected("127.0.0.1:7655", Some(origin), "/secret/wish"), "{origin}");
        }
        let without_host = Guard::new(7655, "secret").rejection(&HeaderMap::new(), "/secret/");
        assert!(without_host.is_some());
    }
}
