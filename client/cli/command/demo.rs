//! `manyhands demo`: run a complete grid on this machine, in under a minute.

use std::time::Instant;

use clap::Args;
use manyhands::{fetch, receipt, submission};
use manyhands_console::failure::Failure;
use manyhands_console::signals::Signals;
use manyhands_console::terminal::Style;
use manyhands_core::job::private::JobSecret;
use manyhands_proto::v1;

use super::submit::{self, Loaded, Submitted};
use crate::context::Context;
use crate::demo::{DemoDisplay, Grid, Summary, Workspace, site};
use crate::failure;
use crate::progress::has_ended;

/// The demo's job file: its path in the workspace, and its content.
const JOB: (&str, &[u8]) =
    ("examples/mersenne/job.toml", include_bytes!("../../../examples/mersenne/job.toml"));
/// The demo's module, at the path where the job file expects it.
const MODULE: (&str, &[u8]) =
    ("tasks/wasm/mersenne.wasm", include_bytes!("../../../tasks/wasm/mersenne.wasm"));

/// Run a demo grid with three workers (one cheats) and a real job
///
/// All processes run on this machine, on loopback and free ports, in a temporary folder.
#[derive(Debug, Args)]
#[command(after_help = "Example: manyhands demo")]
pub(crate) struct Demo {
    /// Afterwards, keep the grid and its website running, so that you can volunteer
    #[arg(long)]
    site: bool,
}

impl Demo {
    pub(crate) async fn run(self, context: &Context) -> Result<(), Failure> {
        let mut signals = Signals::listen()?;
        let workspace = Workspace::create()?;
        let terminal = context.terminal;
        terminal.line(&Style::Strong.paint("many hands make light work", terminal))?;
        if self.site {
            terminal.line("  the website's address will appear after the first two jobs")?;
        }
        let mut grid = Grid::start(&workspace, self.site).await?;
        // On every path, stop the processes before their folder is deleted.
        let result = tokio::select! {
            result = run_job(context, &workspace, &mut grid) => result,
            () = signals.next() => Err(Failure::failed("the demo was interrupted")),
        };
        let result = match result {
            Ok(()) if self.site => tokio::select! {
                result = serve_site(context, &workspace, &grid) => result,
                () = signals.next() => Ok(()),
            },
            result => result,
        };
        grid.stop().await;
        result?;
        let results = workspace.keep_results()?;
        terminal.line(&format!("  the results are in {}", results.display()))
    }
}

async fn run_job(context: &Context, workspace: &Workspace, grid: &mut Grid) -> Result<(), Failure> {
    let terminal = context.terminal;
    grid.add_workers(workspace).await?;
    let (scientist, identity) = grid.scientist().await?;
    let operator = grid.operator().await?;
    terminal.line("  started a coordinator and three workers; mallory's worker cheats")?;

    workspace.write(MODULE.0, MODULE.1)?;
    let job_file = submit::read(workspace.write(JOB.0, JOB.1)?, JobSecret([0; 32])).await?;
    let manifest = &job_file.manifest.clone();
    let Submitted { job, name, units, quorum, .. } =
        submit::submit(&scientist, &identity, job_file).await?;
    let quorum = quorum.unwrap_or_default();
    terminal
        .line(&format!("  job {job}: {name}, {units} units, {quorum} volunteers must agree"))?;

    let started = Instant::now();
    let mut display = DemoDisplay::new(context);
    let hosts = &display.watch(&scientist, &operator, job).await?;
    let elapsed = started.elapsed();
    let results = &workspace.results();
    fetch::outputs(&scientist, job, manifest, results, |_| {}).await.map_err(failure::fetch)?;
    let receipt = &receipt::get(&scientist, job).await.map_err(failure::receipt)?.signed.body;
    Summary { manifest, results, hosts, receipt, elapsed }.print(terminal)
}

/// Submits folding jobs one after another. All but the first need a visitor's vote to finish.
async fn serve_site(context: &Context, workspace: &Workspace, grid: &Grid) -> Result<(), Failure> {
    let terminal = context.terminal;
    let (scientist, identity) = grid.scientist().await?;
    site::write_inputs(workspace)?;
    for round in 0..u32::from(u16::MAX) {
        let path = workspace.write("job.toml", site::job_file(round).as_bytes())?;
        let Loaded { workflow, options, public, .. } =
            submit::read_workflow(context, path, None).await?;
        let submitting = submission::submit_workflow(&scientist, &identity, &workflow, &options);
        let job = Box::pin(submitting).await.map_err(failure::submit)?.0.job;
        scientist.describe(job, public.unwrap_or_default()).await?;
        if round == 1 {
            let address = Style::Strong.paint(&site::address(workspace)?, terminal);
            terminal
                .line("  the next job needs three volunteers, but only two honest ones are left")?;
            terminal.line(&format!(
                "  to join in a tab or with a worker, open {address}; Ctrl-C stops the grid"
            ))?;
        }
        let mut states = scientist.jobs().watch(v1::GetJobRequest { job }).await?.into_inner();
        while states.message().await?.is_some_and(|job| !has_ended(&job)) {}
        let name = workflow.name;
        terminal.line(&format!("  job {job}: {name} has ended; its results are on the website"))?;
    }
    Ok(())
}
