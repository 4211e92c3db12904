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

use super::bucket::{Bucket, BucketUrl, interrupted, repeating};
use super::catalogue::{Catalogue, Object, State};
use super::{BlobError, listing};
use crate::clock;

/// The object that names the grid which uses this prefix.
const MARKER: &str = "grid";

/// The folders of blobs, and of presigned uploads that are not verified yet.
pub(super) const BLOBS: &str = "blobs";
pub(super) const UPLOADS: &str = "uploads";

/// Objects that are looked at to recognise a prefix that has lost its marker.
const SAMPLE: usize = 100;

/// S3 takes no more in one request.
const PUT_BYTES_MAX: u64 = 5 << 30;

/// A bucket and its catalogue. All calls block.
#[derive(Debug)]
pub(crate) struct Remote {
    pub(super) bucket: Bucket,
    pub(crate) catalogue: Catalogue,
    grid: PublicKey,
}

impl Remote {
    /// A client that has sent nothing yet.
    pub(crate) fn new(
        url: &BucketUrl,
        catalogue: Catalogue,
        grid: PublicKey,
    ) -> Result<Self, BlobError> {
        Ok(Self { bucket: Bucket::new(url)?, catalogue, grid })
    }

    /// Checks that the prefix is this grid's. An unused one is marked as such, unless the catalogue
    /// expects objects in it.
    pub(crate) fn open(self) -> Result<Self, BlobError> {
        if !self.catalogue.has_blobs()? {
            self.restore_marker()?;
        }
        self.check_marker().map(|()| self)
    }

    /// Writes the marker if there is none.
    pub(crate) fn restore_marker(&self) -> Result<(), BlobError> {
        match self.bucket.get_small(MARKER)? {
            Some(_) => Ok(()),
            None => self.bucket.put(MARKER, format!("{}\n", self.grid).into()),
        }
    }

    pub(crate) fn check_marker(&self) -> Result<(), BlobError> {
        let cause = match self.bucket.get_small(MARKER)? {
            Some(text) if text.trim_ascii() == self.grid.to_string().as_bytes() => return Ok(()),
            Some(_) => "belongs to another grid: choose another prefix",
            None if self.has_known_object()? => return Ok(()),
            None => {
                "has none of this grid's objects: check its name and AWS_ENDPOINT_URL; if they are \
                 lost, run `manyhands coordinator reconcile --take-over`"
            }
        };
        Err(io::Error::other(format!("{} {cause}", self.bucket.url)).into())
    }

    /// Names are random, so one that the catalogue knows identifies the grid.
    fn has_known_object(&self) -> Result<bool, BlobError> {
        for name in self.bucket.list(BLOBS, SAMPLE)?.keys() {
            if self.catalogue.by_name(name)?.is_some() {
                return Ok(true);
            }
        }
        Ok(false)
    }

    /// Fills a catalogue that was lost from the bucket's listing.
    pub(crate) fn rebuild_catalogue_if_empty(&self) -> Result<(), BlobError> {
        if !self.catalogue.has_blobs()? {
            self.catalogue.adopt(listing::objects(self.bucket.list(BLOBS, usize::MAX)?))?;
        }
        Ok(())
    }

    /// Removes lost objects from the catalogue, so that their blobs are uploaded again. Nothing is
    /// deleted from the bucket.
    pub(crate) fn drop_lost(&self, objects: &[Object]) -> Result<(), BlobError> {
        if !objects.is_empty() {
            // A wrong server has none of the objects, and they are not lost for that.
            self.check_marker()?;
        }
        objects.iter().try_for_each(|object| {
            tracing::error!(object = object.name, "an object in the bucket is damaged or missing");
            self.catalogue.remove(&object.name)
        })
    }

    pub(super) fn object(&self, digest: &Digest) -> Result<Option<Object>, BlobError> {
        Ok(self.catalogue.live(&[*digest])?.pop())
    }

    /// The sizes of those blobs that exist. Their grace period starts again.
    pub(super) fn keep(&self, digests: &[Digest]) -> Result<BTreeMap<Digest, u64>, BlobError> {
        let mut held = BTreeMap::new();
        for object in self.catalogue.live(digests)? {
            if object.unused_since.is_none() || self.catalogue.mark(&object.name, None)? {
                held.insert(object.digest, object.bytes);
            }
        }
        Ok(held)
    }

    /// The live blobs whose digests start with these hexadecimal digits.
    pub(super) fn digests(&self, start: &str) -> Result<Vec<Digest>, BlobError> {
        let mut found = Vec::new();
        self.catalogue.for_each(&format!("{BLOBS}/{start}"), |object| {
            found.extend((object.state == State::Live).then_some(object.digest));
            Ok(())
        })?;
        Ok(found)
    }

    /// Stores a verified file.
    pub(super) fn upload(&self, digest: Digest, bytes: u64, file: &File) -> Result<(), BlobError> {
        if self.keep(&[digest])?.is_empty() {
            let name = self.begin(BLOBS, digest, bytes)?;
            self.bucket.put_file(&name, file, bytes)?;
            self.finish(&name, digest)?;
        }
        Ok(())
    }

    fn begin(&self, folder: &str, digest: Digest, bytes: u64) -> Result<String, BlobError> {
        let name = format!("{folder}/{digest}.{}", clock::fresh_token().map_err(io::Error::other)?);
        self.catalogue.begin(&name, digest, bytes, clock::now())?;
        Ok(name)
    }

    /// If another upload of the same blob has won, a sweep collects this one.
    fn finish(&self, name: &str, digest: Digest) -> Result<(), BlobError> {
        let finished = self.catalogue.finish(name);
        if matches!(finished, Ok(true)) || !self.keep(&[digest])?.is_empty() {
            return Ok(());
        }
        finished?;
        Err(io::Error::other("the upload took too long: repeat it").into())
    }

    /// Passes a blob's bytes to `take`. They are the blob's only if this succeeds. An object that
    /// is read badly twice is lost.
    pub(super) fn download(
        &self,
        object: &Object,
        take: &mut dyn FnMut(&[u8]) -> Result<(), BlobError>,
    ) -> Result<(), BlobError> {
        if self.read(object, take)? == Some(true) {
            return Ok(());
        }
        let error = match self.read(object, &mut |_| Ok(()))? {
            Some(true) => return Err(interrupted("S3 sent wrong bytes")),
            Some(false) => BlobError::Damaged(object.digest),
            None => BlobError::NotHeld(object.digest),
        };
        self.drop_lost(std::slice::from_ref(object))?;
        Err(error)
    }

    /// Whether the object has its size and digest; `None` if it does not exist.
    pub(super) fn read(
        &self,
        object: &Object,
        take: &mut dyn FnMut(&[u8]) -> Result<(), BlobError>,
    ) -> Result<Option<bool>, BlobError> {
        let mut hasher = blake3::Hasher::new();
        let is_there =
            self.bucket.get(&object.name, &mut |bytes| match hasher.update(bytes).count() {
                count if count <= object.bytes => take(bytes),
                received => Err(BlobError::Size { declared: object.bytes, received }),
            });
        let is_intact = hasher.count() == object.bytes && hasher.finalize() == object.digest.0;
        match is_there {
            Err(BlobError::Size { .. }) => Ok(Some(false)),
            is_there => Ok(is_there?.then_some(is_intact)),
        }
    }

    /// A URL from which anybody can read the blob for a while.
    pub(crate) fn presign_get(&self, digest: &Digest) -> Result<Option<String>, BlobError> {
        let object = self.object(digest)?;
        object.map(|object| self.bucket.presign(Method::GET, &object.name)).transpose()
    }

    /// A URL to which a blob can be written, and the name for [`Remote::finish_put`].
    pub(crate) fn presign_put(
        &self,
        digest: Digest,
        bytes: u64,
    ) -> Result<Option<(String, String)>, BlobError> {
        if bytes > PUT_BYTES_MAX {
            return Ok(None);
        }
        let name = self.begin(UPLOADS, digest, bytes)?;
        Ok(Some((self.bucket.presign(Method::PUT, &name)?, name)))
    }

    /// Stores a presigned upload. It is copied before it is verified, because its URL can still be
    /// used to overwrite it. Says whether it had the announced digest.
    pub(crate) fn finish_put(&self, name: &str) -> Result<bool, BlobError> {
        let upload = self.catalogue.by_name(name)?.filter(|it| it.name.starts_with(UPLOADS));
        let Some(upload) = upload else { return Ok(false) };
        let copy = Object { name: self.begin(BLOBS, upload.digest, upload.bytes)?, ..upload };
        let is_intact = self.bucket.copy(name, &copy.name, copy.bytes)?
            && repeating(|| self.read(&copy, &mut |_| Ok(())))? == Some(true);
        if is_intact {
            self.finish(&copy.name, copy.digest)?;
        }
        // Its row stays, so that a sweep also deletes what is written to the URL later.
        drop(self.bucket.delete_all([name]));
        Ok(is_intact)
    }
}

/// The digest in an object's name, if the name is one of ours.
pub(super) fn parse_name(name: &str) -> Option<Digest> {
    let (digest, token) = name.split_once('/')?.1.split_once('.')?;
    let is_token = token.len() == 32 && token.bytes().all(|it| it.is_ascii_hexdigit());
    digest.parse().ok().filter(|_| is_token)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn objects_that_others_wrote_have_no_digest() {
        let (digest, token) = (Digest::of(b"x"), clock::fresh_token().unwrap());
        assert_eq!(parse_name(&format!("blobs/{digest}.{token}")), Some(digest));
        for end in ["", ".txt", &format!(".{token}.copy")] {
            assert_eq!(parse_name(&format!("blobs/{digest}{end}")), None, "{end}");
        }
        assert_eq!(parse_name(&format!("blobs/old/{digest}.{token}")), None);
    }
}
