//! Reads a job's records and summary for a page.

use std::sync::Arc;
use std::time::Duration;

use futures_util::TryStreamExt as _;
use manyhands_core::job::Job;
use manyhands_proto::v1;
use tokio::time::timeout;
use tonic::Status;

use crate::grid::Inspector;
use crate::{Context, SiteState};

/// How long a page waits for a summary. If it takes longer, the page is updated when it is ready.
const SUMMARY_TIMEOUT: Duration = Duration::from_millis(150);

pub(super) fn inspector(site: &SiteState) -> Result<&dyn Inspector, Status> {
    site.grid.inspector().ok_or_else(|| Status::unimplemented("this grid lists no units"))
}

/// The records of one job's own units. The request must have a limit or a sample.
pub(super) async fn units(
    cx: &Context,
    job: &Job,
    request: v1::ListUnitsRequest,
) -> Result<v1::UnitList, Status> {
    let request = v1::ListUnitsRequest { stage: job.id.to_string(), with_outputs: true, ..request };
    let mut messages = inspector(&cx.site)?.units(job.clone(), request).await?;
    let mut list = messages.try_next().await?.unwrap_or_default();
    while let Some(message) = messages.try_next().await? {
        list.units.extend(message.units);
    }
    Ok(list)
}

/// The job's summary. That of a large job may be a little old, or `None` while it is computed.
pub(super) async fn summary(
    cx: &Context,
    job: &Job,
) -> Result<Option<Arc<v1::JobSummary>>, Status> {
    let recent = inspector(&cx.site)?.recent_summary(job.clone()).await?;
    if let Some((summary, false)) = recent {
        return Ok(Some(summary));
    }
    let (site, job, is_first) = (Arc::clone(&cx.site), job.clone(), recent.is_none());
    let (sender, receiver) = tokio::sync::oneshot::channel();
    cx.site.info.tasks.spawn(async move {
        let summary = async { inspector(&site)?.summary(job).await }.await;
        if sender.send(summary).is_err_and(|it| it.is_ok()) && is_first {
            site.notify_pages();
        }
    });
    match timeout(SUMMARY_TIMEOUT, receiver).await {
        Ok(Ok(summary)) => summary.map(Some),
        Ok(Err(_)) | Err(_) => Ok(recent.map(|(summary, _)| summary)),
    }
}
