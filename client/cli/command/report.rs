//! `manyhands report`: write one HTML file about a job.

use std::io::{self, Write as _};
use std::path::PathBuf;

use clap::Args;
use data_encoding::BASE64;
use manyhands::overwrite::rename_to_backup;
use manyhands::provenance::Provenance;
use manyhands::session::Session;
use manyhands::{download, fetch, receipt, workflow};
use manyhands_console::failure::Failure;
use manyhands_console::{clock, listing};
use manyhands_core::base::size::Size;
use manyhands_core::unit::results::is_kept;
use manyhands_os::internal::for_user;
use manyhands_os::{advice, disk};
use manyhands_proto::convert::canonical_outputs;
use manyhands_proto::v1;
use manyhands_proto::v1::unit_outputs::End;
use manyhands_site::internal::{Report, SHOWN_BYTES_MAX, ShownOutput, StageProvenance};

use super::units::collect;
use crate::context::Context;
use crate::operator::GridArgs;
use crate::parse::parse_value;
use crate::progress::has_ended;
use crate::{failure, job_paths, summary};

/// The units that are listed, and that are plotted.
const UNITS_LISTED: u64 = 500;
const UNITS_PLOTTED: u32 = 2_000;

/// The outputs of a single unit that are shown.
const OUTPUTS_MAX: usize = 20;

/// All pictures together, and each text, are downloaded up to this size.
const DOWNLOAD_BYTES_MAX: u64 = 2 << 20;

/// A workflow's receipt lists every output. A larger workflow gets the receipts of its stages.
const LISTED_UNITS_MAX: u64 = 5_000;

/// Write a job's report, as one HTML file
///
/// It has what the job's page shows, the digests of the program and its inputs, and the signed
/// receipt. It needs no network to be read, and has the job's parameters, results and logs.
#[derive(Debug, Args)]
#[command(after_help = "Example: manyhands report 3 --to study.html")]
pub(crate) struct WriteReport {
    /// The job's number
    #[arg(value_parser = parse_value::<u64>)]
    job: u64,
    /// The file to write, or - for standard output [default: report-ID.html]
    #[arg(long, value_name = "FILE")]
    to: Option<PathBuf>,
    /// Print JSON
    #[arg(long)]
    json: bool,
    #[command(flatten)]
    grid: GridArgs,
}

impl WriteReport {
    pub(crate) async fn run(self, context: &Context) -> Result<(), Failure> {
        let path = self.to.unwrap_or_else(|| format!("report-{}.html", self.job).into());
        let is_printed = path.as_os_str() == "-";
        // Replacing a link or a device, such as /dev/stdout, would break whatever else uses it.
        if !is_printed && path.symlink_metadata().is_ok_and(|it| !it.is_file()) {
            let message = format!("{}: this is not a regular file", path.display());
            return Err(Failure::bad_input(message).hint("name a file, or print it with --to -"));
        }
        let (session, terminal) = (self.grid.session(context).await?, context.terminal);
        let job = session.jobs().get(v1::GetJobRequest { job: self.job }).await?.into_inner();
        let html = Box::pin(gather(&session, &job)).await?.render();
        if is_printed {
            return Ok(io::stdout().write_all((html + "\n").as_bytes())?);
        }
        let write = || {
            if let Some(backup) = rename_to_backup(&path)? {
                terminal.note(&format!("renamed {} to {}", path.display(), backup.display()));
            }
            disk::replace(&path, html.as_bytes())
        };
        write().map_err(|error| {
            Failure::failed(format!("{}: {}", path.display(), advice::file(&error)))
        })?;
        if self.json {
            let file = path.to_string_lossy();
            return terminal.json(
                &serde_json::json!({ "job": job.id, "file": file, "size_bytes": html.len() }),
            );
        }
        terminal.line(&format!("wrote {} ({})", path.display(), Size(html.len() as u64)))
    }
}

async fn gather(session: &Session, job: &v1::Job) -> Result<Report, Failure> {
    let last = workflow::stages(job).last().unwrap_or(job);
    let request = v1::ListUnitsRequest {
        job: last.id,
        stage: last.id.to_string(),
        with_outputs: true,
        ..Default::default()
    };
    let units =
        collect(session, v1::ListUnitsRequest { limit: UNITS_LISTED, ..request.clone() }).await?;
    let request =
        v1::ListUnitsRequest { states: vec!["done".to_owned()], sample: UNITS_PLOTTED, ..request };
    let (sample, outputs) = match last.units.unwrap_or_default().total {
        1 => (v1::UnitList::default(), outputs(session, last.id).await?),
        _ => (collect(session, request).await?, Vec::new()),
    };
    let summarise = async { Ok(summary::get(session, job.id).await?) };
    let (summary, (stages, receipts)) =
        tokio::try_join!(summarise, Box::pin(provenance(session, job)))?;
    // A report is passed on, so it has no path of this machine.
    let file = job_paths::get(job).and_then(|it| Some(for_user(it.file_name()?.display())));
    let job = workflow::total(job);
    Ok(Report {
        state: listing::state(&job).to_owned(),
        job,
        job_file: file.unwrap_or_else(|| "job.toml".to_owned()),
        summary,
        outputs,
        sample,
        units,
        stages,
        receipts,
        written_at: clock::now(),
    })
}

/// The outputs of a job that has one unit.
async fn outputs(session: &Session, job: u64) -> Result<Vec<ShownOutput>, Failure> {
    let request = v1::OutputsRequest { job, from: 0, include_withdrawn: false };
    let unit = session.jobs().outputs(request).await?.into_inner().message().await?;
    let Some(End::Canonical(canonical)) = unit.and_then(|it| it.end) else { return Ok(Vec::new()) };
    let outputs = canonical_outputs(canonical).map_err(failure::invalid_response)?;
    let (mut shown, mut picture_bytes_left) = (Vec::new(), DOWNLOAD_BYTES_MAX);
    for output in outputs.into_iter().filter(is_kept).take(OUTPUTS_MAX) {
        let media_type = ShownOutput::picture_type(&output.name);
        let bytes_max = if media_type.is_some() { picture_bytes_left } else { DOWNLOAD_BYTES_MAX };
        let content = match (output.inline, usize::try_from(output.bytes)) {
            (Some(content), _) => Some(content),
            // A lost or discarded output is only named.
            (None, Ok(size)) if output.bytes <= bytes_max => {
                download::get_bytes(&mut session.blobs(), output.digest, size).await.ok()
            }
            (None, _) => None,
        };
        let picture =
            media_type.zip(content.as_ref()).map(|(kind, content)| data_url(kind, content));
        if picture.is_some() {
            picture_bytes_left = picture_bytes_left.saturating_sub(output.bytes);
        }
        let mut start = content.unwrap_or_default();
        start.truncate(SHOWN_BYTES_MAX);
        shown.push(ShownOutput {
            name: output.name,
            size_bytes: output.bytes,
            url: None,
            picture,
            start,
        });
    }
    Ok(shown)
}

/// Each stage's definition and verification, and the signed receipts with their file names.
async fn provenance(
    session: &Session,
    job: &v1::Job,
) -> Result<(Vec<StageProvenance>, Vec<(String, String)>), Failure> {
    let file =
        |id: u64, json: &[u8]| (format!("receipt-{id}.json"), data_url("application/json", json));
    let (mut stages, mut receipts) = (Vec::new(), Vec::new());
    for stage in workflow::stages(job) {
        let manifest = fetch::manifest(session, stage).await.map_err(failure::fetch)?;
        let mut verification = "It had not ended, so it has no receipt here.".to_owned();
        if has_ended(stage) {
            let receipt = receipt::get(session, stage.id).await.map_err(failure::receipt)?;
            receipts.push(file(stage.id, &receipt.document));
            verification = receipt.signed.body.summary;
        }
        let digest = listing::hex(&stage.manifest);
        stages.push(StageProvenance { job: stage.clone(), manifest, digest, verification });
    }
    let total = workflow::total(job);
    let is_small = total.units.unwrap_or_default().total <= LISTED_UNITS_MAX;
    if (job.is_dependent || !job.stages.is_empty()) && is_small && has_ended(&total) {
        let whole = Provenance::collect(session, job).await.ok().filter(|it| it.verify().is_ok());
        let json = whole.and_then(|it| serde_json::to_vec(&it).ok());
        if let Some(json) = json.filter(|it| it.len() as u64 <= DOWNLOAD_BYTES_MAX / 2) {
            receipts = vec![file(job.id, &json)];
        }
    }
    Ok((stages, receipts))
}

fn data_url(media_type: &str, content: &[u8]) -> String {
    format!("data:{media_type};base64,{}", BASE64.encode(content))
}
