//! Blobs in a bucket: uploads, verified downloads and garbage collection.
//!
//! An object is named `blobs/DIGEST.RANDOM`. A name is never used twice, so a late deletion cannot
//! hit a newer upload of the same blob. Only objects that the catalogue has doomed are deleted.

use std::collections::BTreeMap;
use std::fs::File;
use std::io;

use http::Method;
use manyhands_core::base::digest::Digest;
use manyhands_core::base::time::{Span, Timestamp};
use manyhands_proto::identity::PublicKey;

use super::bucket::{Bucket, BucketUrl, interrupted, repeating};
use super::catalogue::{Catalogue, Object, State};
use super::{BlobError, Swept};
use crate::clock;

/// The object that names the grid which uses this prefix.
const MARKER: &str = "grid";

/// The folders of blobs, and of presigned uploads that are not verified yet.
const BLOBS: &str = "blobs";
const UPLOADS: &str = "uploads";

/// An upload that has not finished after this time is collected.
const UPLOAD_MAX: Span = Span::hours(24);

/// S3 takes no more in one request.
const PUT_BYTES_MAX: u64 = 5 << 30;

/// A bucket and its catalogue. All calls block.
#[derive(Debug)]
pub(crate) struct Remote {
    bucket: Bucket,
    pub(super) catalogue: Catalogue,
    grid: PublicKey,
}

impl Remote {
    /// Connects, and checks that the prefix is this grid's. An unused prefix is claimed, unless the
    /// catalogue expects objects in it.
    pub(crate) fn open(
        url: &BucketUrl,
        catalogue: Catalogue,
        grid: PublicKey,
    ) -> Result<Self, BlobError> {
        let remote = Self { bucket: Bucket::new(url)?, catalogue, grid };
        if remote.marker()?.is_none() && remote.is_empty()? {
            remote.bucket.put(MARKER, format!("{grid}\n").into())?;
        }
        remote.check_marker()?;
        Ok(remote)
    }

    /// Whether the catalogue has no blobs.
    pub(crate) fn is_empty(&self) -> Result<bool, BlobError> {
        Ok(self.catalogue.stats()?.blobs == 0)
    }

    fn marker(&self) -> Result<Option<Vec<u8>>, BlobError> {
        repeating(|| {
            let mut text = Vec::new();
            let is_there = self.bucket.get(MARKER, &mut |bytes| {
                text.extend(bytes.iter().take(256_usize.saturating_sub(text.len())));
                Ok(())
            });
            Ok(is_there?.then_some(text))
        })
    }

    fn check_marker(&self) -> Result<(), BlobError> {
        let cause = match self.marker()? {
            Some(text) if text.trim_ascii() == self.grid.to_string().as_bytes() => return Ok(()),
            Some(_) => "belongs to another grid: choose another prefix",
            None => "does not have this grid's objects: check AWS_ENDPOINT_URL",
        };
        Err(io::Error::other(format!("{} {cause}", self.bucket.url)).into())
    }

    /// Fills a catalogue that was lost from the bucket's listing.
    pub(crate) fn rebuild_catalogue_if_empty(&self) -> Result<(), BlobError> {
        if !self.is_empty()? {
            return Ok(());
        }
        let objects = self.bucket.list(BLOBS)?.into_iter().filter_map(|(name, bytes)| {
            let digest = name.split(['/', '.']).nth(1)?.parse().ok()?;
            Some((name, digest, bytes))
        });
        self.catalogue.adopt(objects)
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

    /// Passes a blob's bytes to `take`. They are the blob's only if this succeeds.
    ///
    /// An object that is missing or damaged leaves the catalogue, so that the blob is uploaded
    /// again. Nothing is deleted from the bucket.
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
        // A wrong server has none of the objects, and they are not lost for that.
        self.check_marker()?;
        tracing::error!(object = object.name, "an object in the bucket is damaged or missing");
        self.catalogue.remove(&object.name)?;
        Err(error)
    }

    /// Whether the object has its size and digest; `None` if it does not exist.
    fn read(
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

    /// The live blobs that the bucket does not list with their size.
    pub(super) fn unlisted(&self) -> Result<Vec<Digest>, BlobError> {
        let (listed, mut found) = (self.bucket.list(BLOBS)?, Vec::new());
        self.catalogue.for_each(BLOBS, |Object { name, digest, bytes, state, .. }| {
            found.extend(
                (state == State::Live && !listed.contains(&(name, bytes))).then_some(digest),
            );
            Ok(())
        })?;
        Ok(found)
    }

    /// Marks the objects that nothing refers to, and deletes those marked at `cutoff` or earlier.
    pub(super) fn sweep(
        &self,
        cutoff: Timestamp,
        referred: impl Fn(&Digest) -> bool,
    ) -> Result<Swept, BlobError> {
        let mut swept = Swept::default();
        self.catalogue.for_each("", |object| {
            let is_doomed = match (object.state, object.unused_since, referred(&object.digest)) {
                (State::Deleting, ..) => true,
                (State::Uploading, ..) => self
                    .catalogue
                    .condemn(&object, Timestamp(cutoff.0.saturating_sub(UPLOAD_MAX.0)))?,
                (State::Live, Some(since), false) => {
                    since <= cutoff && self.catalogue.condemn(&object, cutoff)?
                }
                (State::Live, None, true) => false,
                (State::Live, _, is_referred) => {
                    self.catalogue.mark(&object.name, (!is_referred).then(clock::now))?;
                    false
                }
            };
            if is_doomed {
                self.bucket.delete(&object.name)?;
                self.catalogue.remove(&object.name)?;
            }
            if object.state == State::Live {
                let stats = if is_doomed { &mut swept.removed } else { &mut swept.left };
                stats.blobs += 1;
                stats.bytes += object.bytes;
            }
            Ok(())
        })?;
        Ok(swept)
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
        let is_intact = self.bucket.copy(name, &copy.name)?
            && repeating(|| self.read(&copy, &mut |_| Ok(())))? == Some(true);
        if is_intact {
            self.finish(&copy.name, copy.digest)?;
        }
        // Its row stays, so that a sweep also deletes what is written to the URL later.
        drop(self.bucket.delete(name));
        Ok(is_intact)
    }
}
