//! A job's downloads: a ZIP archive in the layout of `manyhands fetch`, a CSV table, and the
//! receipt.

use std::io::{self, Seek as _, Write};
use std::sync::Arc;

use axum::body::Body;
use futures_util::TryStreamExt as _;
use manyhands_core::internal::access::rules;
use manyhands_core::job::Job;
use manyhands_core::job::manifest::Manifest;
use manyhands_core::job::output_layout::{
    INDEX_FILE, LOST, Layout, MISSING, failed_outcome, guard_formulas, titles,
};
use manyhands_core::store::Store as _;
use manyhands_core::unit::replica::Output;
use manyhands_core::unit::{UnitState, WorkUnit};
use manyhands_proto::v1;
use rawzip::ZipArchiveWriter;
use rawzip::time::UtcDateTime;
use tokio::runtime::Handle;
use tonic::Status;

use super::access::Access;
use super::results::outputs;
use crate::widgets::number;
use crate::{Context, PageResult, SiteState, WriteResult, clock, download};

/// Units per query. A unit's row may have a megabyte.
const PAGE_SIZE: usize = 100;

/// Lists the outputs that an archive lacks.
const MISSING_FILE: &str = "MISSING.txt";

/// The maximum number of files in an archive. Its directory stays in memory until the end.
const FILES_MAX: u64 = 500_000;

pub(crate) async fn receipt(cx: &Context) -> PageResult {
    let job = cx.id("job")?;
    let chunks =
        cx.site.grid.jobs().receipt(cx.request("Jobs/Receipt", v1::GetJobRequest { job })?).await?;
    let body = Body::from_stream(chunks.into_inner().map_ok(|chunk| chunk.data));
    Ok(download::file(&format!("receipt-{job}.json"), body))
}

/// The archive's index table, with an extra column for the content of short text outputs.
pub(crate) async fn results_csv(cx: &Context) -> PageResult {
    let export = Export::new(cx, Access::load(cx).await?.results, false).await?;
    download::generate(cx, &format!("results-{}.csv", export.job.id), move |site, out| {
        // Spreadsheets recognise UTF-8 by the byte order mark.
        out.write_all("\u{feff}".as_bytes())?;
        let mut table = csv::Writer::from_writer(out);
        write_row(&mut table, &[&titles(&export.manifest)[..], &["text"]].concat())?;
        export.for_each_row(site, &mut |cells, file| {
            let text = file.filter(|file| file.is_intact).and_then(|file| file.output.text());
            write_row(&mut table, &[cells, &[text.unwrap_or_default()]].concat())
        })?;
        Ok(table.flush()?)
    })
}

pub(crate) async fn results_zip(cx: &Context) -> PageResult {
    // An entry cannot be retracted once it is sent, so each blob is verified first.
    let export = Export::new(cx, Access::load(cx).await?.results, true).await?;
    let (id, per_unit) = (export.job.id, export.manifest.draft().outputs.len().max(1));
    let too_many = cx.format(
        "An archive can hold at most {} files. Use “manyhands fetch” to download more.",
        &[&number(FILES_MAX)],
    );
    if u64::from(export.job.counts.done) * per_unit as u64 > FILES_MAX {
        return Err(Status::failed_precondition(too_many));
    }
    let suffix = if cx.site.grid.has_lost_outputs(id) { "-incomplete" } else { "" };
    download::generate(cx, &format!("results-{id}{suffix}.zip"), move |site, out| {
        let (mut archive, mut files_left) = (ZipArchiveWriter::new(out), FILES_MAX);
        let mut missing = Vec::new();
        let mut index = csv::Writer::from_writer(tempfile::tempfile_in(&site.scratch)?);
        write_row(&mut index, &titles(&export.manifest))?;
        export.for_each_row(site, &mut |cells, file| {
            if let Some(File { path, output, is_intact }) = file {
                files_left = files_left.checked_sub(1).ok_or(too_many.as_str())?;
                match is_intact {
                    true => add(&mut archive, path, |to| copy(site, output, to))?,
                    false => writeln!(missing, "{path}")?,
                }
            }
            write_row(&mut index, cells)
        })?;
        if !missing.is_empty() {
            tracing::warn!(job = %id, "omitted damaged or missing outputs from an archive");
            let head = "These files are damaged or missing on the coordinator. The grid is \
                restoring them: download the archive again later.\n\n";
            add(&mut archive, MISSING_FILE, |to| {
                Ok(to.write_all(&[head.as_bytes(), &missing].concat())?)
            })?;
        }
        let mut index = index.into_inner()?;
        index.rewind()?;
        add(&mut archive, INDEX_FILE, |to| Ok(io::copy(&mut index, to).map(drop)?))?;
        archive.finish()?;
        Ok(())
    })
}

/// An output and its path in the archive.
#[derive(Clone, Copy)]
struct File<'a> {
    path: &'a str,
    output: &'a Output,
    is_intact: bool,
}

/// Receives the cells of a table row, and the file that the row describes.
type RowVisitor<'a> = dyn FnMut(&[&str], Option<File<'_>>) -> WriteResult + 'a;

/// A download of one job's results.
struct Export {
    job: Job,
    manifest: Arc<Manifest>,
    /// Only scientists see why a unit failed.
    shows_reasons: bool,
    verifies_blobs: bool,
}

impl Export {
    async fn new(cx: &Context, job: Job, verifies_blobs: bool) -> Result<Self, Status> {
        let manifest = cx.site.manifest(job.manifest).await?;
        Ok(Self {
            job,
            manifest,
            shows_reasons: cx.may(rules::INSPECT_JOB_ON_SITE),
            verifies_blobs,
        })
    }

    /// Visits one row for each output of each ended unit. Blocks.
    fn for_each_row(&self, site: &SiteState, visit: &mut RowVisitor<'_>) -> WriteResult {
        let (job, layout, mut next) = (self.job.id, Layout::of(&self.manifest), Some(0));
        while let Some(from) = next {
            let page = site.read_store(move |store| store.units(job, from, PAGE_SIZE));
            let units = Handle::current().block_on(page)?;
            next = units.get(PAGE_SIZE - 1).and_then(|last| last.id.index.checked_add(1));
            units.iter().try_for_each(|unit| self.visit_unit(site, &layout, unit, visit))?;
        }
        Ok(())
    }

    fn visit_unit(
        &self,
        site: &SiteState,
        layout: &Layout,
        unit: &WorkUnit,
        visit: &mut RowVisitor<'_>,
    ) -> WriteResult {
        let outcome = match &unit.state {
            UnitState::Blocked
            | UnitState::Released
            | UnitState::Open
            | UnitState::Cancelled
            | UnitState::Skipped { .. } => {
                return Ok(());
            }
            UnitState::Failed { reason } if self.shows_reasons => {
                failed_outcome(&reason.to_string())
            }
            UnitState::Failed { .. } => "failed".to_owned(),
            UnitState::Validated { .. } | UnitState::Done { .. } => "done".to_owned(),
        };
        let (index, spec) = (unit.id.index.to_string(), self.manifest.unit(unit.id.index));
        let values = spec.iter().flat_map(|spec| &spec.values).map(|(_, value)| value);
        let head: Vec<&str> = [&index].into_iter().chain(values).map(String::as_str).collect();
        if outputs(unit).next().is_none() {
            visit(&[&head[..], &[&outcome, "", "", "", ""]].concat(), None)?;
        }
        for output in outputs(unit) {
            let is_intact = site.grid.is_intact(output, self.verifies_blobs);
            let outcome = if is_intact { &outcome } else { LOST };
            let path = layout.path(unit.id.index, &output.name);
            let (bytes, digest) = (output.bytes.to_string(), output.digest.to_string());
            let row = [&head[..], &[outcome, &output.name, &path, &bytes, &digest]].concat();
            visit(&row, Some(File { path: &path, output, is_intact }))?;
        }
        let Some(canonical) = unit.canonical() else { return Ok(()) };
        let names: Vec<&str> = canonical.outputs().iter().map(|it| it.name.as_str()).collect();
        for (_, name) in self.manifest.unwritten(unit.id.index, &names, &self.job.optional_outputs)
        {
            visit(&[&head[..], &[MISSING, &name, "", "", ""]].concat(), None)?;
        }
        Ok(())
    }
}

fn add(
    archive: &mut ZipArchiveWriter<&mut dyn Write>,
    path: &str,
    write: impl FnOnce(&mut dyn Write) -> WriteResult,
) -> WriteResult {
    let now = UtcDateTime::from_unix((clock::now().0 / 1_000).cast_signed());
    let (mut entry, config) =
        archive.new_file(path).last_modified(now).unix_permissions(0o100_644).start()?;
    let mut content = config.wrap(&mut entry);
    write(&mut content)?;
    let (_, descriptor) = content.finish()?;
    entry.finish(descriptor)?;
    Ok(())
}

fn copy(site: &SiteState, output: &Output, to: &mut dyn Write) -> WriteResult {
    match &output.inline {
        Some(content) => Ok(to.write_all(content)?),
        None => site.grid.copy_blob(&output.digest, to),
    }
}

/// Writes a row, escaping cells that a spreadsheet would run as formulas.
fn write_row(table: &mut csv::Writer<impl Write>, cells: &[&str]) -> WriteResult {
    Ok(table.write_record(cells.iter().map(|cell| guard_formulas(cell)))?)
}
