//! Adds a batch of a job's results to the index of results.

use crate::api::command::IndexResults;
use crate::api::refusal::Refusal;
use crate::api::reply::Reply;
use crate::base::limits::INDEX_BATCH;
use crate::engine::state::check;
use crate::engine::state::context::Decision;
use crate::job::Job;
use crate::store::Write;

pub(crate) fn decide(job: Option<Job>, batch: IndexResults) -> Decision {
    let Some(mut job) = job else { return Decision::refuse(Refusal::UnknownJob(batch.job)) };
    if let Err(refusal) =
        check::within("entries", batch.entries.len() as u64, 0, INDEX_BATCH as u64)
    {
        return Decision::refuse(refusal);
    }
    let mut writes = vec![Write::IndexResults(batch.entries)];
    if let Some(state) = batch.complete {
        match job.reuse.scope {
            Some(_) => (job.reuse.indexed, job.reuse.is_outdated) = (state.results, false),
            None => job.reuse = state,
        }
        writes.push(Write::PutJob(Box::new(job)));
    }
    Decision { reply: Reply::ACK, writes }
}
