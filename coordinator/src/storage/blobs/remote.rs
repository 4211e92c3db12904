//! Blobs in a bucket: uploads and verified downloads.
//!
//! An object is named `blobs/DIGEST.RANDOM`. A name is never used twice, so a late deletion cannot
//! hit a newer upload of the same blob.

use std::collections::BTreeMap;
use std::fs::File;
use std::io;

use http::Method;
use manyhands_core::base::digest::Digest;
use manyhands_proto::identity::PublicKey;

use super::bucket::{Bucket, interrupted, retry_read};
use super::catalogue::{Catalogue, Object, State};
use super::error::{BlobError, Result, Sink};
use crate::clock;
use crate::config::BucketUrl;

/// The object that identifies the grid that uses this prefix.
const MARKER: &str = "grid";

/// The folders of blobs, and of presigned uploads that are not verified yet.
pub(super) const BLOBS: &str = "blobs";
pub(super) const UPLOADS: &str = "uploads";

/// How many objects are sampled to recognise a prefix that has lost its marker.
const SAMPLE: usize = 100;

/// S3's size limit for a single PUT.
const PUT_BYTES_MAX: u64 = 5 << 30;

/// A bucket and its catalogue. All calls block.
#[derive(Debug)]
pub(crate) struct Remote {
    pub(super) bucket: Bucket,
    pub(crate) catalogue: Catalogue,
    grid: PublicKey,
}

impl Remote {
    /// Creates a client without sending a request.
    pub(crate) fn new(url: &BucketUrl, catalogue: Catalogue, grid: PublicKey) -> Result<Self> {
        Ok(Self { bucket: Bucket::new(url)?, catalogue, grid })
    }

    /// Checks that the prefix belongs to this grid. Claims an unused prefix, unless the catalogue
    /// expects objects in it.
    pub(crate) fn open(self) -> Result<Self> {
        if !self.catalogue.has_blobs()? {
            self.restore_marker()?;
        }
        self.check_marker().map(|()| self)
    }

    /// Writes the marker if there is none.
    pub(crate) fn restore_marker(&self) -> Result<()> {
        match self.bucket.get_small(MARKER)? {
            Some(_) => Ok(()),
            None => self.bucket.put(MARKER, format!("{}\n", self.grid).into()),
        }
    }

    pub(crate) fn check_marker(&self) -> Result<()> {
        let cause = match self.bucket.get_small(MARKER)? {
            Some(text) if text.trim_ascii() == self.grid.to_string().as_bytes() => return Ok(()),
            Some(_) => "belongs to another grid: choose another bucket or prefix",
            None if self.has_known_object()? => return Ok(()),
            None => {
                "has none of this grid's files: check its name and AWS_ENDPOINT_URL; if the \
                 files are lost, run `manyhands coordinator reconcile --take-over`"
            }
        };
        Err(io::Error::other(format!("{} {cause}", self.bucket.url)).into())
    }

    /// Object names are random, so any name that is in the catalogue identifies the grid.
    fn has_known_object(&self) -> Result<bool> {
        for name in self.bucket.list(BLOBS, SAMPLE)?.keys() {
            if self.catalogue.by_name(name)?.is_some() {
                return Ok(true);
            }
        }
        Ok(false)
    }

    /// Rebuilds a lost catalogue from the bucket's listing.
    pub(crate) fn rebuild_catalogue_if_empty(&self) -> Result<()> {
        if !self.catalogue.has_blobs()? {
            self.catalogue.adopt(parse_listing(self.bucket.list(BLOBS, usize::MAX)?))?;
        }
        Ok(())
    }

    /// Removes lost objects from the catalogue, so that their blobs are uploaded again. Nothing is
    /// deleted from the bucket.
    pub(crate) fn drop_lost(&self, objects: &[Object]) -> Result<()> {
        if !objects.is_empty() {
            // A misconfigured endpoint has none of the objects, which must not count as a loss.
            self.check_marker()?;
        }
        objects.iter().try_for_each(|object| {
            tracing::error!(object = object.name, "an object in the bucket is damaged or missing");
            self.catalogue.remove(&object.name)
        })
    }

    pub(super) fn object(&self, digest: &Digest) -> Result<Option<Object>> {
        Ok(self.catalogue.live(&[*digest])?.pop())
    }

    /// The sizes of the stored blobs among `digests`. Restarts their grace period.
    pub(super) fn mark_used(&self, digests: &[Digest]) -> Result<BTreeMap<Digest, u64>> {
        let mut sizes = BTreeMap::new();
        for object in self.catalogue.live(digests)? {
            if object.unused_since.is_none() || self.catalogue.mark(&object.name, None)? {
                sizes.insert(object.digest, object.bytes);
            }
        }
        Ok(sizes)
    }

    /// The live blobs whose digests start with these hexadecimal digits.
    pub(super) fn digests(&self, start: &str) -> Result<Vec<Digest>> {
        let mut digests = Vec::new();
        self.catalogue.for_each(&format!("{BLOBS}/{start}"), |object| {
            digests.extend((object.state == State::Live).then_some(object.digest));
            Ok(())
        })?;
        Ok(digests)
    }

    /// Stores a verified file.
    pub(super) fn upload(&self, digest: Digest, bytes: u64, file: &File) -> Result<()> {
        if self.mark_used(&[digest])?.is_empty() {
            let name = self.begin(BLOBS, digest, bytes)?;
            self.bucket.put_file(&name, file, bytes)?;
            self.finish(&name, digest)?;
        }
        Ok(())
    }

    fn begin(&self, folder: &str, digest: Digest, bytes: u64) -> Result<String> {
        let name = format!("{folder}/{digest}.{}", clock::fresh_token().map_err(io::Error::other)?);
        self.catalogue.begin(&name, digest, bytes, clock::engine::now())?;
        Ok(name)
    }

    /// Makes an upload live. If the blob was stored meanwhile, a sweep deletes the duplicate.
    fn finish(&self, name: &str, digest: Digest) -> Result<()> {
        let finished = self.catalogue.finish(name);
        if matches!(finished, Ok(true)) || !self.mark_used(&[digest])?.is_empty() {
            return Ok(());
        }
        finished?;
        Err(io::Error::other("the upload took too long: try again").into())
    }

    /// Streams a blob to `sink`. The bytes are verified only if this succeeds. An object counts as
    /// lost after two bad reads.
    pub(super) fn download(&self, object: &Object, sink: Sink<'_>) -> Result<()> {
        if self.read(object, sink)? == Some(true) {
            return Ok(());
        }
        let error = match self.read(object, &mut |_| Ok(()))? {
            Some(true) => return Err(interrupted("S3 returned corrupt data")),
            Some(false) => BlobError::Damaged(object.digest),
            None => BlobError::NotHeld(object.digest),
        };
        self.drop_lost(std::slice::from_ref(object))?;
        Err(error)
    }

    /// Streams an object, and returns whether its size and digest match, or `None` if it is
    /// missing.
    pub(super) fn read(&self, object: &Object, sink: Sink<'_>) -> Result<Option<bool>> {
        let mut hasher = blake3::Hasher::new();
        let exists =
            self.bucket.get(&object.name, &mut |bytes| match hasher.update(bytes).count() {
                count if count <= object.bytes => sink(bytes),
                received => Err(BlobError::Size { declared: object.bytes, received }),
            });
        let is_intact = hasher.count() == object.bytes && hasher.finalize() == object.digest.0;
        match exists {
            Err(BlobError::Size { .. }) => Ok(Some(false)),
            exists => Ok(exists?.then_some(is_intact)),
        }
    }

    /// A temporary URL from which anybody can read the blob.
    pub(crate) fn presign_get(&self, digest: &Digest) -> Result<Option<String>> {
        let object = self.object(digest)?;
        object.map(|object| self.bucket.presign(Method::GET, &object.name)).transpose()
    }

    /// A URL to which a blob can be written, and the name for [`Remote::finish_put`].
    pub(crate) fn presign_put(
        &self,
        digest: Digest,
        bytes: u64,
    ) -> Result<Option<(String, String)>> {
        if bytes > PUT_BYTES_MAX {
            return Ok(None);
        }
        let name = self.begin(UPLOADS, digest, bytes)?;
        Ok(Some((self.bucket.presign(Method::PUT, &name)?, name)))
    }

    /// Stores a presigned upload, and returns whether it had the declared digest. It is copied
    /// before it is verified, because its URL can still overwrite it. `on_verified` runs before the
    /// blob can be read.
    pub(crate) fn finish_put(
        &self,
        name: &str,
        on_verified: impl FnOnce(Digest) -> Result<()>,
    ) -> Result<bool> {
        let upload = self.catalogue.by_name(name)?.filter(|row| row.name.starts_with(UPLOADS));
        let Some(upload) = upload else { return Ok(false) };
        let copy = Object { name: self.begin(BLOBS, upload.digest, upload.bytes)?, ..upload };
        let is_intact = self.bucket.copy(name, &copy.name, copy.bytes)?
            && retry_read(|| self.read(&copy, &mut |_| Ok(())))? == Some(true);
        if is_intact {
            on_verified(copy.digest)?;
            self.finish(&copy.name, copy.digest)?;
        }
        // Its row stays, so that a sweep also deletes what is written to the URL later.
        drop(self.bucket.delete_all([name]));
        Ok(is_intact)
    }
}

/// Converts the validly named entries of a listing to live rows.
pub(super) fn parse_listing(listing: BTreeMap<String, u64>) -> impl Iterator<Item = Object> {
    listing.into_iter().filter_map(|(name, bytes)| {
        let digest = parse_name(&name)?;
        Some(Object { name, digest, bytes, state: State::Live, unused_since: None })
    })
}

/// The digest in an object's name, if the name has the grid's format.
fn parse_name(name: &str) -> Option<Digest> {
    let (digest, token) = name.split_once('/')?.1.split_once('.')?;
    let is_token = token.len() == 32 && token.bytes().all(|byte| byte.is_ascii_hexdigit());
    digest.parse().ok().filter(|_| is_token)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn foreign_object_names_are_not_parsed() {
        let (digest, token) = (Digest::of(b"x"), clock::fresh_token().unwrap());
        assert_eq!(parse_name(&format!("blobs/{digest}.{token}")), Some(digest));
        for end in ["", ".txt", &format!(".{token}.copy")] {
            assert_eq!(parse_name(&format!("blobs/{digest}{end}")), None, "{end}");
        }
        assert_eq!(parse_name(&format!("blobs/old/{digest}.{token}")), None);
    }
}
