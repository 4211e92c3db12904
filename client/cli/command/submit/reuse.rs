//! Supports `submit --reuse`: suggests an earlier job, and waits until its results are copied.

use manyhands::fetch;
use manyhands::job_file::JobFile;
use manyhands::session::Session;
use manyhands_console::failure::Failure;
use manyhands_core::job::reuse;
use manyhands_proto::identity::Identity;
use manyhands_proto::v1;

/// How many of the newest jobs are searched for an earlier version of a job file.
const RECENT_JOBS: u32 = 100;

/// The caller's newest job with the same name, if its results could be reused. The result is used
/// only for a hint, so errors are ignored.
pub(super) async fn candidate(
    session: &Session,
    identity: &Identity,
    job_file: &JobFile,
) -> Option<u64> {
    let request = v1::ListJobsRequest { before: 0, limit: RECENT_JOBS };
    let jobs = session.jobs().list(request).await.ok()?.into_inner().jobs;
    let earlier = jobs.iter().find(|job| {
        // Coordinators that cannot reuse results report no priority.
        job.priority.is_some()
            && job.name == job_file.manifest.draft().name
            && job.submitter == identity.public_key().as_bytes()[..]
            && job.units.is_some_and(|units| units.done > 0)
    })?;
    let manifest = fetch::manifest(session, earlier).await.ok()?;
    reuse::check(&manifest, &job_file.manifest).is_ok().then_some(earlier.id)
}

/// Waits until the coordinator has copied the results, and returns their number.
pub(super) async fn wait_until_copied(session: &Session, job: u64) -> Result<u64, Failure> {
    let mut states = session.jobs().watch(v1::GetJobRequest { job }).await?.into_inner();
    while let Ok(Some(state)) = states.message().await {
        if state.reusing.is_none() {
            return Ok(state.reused);
        }
    }
    Err(Failure::failed(format!("job {job} was submitted, but the connection was lost"))
        .hint(format!("the job continues: see `manyhands watch {job}`")))
}
