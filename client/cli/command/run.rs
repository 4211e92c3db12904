//! `manyhands run`: run a command line over lists of values, without a job file.

mod args;
mod job_text;

use std::io::{self, IsTerminal as _, Write as _};

use manyhands::download;
use manyhands::session::Session;
use manyhands::submission;
use manyhands_console::failure::Failure;
use manyhands_console::terminal::plain_lines;
use manyhands_core::internal::inspect::printable;
use manyhands_core::job::manifest::output_pattern::STDOUT;
use manyhands_proto::convert::canonical_outputs;
use manyhands_proto::v1;
use manyhands_proto::v1::unit_outputs::End;

pub(crate) use self::args::Run;
use super::fetch::Fetch;
use super::submit::{Loaded, read_workflow};
use super::watch;
use crate::context::Context;
use crate::failure;
use crate::operator::GridArgs;
use crate::progress::Progress;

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
        let session = context.session().await?.0;
        // `fetch` names the failed units itself.
        print_outputs(context, &session, job, self.output.is_empty()).await?;
        if self.output.is_empty() {
            print_logs(context, &session, job).await?;
        } else {
            Box::pin(Fetch::new(job, self.to).run(context)).await?;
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

/// Prints what the units wrote besides: standard error, or standard output after a failure. The
/// error of a failed unit has already quoted its standard error.
async fn print_logs(context: &Context, session: &Session, job: u64) -> Result<(), Failure> {
    let mut messages =
        match session.units().list(v1::ListUnitsRequest { job, ..Default::default() }).await {
            Err(status) if status.code() == tonic::Code::Unimplemented => return Ok(()),
            result => result?.into_inner(),
        };
    while let Some(message) = messages.message().await? {
        for v1::UnitRecord { unit, error, logs, .. } in message.units {
            let v1::Logs { stderr, stdout } = logs.unwrap_or_default();
            let text = printable(if error.is_empty() { &stderr } else { &stdout });
            if !text.is_empty() {
                context.terminal.note(&format!("unit {unit} wrote: {}", plain_lines(&text)));
            }
        }
    }
    Ok(())
}
