//! Checks that the replicates of a unit give different results.

use std::sync::Arc;

use manyhands::job_file::JobFile;
use manyhands_console::failure::Failure;
use manyhands_worker::sandbox::{Outcome, RunReport};

use super::workflow::{LocalWorkflow, blocking};

/// Returns a warning if unit `index`, which has had this `run`, has a replicate with its outputs.
pub(super) async fn warning(
    local: &mut LocalWorkflow,
    job: &Arc<JobFile>,
    index: u32,
    run: &RunReport,
) -> Result<Option<String>, Failure> {
    let own = contents(run);
    let Some(replicate) = job.manifest.replicate_of(index).filter(|_| !own.is_empty()) else {
        return Ok(None);
    };
    if !replicate.is_same_command || !run.usage.ignored_seed {
        let (unit, compiled) =
            (local.load(job, replicate.index).await?, local.compiled(job).await?);
        if contents(&blocking(&compiled, move |it| it.run_once(unit)).await?.0) != own {
            return Ok(None);
        }
    }
    Ok(Some(format!(
        "units {index} and {} differ only in `{}`, and give identical outputs. If they are \
         replicates, seed the program from that value or from `getrandom`. In a program from \
         before version 0.4.0, the process id, thread ids and host name are constant: rebuild it",
        replicate.index, replicate.parameter
    )))
}

/// The digests of a successful run's outputs, whose names may have the replicate's number.
fn contents(run: &RunReport) -> Vec<[u8; 32]> {
    let Outcome::Success(outputs) = &run.outcome else { return Vec::new() };
    let mut digests: Vec<_> = outputs.iter().map(|output| output.digest).collect();
    digests.sort_unstable();
    digests
}
