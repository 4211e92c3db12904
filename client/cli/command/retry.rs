//! `manyhands retry`: recompute a job's failed and cancelled units.

use clap::Args;
use manyhands_console::failure::Failure;
use manyhands_core::base::quantity;
use manyhands_core::base::time::Span;
use manyhands_core::job::raised_limits::RaisedLimits;
use manyhands_proto::v1;

use super::notify::NotifyArgs;
use super::watch;
use crate::context::Context;
use crate::operator::GridArgs;
use crate::parse::parse_value;
use crate::plural::counted;

/// Recompute the failed or cancelled units of a job
///
/// Units that succeeded are unchanged. A bug in the program will cause the same failure again: fix
/// it, and submit the job file again. In a workflow, raised limits also apply to the units that
/// lacked an input from a failed one.
#[derive(Debug, Args)]
#[command(after_help = "Example: manyhands retry 3 --watch")]
pub(crate) struct Retry {
    /// The job's number
    #[arg(value_parser = parse_value::<u64>)]
    job: u64,
    /// Raise the memory limit of the failed units, for example to "2 GiB"
    #[arg(long, value_name = "SIZE", value_parser = quantity::size)]
    memory: Option<u64>,
    /// Raise the CPU time limit of the failed units, for example to "2 days"
    #[arg(long, value_name = "DURATION", value_parser = quantity::span)]
    cpu: Option<Span>,
    /// Watch the job until it has ended
    #[arg(long)]
    watch: bool,
    #[command(flatten)]
    notify: NotifyArgs,
    #[command(flatten)]
    grid: GridArgs,
}

impl Retry {
    pub(crate) async fn run(self, context: &Context) -> Result<(), Failure> {
        let session = self.grid.session(context).await?;
        let Self { job, memory, cpu, watch, notify, grid } = self;
        let raised = RaisedLimits { memory_bytes: memory, cpu_ms: cpu };
        let raised = (!raised.is_empty()).then(|| raised.into());
        let request = v1::RetryRequest { job, raised, is_stage_only: false };
        let reply = session.jobs().retry(request).await?.into_inner();
        if reply.units > 0 && reply.raised != raised {
            let message =
                "the coordinator is too old to raise limits; retrying with the original limits";
            return Err(Failure::failed(message).hint("ask its operator to update it"));
        }
        if reply.units == 0 {
            return Err(Failure::failed(format!("job {job} has no failed or cancelled units"))
                .hint(format!("`manyhands why job {job}` shows its state")));
        }
        let units = counted(reply.units, "unit");
        context.terminal.line(&format!("retrying {units} of job {job}"))?;
        notify.apply(context, &session, job).await;
        if watch {
            return watch::watch(context, &grid, &session, job).await;
        }
        context.terminal.note(&format!("follow its progress with `manyhands watch {job}`"));
        Ok(())
    }
}
