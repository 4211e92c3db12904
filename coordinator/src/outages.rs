//! What the grid waits for while its database or its blob store is unavailable.

use std::sync::Arc;
use std::time::Duration;

use manyhands_store::postgres::Outage;
use tokio::task::spawn_blocking;

use crate::blobs::BlobError;
use crate::blobs::owner::Progress;
use crate::cluster::Cluster;
use crate::engine::EngineError;
use crate::rpc::Shared;

const CHECK_EVERY: Duration = Duration::from_secs(2);

/// Why the database cannot be used now, if that is so.
pub(crate) fn of_database(shared: &Shared) -> Option<Outage> {
    shared.cluster.as_ref().and_then(Cluster::outage)
}

/// A sentence for scientists. It names no addresses, because the site may show it to anybody.
pub(crate) fn sentence(shared: &Shared) -> Option<String> {
    let database = of_database(shared).map(|it| EngineError::Database(it).to_string());
    let blobs = shared.blobs.outage().map(|outage| match outage {
        BlobError::NotOwner(_) => "the grid stores no files until its operator takes them over",
        BlobError::Reserve => "the grid stores no files until its operator frees disk space",
        _ => "the grid waits for its bucket, which is unavailable",
    });
    database.or_else(|| blobs.map(str::to_owned))
}

/// Logs when blobs cannot be stored, and finds out when they can again. Runs until dropped.
pub(crate) async fn run(shared: Arc<Shared>) {
    let mut logged = None;
    loop {
        let blobs = shared.blobs.clone();
        drop(spawn_blocking(move || blobs.measure_room()).await);
        let outage = shared.blobs.outage();
        let kind = outage.as_ref().map(std::mem::discriminant);
        match &outage {
            _ if kind == logged => {}
            Some(BlobError::NotOwner(reason)) => tracing::error!(
                "{reason}; objects are only read, and no job can store a file. If the original is \
                 gone for good, run `manyhands coordinator reconcile --take-over`"
            ),
            Some(error) => tracing::error!("{error}; transfers wait"),
            None => tracing::warn!("blobs can be stored again"),
        }
        logged = kind;
        tokio::time::sleep(CHECK_EVERY).await;
        if outage.is_some() {
            let (blobs, database) = (shared.blobs.clone(), shared.database.clone());
            drop(spawn_blocking(move || blobs.check_owner(&database, Progress::Ignore)).await);
        }
    }
}
