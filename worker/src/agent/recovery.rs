//! Decodes the spool's contents at startup, and pins the blobs that they reference.

use std::sync::Arc;

use manyhands_core::unit::replica::CheckpointRef;
use manyhands_core::worker::protocol::{Grant, Recovered, Report};
use manyhands_core::worker::self_assign::is_unnumbered;
use manyhands_proto::identity::Identity;

use super::resources::Native;
use crate::cache::{Cache, CacheError};
use crate::spool::{Restored, StoredLease};

/// Must run before anything else reserves cache space. An invalid row becomes a host error, which
/// removes the row and makes the coordinator lease the unit again.
pub(super) async fn recover(
    restored: Restored,
    cache: &Cache,
    identity: &Identity,
) -> Result<Recovered<Native>, CacheError> {
    let Restored { enrolment: _, jobs, leases, reports, retained } = restored;
    if !(leases.is_empty() && reports.is_empty()) {
        let (leases, reports) = (leases.len(), reports.len());
        tracing::info!(leases, reports, "resuming work from the previous run");
    }
    let jobs = jobs.into_iter().filter_map(|job| job.try_into().ok()).collect();
    let mut recovered = Recovered { jobs, retained, ..Recovered::default() };
    let invalid =
        |replica, error| Report::host_error(replica, &format!("invalid saved work: {error}"));
    for (replica, report) in reports {
        let mut report = Report::try_from(report).unwrap_or_else(|error| invalid(replica, error));
        if let Some(manifest) = report.manifest.filter(|_| is_unnumbered(replica)) {
            report.salt = Some(Box::new(identity.seal_salt(&manifest, replica.unit.index)));
        }
        let mut blobs = Vec::new();
        for digest in report.blobs() {
            blobs.extend(cache.find(digest).await?.map(Arc::new));
        }
        recovered.reports.push((report, blobs));
    }
    for StoredLease { replica, lease, checkpoint } in leases {
        match Grant::try_from(lease) {
            Ok(grant) => recovered.leases.push(grant),
            Err(error) => recovered.reports.push((invalid(replica, error), Vec::new())),
        }
        if let Some(checkpoint) = checkpoint.and_then(|it| CheckpointRef::try_from(it).ok())
            && let Some(pin) = cache.find(checkpoint.digest).await?
        {
            recovered.checkpoints.push((replica, checkpoint, Arc::new(pin)));
        }
    }
    Ok(recovered)
}
