//! Garbage collection in a bucket. An object is deleted only after it has been *condemned*:
//! irreversibly marked for deletion in the catalogue.

use manyhands_core::base::time::{Span, Timestamp};

use super::catalogue::{Object, State};
use super::error::Result;
use super::remote::Remote;
use super::stats::{Sweep, Swept};
use crate::clock;

/// An upload that has not finished after this time is collected.
const UPLOAD_MAX: Span = Span::hours(24);

/// Objects that are deleted between two checks of the owner.
pub(super) const BATCH: usize = 128;

/// Marks unreferenced objects, and deletes those that were marked long enough ago.
pub(super) fn sweep(remote: &Remote, sweep: &Sweep<'_>) -> Result<Swept> {
    let (catalogue, cutoff) = (&remote.catalogue, clock::timestamp(sweep.before));
    let (mut swept, mut condemned) = (Swept::default(), Vec::new());
    catalogue.for_each("", |object| {
        let is_referenced = (sweep.is_referenced)(&object.digest);
        let is_condemned = match (object.state, object.unused_since, is_referenced) {
            (State::Deleting, ..) => true,
            (State::Uploading, ..) => {
                catalogue.condemn(&object, Timestamp(cutoff.0.saturating_sub(UPLOAD_MAX.0)))?
            }
            // A later time is from a clock that was wrong.
            (State::Live, Some(since), false) if since <= clock::engine::now() => {
                since <= cutoff && catalogue.condemn(&object, cutoff)?
            }
            (State::Live, None, true) => false,
            (State::Live, ..) => {
                catalogue.mark(&object.name, (!is_referenced).then(clock::engine::now))?;
                false
            }
        };
        if object.state == State::Live {
            if is_condemned { &mut swept.removed } else { &mut swept.left }.add(object.bytes);
        }
        condemned.extend(is_condemned.then_some(object));
        if condemned.len() == BATCH {
            delete(remote, &std::mem::take(&mut condemned), sweep.check_owner)?;
        }
        Ok(())
    })?;
    delete(remote, &condemned, sweep.check_owner)?;
    Ok(swept)
}

/// Deletes objects and their rows, and returns how many. If a deletion fails, the row stays, so the
/// next sweep retries.
pub(super) fn delete(
    remote: &Remote,
    objects: &[Object],
    check_owner: &dyn Fn() -> Result<()>,
) -> Result<usize> {
    if objects.is_empty() {
        return Ok(0);
    }
    check_owner()?;
    let (mut deleted, mut failure) = (0, None);
    let names = objects.iter().map(|object| object.name.as_str());
    for (object, outcome) in objects.iter().zip(remote.bucket.delete_all(names)) {
        match outcome {
            Ok(()) => {
                remote.catalogue.remove(&object.name)?;
                deleted += 1;
            }
            Err(error) => failure = Some(error),
        }
    }
    if let Some(error) = failure {
        tracing::warn!(objects = objects.len() - deleted, %error, "cannot delete unused objects");
    }
    Ok(deleted)
}
