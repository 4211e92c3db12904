//! Tests of links over real sockets.

#![expect(clippy::unwrap_used, reason = "a panic fails the test")]

mod calls;
mod certificate;
mod refusals;
mod tls_client;
