//! `manyhands retry`: what has no outputs is computed again.

use clap::Args;
use manyhands_core::base::quantity;
use manyhands_core::base::time::Span;
use manyhands_core::job::raised_limits::RaisedLimits;
use manyhands_proto::v1;

use super::watch;
use crate::context::Context;
use crate::failure::Failure;
use crate::typed::typed;

/// Compute again the units of a job that failed or were cancelled
///
/// Units with outputs stay as they are. If the program itself is wrong, it fails again: correct it, and submit the job
/// under another name.
#[derive(Debug, Args)]
#[command(after_help = "Example: manyhands retry 3 --watch")]
pub(crate) struct Retry {
    /// The job's number
    #[arg(value_parser = typed::<u64>)]
    job: u64,
    /// Give the failed units this much memory, such as "2 GiB"
    #[arg(long, value_name = "SIZE", value_parser = quantity::size)]
    memory: Option<u64>,
    /// Give the failed units this much CPU time, such as "2 days"
    #[arg(long, value_name = "TIME", value_parser = quantity::span)]
    cpu: Option<Span>,
    /// Watch the job until it has ended
    #[arg(long)]
    watch: bool,
}

impl Retry {
    pub(crate) async fn run(self, context: &Context) -> Result<(), Failure> {
        let (session, _) = context.session().await?;
        let Self { job, memory, cpu, watch } = self;
        let raised = RaisedLimits { memory_bytes: memory, cpu_ms: cpu };
        let raised = (!raised.is_empty()).then(|| raised.into());
        let reply = session
            .jobs()
            .retry(v1::RetryRequest { job, raised, is_stage_only: false })
            .await?
            .into_inner();
        if reply.units > 0 && reply.raised != raised {
            let old = "this coordinator cannot raise limits, and retries with the old ones";
            return Err(Failure::failed(old).hint("ask its operator to update it"));
        }
        match reply.units {
            0 => {
                let nothing = format!("no unit of job {job} has failed or was cancelled");
                return Err(Failure::failed(nothing)
                    .hint(format!("`manyhands why job {job}` says how far it is")));
            }
            1 => context.terminal.line(&format!("1 unit of job {job} is computed again"))?,
            units => {
                context.terminal.line(&format!("{units} units of job {job} are computed again"))?
            }
        }
        if watch {
            let job = watch::until_over(context, &session, job).await?;
            return watch::conclude(context, &job);
        }
        context.terminal.note(&format!("`manyhands watch {job}` shows how far it is"));
        Ok(())
    }
}
