//! Records that a job's results were fetched, or that its deletion was announced.

use crate::api::command::ExpiryMark;
use crate::api::refusal::Refusal;
use crate::api::reply::Reply;
use crate::base::id::JobId;
use crate::engine::state::context::Decision;
use crate::job::Job;
use crate::store::Write;

pub(crate) fn decide(job: Option<Job>, id: JobId, mark: ExpiryMark) -> Decision {
    let Some(mut job) = job else { return Decision::refuse(Refusal::UnknownJob(id)) };
    match mark {
        ExpiryMark::Fetched(ended_at) => job.expiry.fetched_end = Some(ended_at),
        ExpiryMark::Announced(at) => job.expiry.announced_for = at,
    }
    Decision { reply: Reply::ACK, writes: vec![Write::PutJob(Box::new(job))] }
}
