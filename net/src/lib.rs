//! Networking: the TLS transport for gRPC, mDNS discovery and an HTTP server.

pub mod http_server;
pub mod link;
pub mod mdns;
