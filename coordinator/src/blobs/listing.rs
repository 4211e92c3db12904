//! Compares a bucket with its catalogue, and settles the differences.

use std::collections::BTreeMap;
use std::time::Duration;

use manyhands_core::base::digest::Digest;

use super::backend::Result;
use super::bucket::repeating;
use super::catalogue::{Object, State};
use super::remote::{BLOBS, UPLOADS, parse_name};
use super::{Blobs, Remote, collect, concurrently};

/// A limit that only ends a hopeless comparison.
const DAY: Duration = Duration::from_secs(86_400);

/// How a bucket differs from its catalogue.
#[derive(Debug, Default)]
pub(crate) struct Differences {
    /// Live rows whose object is absent, or has another size.
    pub(crate) missing: Vec<Object>,
    /// Objects that have a name of ours and no row. An upload gets its row before its first byte,
    /// so none of these is under way.
    pub(crate) orphans: Vec<Object>,
}

/// Lists the bucket, also while it is in use.
pub(crate) fn compare(remote: &Remote) -> Result<Differences> {
    let mut listed = remote.bucket.list(BLOBS, usize::MAX)?;
    listed.append(&mut remote.bucket.list(UPLOADS, usize::MAX)?);
    let mut unlisted = Vec::new();
    remote.catalogue.for_each("", |object| {
        if listed.remove(&object.name) != Some(object.bytes) && object.state == State::Live {
            unlisted.push(object);
        }
        Ok(())
    })?;
    // Objects have been uploaded and deleted since the listing.
    let mut orphans: BTreeMap<_, _> = objects(listed).map(|it| (it.name.clone(), it)).collect();
    for deleted in absent(remote, orphans.values().cloned().collect(), DAY)? {
        orphans.remove(&deleted.name);
    }
    Ok(Differences {
        missing: absent(remote, unlisted, DAY)?,
        orphans: orphans.into_values().collect(),
    })
}

/// The objects with a name of ours in a listing, as if they were live.
pub(super) fn objects(listed: BTreeMap<String, u64>) -> impl Iterator<Item = Object> {
    listed.into_iter().filter_map(|(name, bytes)| {
        let digest = parse_name(&name)?;
        Some(Object { name, digest, bytes, state: State::Live, unused_since: None })
    })
}

/// Those objects of which the bucket says within `limit` that it lacks them, at least in that size.
pub(super) fn absent(
    remote: &Remote,
    objects: Vec<Object>,
    limit: Duration,
) -> Result<Vec<Object>> {
    let sizes = remote.bucket.sizes(objects.iter().map(|object| object.name.as_str()), limit)?;
    let absent = objects.into_iter().zip(sizes).filter(|(it, size)| *size != Some(it.bytes));
    Ok(absent.map(|(object, _)| object).collect())
}

/// Verifies the orphans whose blob is wanted and not held, and makes them live. They leave
/// `orphans`. Returns their number.
pub(crate) fn adopt(
    remote: &Remote,
    orphans: &mut Vec<Object>,
    is_wanted: impl Fn(&Digest) -> bool,
) -> Result<usize> {
    let wanted: Vec<Object> =
        orphans.extract_if(.., |it| it.name.starts_with(BLOBS) && is_wanted(&it.digest)).collect();
    let adopt = |object: &Object| -> Result<bool> {
        Ok(remote.object(&object.digest)?.is_none()
            && repeating(|| remote.read(object, &mut |_| Ok(())))? == Some(true)
            && remote.catalogue.adopt([object.clone()])? > 0)
    };
    let before = orphans.len();
    concurrently(&wanted, super::bucket::REQUESTS_AT_ONCE, adopt, |object, is_adopted| {
        is_adopted.map(|is_adopted| orphans.extend((!is_adopted).then(|| object.clone())))
    })?;
    Ok(wanted.len() - (orphans.len() - before))
}

/// Deletes orphans, if this database owns them. Returns how many were deleted.
pub(crate) fn delete(blobs: &Blobs, remote: &Remote, orphans: &[Object]) -> Result<usize> {
    let batches = orphans.chunks(collect::BATCH);
    batches.map(|batch| collect::delete(remote, batch, &|| blobs.confirm_owner())).sum()
}
