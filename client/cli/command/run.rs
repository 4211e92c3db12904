//! `manyhands run`: run a command line over lists of values, without a job file.

mod job_text;

use std::io::{self, IsTerminal as _, Write as _};
use std::path::PathBuf;

use clap::Args;
use manyhands::download;
use manyhands::session::Session;
use manyhands::submission;
use manyhands_console::failure::Failure;
use manyhands_console::terminal::plain_lines;
use manyhands_core::job::manifest::output_pattern::STDOUT;
use manyhands_proto::convert::canonical_outputs;
use manyhands_proto::v1;
use manyhands_proto::v1::unit_outputs::End;

use super::fetch::Fetch;
use super::submit::{Loaded, read_workflow};
use super::watch;
use crate::context::Context;
use crate::failure;
use crate::operator::GridArgs;
use crate::progress::Progress;

/// Run a Linux command for each of a list of values, on machines that allow your native jobs
///
/// `{}` stands for the value, and is appended if the command lacks it. Several lists give every
/// combination, as `{1}`, `{2}` and so on. `:::: FILE` reads a list from the lines of a file.
/// A command that is one quoted word is a bash script. Files in this folder that the command or
/// the values name are sent along. It waits, and prints the units' standard output in their order.
#[derive(Debug, Args)]
#[command(after_help = "Example: manyhands run --hosts lab Rscript boot.R {} ::: 1 2 3")]
pub(crate) struct Run {
    /// A conda environment or lock file, a root folder, or an exported container [default:
    /// environment.yml if this folder has one, or else only bash and the usual tools]
    #[arg(long, value_name = "FILE")]
    image: Option<PathBuf>,
    /// Also send this file or folder; can be repeated
    #[arg(long, value_name = "PATH")]
    input: Vec<String>,
    /// Fetch the files with this name or pattern; can be repeated
    #[arg(long, value_name = "PATTERN")]
    output: Vec<String>,
    /// The folder for those files [default: job-ID]
    #[arg(long, value_name = "DIR", requires = "output")]
    to: Option<PathBuf>,
    /// Cores for each unit [default: 1]
    #[arg(long, value_name = "N")]
    cores: Option<u16>,
    /// Memory for each unit [default: 1 GiB for each core]
    #[arg(long, value_name = "SIZE")]
    memory: Option<String>,
    /// Run only on this group of hosts, and trust a single result
    #[arg(long, value_name = "GROUP")]
    hosts: Option<String>,
    /// The number of volunteers whose results must agree [default: 2, or 1 with --hosts]
    #[arg(long, value_name = "N")]
    quorum: Option<u8>,
    /// Only submit the job, and print its number
    #[arg(long)]
    detach: bool,
    /// Only print the job file, which you can edit and submit
    #[arg(long, conflicts_with = "detach")]
    print: bool,
    /// The command, followed by `::: VALUE...` for each list
    #[arg(value_name = "COMMAND", required = true, trailing_var_arg = true)]
    words: Vec<String>,
}

impl Run {
    pub(crate) async fn run(self, context: &Context) -> Result<(), Failure> {
        let warn = |text: &str| context.terminal.note(&plain_lines(text));
        if self.print {
            return context.terminal.line(job_text::render(&self, "".as_ref(), warn)?.trim_end());
        }
        let folder = tempfile::tempdir()?;
        let path = folder.path().join("job.toml");
        std::fs::write(&path, job_text::render(&self, &std::env::current_dir()?, warn)?)?;
        let (session, identity) = context.session().await?;
        let read = read_workflow(context, path, Some(context.job_secret()?)).await;
        let Loaded { workflow, mut options, .. } =
            read.map_err(|failure| failure.hint("--print shows the job file of this command"))?;
        // A command that is typed again is meant to run again.
        options.fresh = true;
        let submitting = submission::submit_workflow(&session, &identity, &workflow, &options);
        let job = Box::pin(submitting).await.map_err(failure::submit)?.0.job;
        if self.detach {
            return context.terminal.line(&job.to_string());
        }
        context.terminal.note(&format!("submitted job {job}; `manyhands cancel {job}` stops it"));
        let (joined, progress) = (GridArgs::default(), Progress::on_stderr(context.terminal));
        let ended = watch::show_until_ended(context, &joined, &session, job, progress).await?;
        // `fetch` names the failed units itself.
        print_outputs(context, &context.session().await?.0, job, self.output.is_empty()).await?;
        if !self.output.is_empty() {
            return Fetch { job, to: self.to, temporary: false }.run(context).await;
        }
        let v1::UnitCounts { done, total, .. } = ended.units.unwrap_or_default();
        if done < total {
            return Err(Failure::failed(format!(
                "{} of {total} units did not succeed",
                total - done
            )));
        }
        Ok(())
    }
}

/// Prints each unit's standard output, or its error.
async fn print_outputs(
    context: &Context,
    session: &Session,
    job: u64,
    shows_errors: bool,
) -> Result<(), Failure> {
    let request = v1::OutputsRequest { job, from: 0, include_withdrawn: false };
    let mut units = session.jobs().outputs(request).await?.into_inner();
    while let Some(v1::UnitOutputs { unit, end, .. }) = units.message().await? {
        let outputs = match end {
            Some(End::Canonical(it)) => canonical_outputs(it).map_err(Failure::failed)?,
            Some(End::Failed(reason)) if shows_errors => {
                context.terminal.note(&format!("unit {unit} failed: {}", plain_lines(&reason)));
                continue;
            }
            _ => continue,
        };
        let Some(output) = outputs.into_iter().find(|it| it.name == STDOUT) else { continue };
        let bytes = usize::try_from(output.bytes).unwrap_or(usize::MAX);
        let content = match output.inline {
            Some(content) => content,
            None => download::get_bytes(&mut session.blobs(), output.digest, bytes)
                .await
                .map_err(Failure::failed)?,
        };
        if io::stdout().is_terminal() {
            context
                .terminal
                .line(plain_lines(&String::from_utf8_lossy(&content)).trim_end_matches('\n'))?;
        } else {
            io::stdout().write_all(&content).and_then(|()| io::stdout().flush())?;
        }
    }
    Ok(())
}
