//! The coordinator as workers and scientists meet it: over real sockets, with TLS and SQLite.
#![expect(clippy::unwrap_used, reason = "a test that cannot go on fails here")]

mod abuse;
mod administrators;
mod choosing;
mod discovery;
mod forgetting;
mod grid;
mod keeping;
mod life;
mod monitored;
mod private;
mod restart;
mod scientists;
mod sharing;
mod signed_in;
mod site;
mod strangers;
mod tab;
mod visitor;
mod worker;
