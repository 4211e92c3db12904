//! Garbage collection in a bucket. Only objects that the catalogue has doomed are deleted.

use manyhands_core::base::time::{Span, Timestamp};

use super::backend::{Result, Sweep};
use super::catalogue::{Object, State};
use super::{Remote, Swept};
use crate::clock;

/// An upload that has not finished after this time is collected.
const UPLOAD_MAX: Span = Span::hours(24);

/// Objects that are deleted between two checks of the owner.
pub(super) const BATCH: usize = 128;

/// Marks the objects that nothing refers to, and deletes those that were marked long enough ago.
pub(super) fn sweep(remote: &Remote, sweep: &Sweep<'_>) -> Result<Swept> {
    let (catalogue, cutoff) = (&remote.catalogue, clock::timestamp(sweep.before));
    let (mut swept, mut doomed) = (Swept::default(), Vec::new());
    catalogue.for_each("", |object| {
        let is_referred = (sweep.is_referred)(&object.digest);
        let is_doomed = match (object.state, object.unused_since, is_referred) {
            (State::Deleting, ..) => true,
            (State::Uploading, ..) => {
                catalogue.condemn(&object, Timestamp(cutoff.0.saturating_sub(UPLOAD_MAX.0)))?
            }
            (State::Live, Some(since), false) => {
                since <= cutoff && catalogue.condemn(&object, cutoff)?
            }
            (State::Live, None, true) => false,
            (State::Live, ..) => {
                catalogue.mark(&object.name, (!is_referred).then(clock::now))?;
                false
            }
        };
        if object.state == State::Live {
            if is_doomed { &mut swept.removed } else { &mut swept.left }.add(object.bytes);
        }
        doomed.extend(is_doomed.then_some(object));
        if doomed.len() == BATCH {
            delete(remote, &std::mem::take(&mut doomed), sweep.check_owner)?;
        }
        Ok(())
    })?;
    delete(remote, &doomed, sweep.check_owner)?;
    Ok(swept)
}

/// Deletes objects and their rows, and returns how many. One that cannot be deleted keeps its row,
/// so the next sweep tries again.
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
