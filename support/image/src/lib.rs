//! Images: the root file systems in which native jobs run. Internal to Manyhands.
//!
//! The scientist's machine [builds](ImageCache::build) an image from a conda environment, a folder
//! or a tar archive. A host [unpacks](unpack) it, and trusts nothing in it. [`format`] describes
//! the file.

mod archive;
mod cache;
mod conda;
mod error;
pub mod format;
mod pack;
mod relocate;
mod remove;
mod tree;
#[cfg(unix)]
mod unpack;

#[cfg(test)]
#[cfg(unix)]
mod tests;

pub use self::cache::{Image, ImageCache};
pub use self::error::ImageError;
pub use self::remove::remove_tree;
#[cfg(unix)]
pub use self::unpack::unpack;
