//! Networking: the TLS transport for gRPC, mDNS discovery and an HTTP server.
#![cfg_attr(
    windows,
    expect(clippy::result_large_err, reason = "paths in released error types are larger there")
)]

pub mod balancer;
pub mod http_server;
pub mod internal;
pub mod link;
pub mod mdns;
