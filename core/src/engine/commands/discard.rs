//! Starts discarding a job's temporary outputs, if `workflow/temporary.rs` finds them unused.

use crate::api::refusal::Refusal;
use crate::api::reply::Reply;
use crate::base::id::JobId;
use crate::engine::state::context::{Context, Decision};
use crate::job::Job;
use crate::job::workflow::Scope;

pub(crate) fn decide(job: Option<&Job>, id: JobId, cx: &mut Context<'_>) -> Decision {
    if job.is_none() {
        return Decision::refuse(Refusal::UnknownJob(id));
    }
    cx.update(id, Scope::Discard(0));
    Decision::reply_only(Reply::ACK)
}
