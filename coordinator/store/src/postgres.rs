//! The store in PostgreSQL, which several coordinators share.
//!
//! Any number of [`Postgres`] connections read. One coordinator holds the [`lease`], and only its
//! [`Writer`] changes the engine's rows. `coordinator/src/cluster/CLUSTER.md` explains the design.

mod connection;
pub mod lease;
mod runtime;
mod schema;
mod url;
mod value;
mod writer;

pub use self::connection::Postgres;
pub use self::runtime::block_on;
pub use self::url::{DatabaseUrl, UrlError};
pub use self::writer::{Commit, Writer};
