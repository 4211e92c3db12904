//! Tests of links over real sockets.

#![expect(clippy::unwrap_used, reason = "a test that cannot go on has failed")]

mod calls;
mod certificate;
mod refusals;
mod tls_client;
