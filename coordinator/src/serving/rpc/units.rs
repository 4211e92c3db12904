//! The `Units` service, with which scientists look into a job. The site uses its functions too.

mod list;
mod summary;

use std::sync::Arc;

use futures_util::stream;
use manyhands_core::api::refusal::Refusal;
use manyhands_core::base::id::JobId;
use manyhands_core::internal::inspect::Stage;
use manyhands_core::job::Job;
use manyhands_core::query;
use manyhands_core::store::Store as _;
use manyhands_proto::internal::{unit_attempts, unit_record};
use manyhands_proto::v1;
use manyhands_site::StatusStream;
use tonic::{Request, Response, Status};

pub(crate) use self::list::list_units;
pub(crate) use self::summary::{recent_summary, summarise};
use super::access::Access;
use super::types::RpcResult;
use crate::shared::{Shared, status};

#[derive(Debug)]
pub(super) struct Units(pub(super) Arc<Shared>);

#[tonic::async_trait]
impl v1::units_server::Units for Units {
    type ListStream = StatusStream<v1::UnitList>;

    async fn list(&self, request: Request<v1::ListUnitsRequest>) -> RpcResult<Self::ListStream> {
        let (access, request) = (Access::of(&request)?, request.into_inner());
        let job = access.job(&self.0, JobId(request.job)).await?;
        list_units(&self.0, job, request).await.map(Response::new)
    }

    async fn get(&self, request: Request<v1::UnitRef>) -> RpcResult<v1::UnitDetails> {
        let (access, unit) = (Access::of(&request)?, request.into_inner());
        let job = access.job(&self.0, JobId(unit.job)).await?;
        unit_details(&self.0, job, unit.unit).await.map(Response::new)
    }

    type SummariseStream = StatusStream<v1::JobSummary>;

    async fn summarise(
        &self,
        request: Request<v1::GetJobRequest>,
    ) -> RpcResult<Self::SummariseStream> {
        let access = Access::of(&request)?;
        let job = access.job(&self.0, JobId(request.into_inner().job)).await?;
        let shared = Arc::clone(&self.0);
        let summary = async move { summarise(&shared, job).await.map(Arc::unwrap_or_clone) };
        Ok(Response::new(Box::pin(stream::once(summary))))
    }
}

/// A unit of a job, or of a workflow's last stage.
pub(crate) async fn unit_details(
    shared: &Shared,
    job: Job,
    index: u32,
) -> Result<v1::UnitDetails, Status> {
    let stage = shared.stage(shared.read(|store| query::last_stage(store, job)).await?).await?;
    let (unit, units_total) = (stage.job.id.unit(index), stage.job.units_total);
    if index >= units_total {
        return Err(status::refused(&Refusal::UnknownUnit { unit, units_total }));
    }
    let read = shared.read(move |store| {
        let (row, parameters) =
            (store.unit(unit)?, Stage::parameter_names(std::slice::from_ref(&stage)));
        let record = Some(unit_record(&stage, (index, row.as_ref()), &parameters, true));
        let mut attempts = row.map(|row| unit_attempts(&stage, &row)).unwrap_or_default();
        for attempt in &mut attempts {
            attempt.nickname = store.nickname(attempt.host)?;
        }
        Ok(v1::UnitDetails { parameters, record, attempts })
    });
    read.await
}
