//! Background checks of storage health: blob store outages, and commits that the database has lost.

use std::sync::Arc;
use std::time::Duration;

use tokio::task::spawn_blocking;

use crate::shared::Shared;
use crate::storage::blobs::{BlobError, WatermarkAction};
use crate::storage::folder::WATERMARK;
use crate::storage::spare;
use crate::storage::watermark::Watermark;

const CHECK_EVERY: Duration = Duration::from_secs(2);

/// Logs when the blob store becomes unwritable, and detects its recovery. Runs until dropped.
pub(crate) async fn watch_blobs(shared: Arc<Shared>) {
    let mut logged = None;
    loop {
        let (blobs, data) = (shared.blobs.clone(), shared.config.data_dir.clone());
        let measure = move || {
            blobs.measure_space();
            spare::reserve(&data)
        };
        drop(spawn_blocking(measure).await);
        let outage = shared.blobs.outage();
        let kind = outage.as_ref().map(std::mem::discriminant);
        match &outage {
            _ if kind == logged => {}
            Some(BlobError::NotOwner(reason)) => tracing::error!(
                "{reason}. Until this is fixed, no job can store files. If the original \
                 database no longer exists, run `manyhands coordinator reconcile --take-over`"
            ),
            Some(error) => tracing::error!("{error}; transfers are delayed"),
            None => tracing::warn!("the grid can store files again"),
        }
        logged = kind;
        tokio::time::sleep(CHECK_EVERY).await;
        if outage.is_some() {
            let (blobs, database) = (shared.blobs.clone(), shared.database.clone());
            drop(
                spawn_blocking(move || blobs.check_owner(&database, WatermarkAction::Ignore)).await,
            );
        }
    }
}

/// How often the watermark is written. A loss of later commits is not detected.
const WRITE_EVERY: Duration = Duration::from_secs(1);

/// Keeps the watermark file current. Runs until dropped.
pub(crate) async fn write_watermark(shared: Arc<Shared>) {
    let data = &shared.config.data_dir;
    let (path, mut previous) = (data.join(WATERMARK), Watermark::read(data));
    loop {
        if let Ok(current) = shared.reader.read(|store| Watermark::of(store)).await
            && current != previous
            && tokio::fs::write(&path, format!("{:?}\n", current.0)).await.is_ok()
        {
            if current.is_behind(previous) {
                tracing::error!(
                    "the database had {previous}, but now has {current}: it was restored, or has \
                     lost commits in a failover"
                );
            }
            previous = current;
        }
        tokio::time::sleep(WRITE_EVERY).await;
    }
}
