//! The store in PostgreSQL, which several coordinators share.
//!
//! Any number of [`Postgres`] connections read. One coordinator holds the [`lease`], and only its
//! [`Writer`] changes the engine's rows. `coordinator/src/cluster/CLUSTER.md` explains the design.

mod connect;
mod connection;
mod error;
pub mod lease;
mod runtime;
pub(crate) mod schema;
mod server;
mod session;
mod tls;
mod url;
mod value;
mod writer;

pub use self::connection::Postgres;
pub use self::error::Outage;
pub use self::runtime::{block_on, spawn_blocking};
pub use self::url::{DatabaseUrl, UrlError};
pub use self::writer::{Commit, Writer};
