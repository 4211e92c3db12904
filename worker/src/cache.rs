//! The on-disk blob cache, for downloaded inputs and for outputs that await upload.
//!
//! A blob is used through a [`Pin`], which exists only for data that this process has verified
//! against its digest. Unpinned blobs are evicted in LRU order to stay within the size limit.
//!
//! ```text
//! whole/<digest>     complete blobs
//! partial/<digest>   the prefix from an interrupted direct download
//! pieces/<digest>    the pieces from an incomplete swarm download
//! outboard/<digest>  the hash tree that verifies a blob's pieces
//! new/               temporary files; emptied at startup
//! ```
//!
//! The files of confidential jobs end in `.confidential`, and never enter a swarm.

mod download;
mod error;
mod files;
mod index;
mod name;
mod pieces;
mod shared;
mod store;
mod upload;

pub(crate) use self::download::DownloadError;
pub use self::error::CacheError;
pub(crate) use self::error::is_transient;
pub(crate) use self::files::blocking;
pub(crate) use self::pieces::Origin;
pub(crate) use self::shared::{Pin, Quotas};
pub(crate) use self::store::Cache;
pub(crate) use self::upload::{UploadError, Urgency, upload};

#[cfg(test)]
mod tests;
