//! Compares a bucket's listing with its catalogue, and resolves the differences.

use std::collections::BTreeMap;
use std::time::Duration;

use manyhands_core::base::digest::Digest;

use super::bucket::{CONCURRENT_REQUESTS, retry_read};
use super::catalogue::{Object, State};
use super::collect;
use super::error::Result;
use super::parallel::run_parallel;
use super::remote::{BLOBS, Remote, UPLOADS, parse_listing};

/// A timeout that is long enough for any bucket.
const NO_TIMEOUT: Duration = Duration::from_secs(86_400);

/// How a bucket differs from its catalogue.
#[derive(Debug, Default)]
pub(crate) struct Differences {
    /// Live rows whose object is absent, or has another size.
    pub(crate) missing: Vec<Object>,
    /// Objects with a valid name and no row. An upload gets its row before its first byte, so these
    /// are not uploads in progress.
    pub(crate) orphans: Vec<Object>,
}

/// Lists the bucket, also while it is in use.
pub(crate) fn compare(remote: &Remote) -> Result<Differences> {
    let mut listing = remote.bucket.list(BLOBS, usize::MAX)?;
    listing.append(&mut remote.bucket.list(UPLOADS, usize::MAX)?);
    let mut unlisted = Vec::new();
    remote.catalogue.for_each("", |object| {
        if listing.remove(&object.name) != Some(object.bytes) && object.state == State::Live {
            unlisted.push(object);
        }
        Ok(())
    })?;
    // Objects may have been uploaded or deleted since the listing, so check each difference again.
    let mut orphans: BTreeMap<_, _> =
        parse_listing(listing).map(|row| (row.name.clone(), row)).collect();
    for deleted in absent(remote, orphans.values().cloned().collect(), NO_TIMEOUT)? {
        orphans.remove(&deleted.name);
    }
    let missing = absent(remote, unlisted, NO_TIMEOUT)?;
    Ok(Differences { missing, orphans: orphans.into_values().collect() })
}

/// The objects that are confirmed missing or of the wrong size within `limit`.
pub(super) fn absent(
    remote: &Remote,
    objects: Vec<Object>,
    limit: Duration,
) -> Result<Vec<Object>> {
    let sizes = remote.bucket.sizes(objects.iter().map(|object| object.name.as_str()), limit)?;
    let absent = objects.into_iter().zip(sizes).filter(|(row, size)| *size != Some(row.bytes));
    Ok(absent.map(|(object, _)| object).collect())
}

/// Verifies the orphans whose blob is needed and missing, makes them live, and removes them from
/// `orphans`. Returns their number.
pub(crate) fn adopt(
    remote: &Remote,
    orphans: &mut Vec<Object>,
    is_needed: impl Fn(&Digest) -> bool,
) -> Result<usize> {
    let needed: Vec<Object> = orphans
        .extract_if(.., |row| row.name.starts_with(BLOBS) && is_needed(&row.digest))
        .collect();
    let adopt = |object: &Object| -> Result<bool> {
        Ok(remote.object(&object.digest)?.is_none()
            && retry_read(|| remote.read(object, &mut |_| Ok(())))? == Some(true)
            && remote.catalogue.adopt([object.clone()])? > 0)
    };
    let before = orphans.len();
    run_parallel(&needed, CONCURRENT_REQUESTS, adopt, |object, is_adopted| {
        is_adopted.map(|is_adopted| orphans.extend((!is_adopted).then(|| object.clone())))
    })?;
    Ok(needed.len() - (orphans.len() - before))
}

/// Deletes orphans while `check_owner` succeeds. Returns how many were deleted.
pub(crate) fn delete(
    remote: &Remote,
    orphans: &[Object],
    check_owner: &dyn Fn() -> Result<()>,
) -> Result<usize> {
    orphans.chunks(collect::BATCH).map(|batch| collect::delete(remote, batch, check_owner)).sum()
}
