//! Reads what this machine has prepared or compiled itself.

use std::fs::File;
use std::io;

use crate::disk_space::request_disk_space;
pub use crate::native::code_cache::entry_name;
use crate::native::program::{module_error, verify};
use crate::sealed::HASH_BYTES;
use crate::{HostError, Program, Sandbox, Unit, WarmError, WarmImage};

impl Sandbox {
    /// Like [`Self::load`], for a `digest` that this machine has got from preparing a module. The
    /// module is not prepared again.
    ///
    /// # Errors
    /// If the bytes are unreadable, or do not match the digest.
    pub fn load_prepared(
        &self,
        digest: &[u8; 32],
        read: impl FnOnce() -> io::Result<Vec<u8>>,
    ) -> Result<Program, HostError> {
        if let Some(module) = self.cached(digest) {
            return self.link(*digest, &module);
        }
        let bytes = read().map_err(module_error)?;
        verify(digest, &bytes)?;
        self.link(*digest, &self.compile(digest, bytes)?)
    }
}

impl WarmImage {
    /// Like [`Self::make`], for a file that counts against the disk quota.
    ///
    /// # Errors
    /// Also if the quota refuses.
    pub fn make_on_disk(program: &Program, unit: &Unit, file: File) -> Result<Self, WarmError> {
        Self::make_after(program, unit, file, request_disk_space)
    }
}

/// The content of a [sealed](crate::sealed) file's `bytes`, if their hash matches.
#[must_use]
pub fn sealed_content(bytes: &[u8]) -> Option<&[u8]> {
    let (content, hash) = bytes.split_last_chunk::<HASH_BYTES>()?;
    (blake3::hash(content) == *hash).then_some(content)
}
