//! Starts to discard a job's temporary outputs. `workflow/temporary.rs` checks that nothing needs
//! them.

use crate::api::refusal::Refusal;
use crate::api::reply::Reply;
use crate::base::id::JobId;
use crate::engine::ground::context::{Context, Decision};
use crate::job::Job;
use crate::job::workflow::Scope;

pub(in crate::engine) fn decide(job: Option<&Job>, id: JobId, cx: &mut Context<'_>) -> Decision {
    if job.is_none() {
        return Decision::refuse(Refusal::UnknownJob(id));
    }
    cx.update(id, Scope::Discard(0));
    Decision { reply: Reply::Noted, writes: Vec::new() }
}
