//! The files of a release: their names, their signed list, downloads, and a coordinator's copies.
//!
//! This whole crate is internal to Manyhands: any release may change it.
//!
//! A release is a flat folder with a [`List`] of digests. A [`Source`] has one release, and may
//! have others in subfolders that are named after their versions.

mod download;
mod error;
mod installer;
mod key;
mod list;
pub mod names;
mod origin;
mod release;
mod source;
pub mod store;
#[cfg(test)]
mod testing;
mod version;

pub use self::download::Progress;
pub use self::error::ReleaseError;
pub use self::installer::install_script;
pub use self::key::Key;
pub use self::list::{List, Sha256, make_public};
pub use self::origin::Origin;
pub use self::release::Release;
pub use self::source::{Body, Folder, Source};
pub use self::version::{InvalidVersion, Version};
