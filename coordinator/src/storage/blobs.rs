//! The blob store: files named by their BLAKE3 digest, in a folder or in an S3 bucket.
//!
//! [`Blobs`] verifies everything that is written or read, and a `backend` stores it: `folder`, or
//! `cached` in front of the bucket's `remote`. Blobs are always read from a local file. A blob that
//! was served in pieces also has a `.bao` file, its *outboard*, with the hash tree of its pieces.
//!
//! Everything here blocks, except `permits`. The services call it on blocking threads.

mod backend;
mod bucket;
mod cache;
mod cached;
mod catalogue;
mod collect;
mod copy;
mod error;
mod folder;
mod incoming;
mod layout;
pub(crate) mod listing;
mod owner;
mod parallel;
mod partial;
mod permits;
mod reader;
mod remote;
mod reserve;
mod stats;
mod store;

pub(crate) use catalogue::Catalogue;
pub use error::{BlobError, NotOwner};
pub use incoming::Incoming;
pub(crate) use layout::relative_path;
pub(crate) use owner::WatermarkAction;
pub(crate) use parallel::run_parallel;
pub(crate) use permits::Permit;
pub use reader::BlobReader;
pub(crate) use remote::Remote;
pub use stats::{BlobStats, Swept};
pub use store::Blobs;

pub use crate::config::bucket_url::{BucketUrl, BucketUrlError};

#[cfg(test)]
mod tests;
