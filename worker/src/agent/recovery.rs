//! Decodes what an earlier process left in the spool, and pins the blobs that it names.

use std::sync::Arc;

use manyhands_core::unit::replica::CheckpointRef;
use manyhands_core::worker::protocol::{Grant, Recovered, Report};
use manyhands_core::worker::selfchosen::is_unnumbered;
use manyhands_proto::identity::Identity;

use super::resources::Native;
use crate::cache::{Cache, CacheError};
use crate::spool::{Held, Restored};

/// Must run before anything else asks the cache for space. A row that is not valid becomes a host
/// error, which makes the coordinator lease the unit again and removes the row.
pub(super) async fn recover(
    restored: Restored,
    cache: &Cache,
    identity: &Identity,
) -> Result<Recovered<Native>, CacheError> {
    let Restored { enrolment: _, jobs, held, reports, retained } = restored;
    if !(held.is_empty() && reports.is_empty()) {
        let (leases, reports) = (held.len(), reports.len());
        tracing::info!(leases, reports, "continuing with what an earlier process left");
    }
    let jobs = jobs.into_iter().filter_map(|job| job.try_into().ok()).collect();
    let mut recovered = Recovered { jobs, retained, ..Recovered::default() };
    let invalid = |replica, error| Report::host_error(replica, &format!("the spool: {error}"));
    for (replica, report) in reports {
        let mut report = Report::try_from(report).unwrap_or_else(|error| invalid(replica, error));
        if let Some(manifest) = report.manifest.filter(|_| is_unnumbered(replica)) {
            report.salt = Some(Box::new(identity.seal_salt(&manifest, replica.unit.index)));
        }
        let mut blobs = Vec::new();
        for digest in report.blobs() {
            blobs.extend(cache.get(digest).await?.map(Arc::new));
        }
        recovered.reports.push((report, blobs));
    }
    for Held { replica, lease, checkpoint } in held {
        match Grant::try_from(lease) {
            Ok(grant) => recovered.leases.push(grant),
            Err(error) => recovered.reports.push((invalid(replica, error), Vec::new())),
        }
        if let Some(checkpoint) = checkpoint.and_then(|it| CheckpointRef::try_from(it).ok())
            && let Some(pin) = cache.get(checkpoint.digest).await?
        {
            recovered.checkpoints.push((replica, checkpoint, Arc::new(pin)));
        }
    }
    Ok(recovered)
}
