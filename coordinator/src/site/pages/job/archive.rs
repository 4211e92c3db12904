//! Results to keep: the folder that `manyhands fetch` makes, a table for a spreadsheet, and the receipt.

use std::io::{self, Seek as _, Write};

use axum::body::Body;
use futures_util::TryStreamExt as _;
use manyhands_core::base::id::JobId;
use manyhands_core::job::manifest::Manifest;
use manyhands_core::job::output_layout::{
    INDEX_FILE, LOST, Layout, failed_outcome, guard_formulas, titles,
};
use manyhands_core::store::Store as _;
use manyhands_core::unit::UnitState;
use manyhands_core::unit::replica::Output;
use manyhands_proto::v1;
use manyhands_proto::v1::jobs_server::Jobs as _;
use rawzip::ZipArchiveWriter;
use rawzip::time::UtcDateTime;
use tokio::runtime::Handle;
use tonic::Status;

use super::access::Access;
use super::results::{outputs, text};
use crate::clock;
use crate::site::download::{self, PIECE_BYTES, Written, written};
use crate::site::ground::Ground;
use crate::site::parts::number;
use crate::site::visit::{Shown, Visit};

/// Units that are read at a time: each may have a megabyte.
const PAGE: usize = 100;

/// Lists the outputs that an archive lacks.
const MISSING_FILE: &str = "MISSING.txt";

/// Files of an archive: their list is kept in memory until its end.
const FILES_MAX: u64 = 500_000;

pub(in crate::site) async fn receipt(v: &Visit) -> Shown {
    v.require(v.account().is_some())?;
    let job = v.id("job")?;
    let chunks = v.jobs().receipt(v.call(v1::GetJobRequest { job })?).await?.into_inner();
    Ok(download::file(
        &format!("receipt-{job}.json"),
        Body::from_stream(chunks.map_ok(|chunk| chunk.data)),
    ))
}

/// With one more column, for what short outputs say.
pub(in crate::site) async fn table(v: &Visit) -> Shown {
    let job = Access::readable(v).await?;
    let (manifest, tells_why) = (v.ground.manifest(job.manifest).await?, v.account().is_some());
    written(v, &format!("results-{}.csv", job.id), move |ground, out| {
        // By this mark spreadsheets know UTF-8.
        out.write_all("\u{feff}".as_bytes())?;
        let mut table = csv::Writer::from_writer(out);
        line(&mut table, &[&titles(&manifest)[..], &["text"]].concat())?;
        let is_intact = |output: &Output| is_intact(ground, output, false);
        walk(ground, (job.id, &manifest), tells_why, &is_intact, &mut |cells, file| {
            let text = file.filter(|it| it.is_intact).and_then(|it| text(it.output));
            line(&mut table, &[cells, &[text.unwrap_or_default()]].concat())
        })?;
        Ok(table.flush()?)
    })
}

pub(in crate::site) async fn all(v: &Visit) -> Shown {
    let job = Access::readable(v).await?;
    let (manifest, tells_why) = (v.ground.manifest(job.manifest).await?, v.account().is_some());
    let many = v.fill(
        "An archive holds at most {} files. The command “manyhands fetch” gets any number.",
        &[&number(FILES_MAX)],
    );
    if u64::from(job.counts.done) * manifest.draft().outputs.len().max(1) as u64 > FILES_MAX {
        return Err(Status::failed_precondition(many));
    }
    let is_damaged = v.ground.shared.repairs.has_lost_outputs(job.id);
    let name = format!("results-{}{}.zip", job.id, if is_damaged { "-incomplete" } else { "" });
    written(v, &name, move |ground, out| {
        let (mut archive, mut room, mut missing) = (ZipArchiveWriter::new(out), FILES_MAX, vec![]);
        let mut index = csv::Writer::from_writer(tempfile::tempfile_in(&ground.setup.scratch)?);
        line(&mut index, &titles(&manifest))?;
        // An entry cannot be taken back once it is sent, so each blob is verified first.
        let is_intact = |output: &Output| is_intact(ground, output, true);
        walk(ground, (job.id, &manifest), tells_why, &is_intact, &mut |cells, file| {
            if let Some(File { path, output, is_intact }) = file {
                room = room.checked_sub(1).ok_or(many.as_str())?;
                match is_intact {
                    true => add(&mut archive, path, |to| copy(ground, output, to))?,
                    false => writeln!(missing, "{path}")?,
                }
            }
            line(&mut index, cells)
        })?;
        if !missing.is_empty() {
            tracing::warn!(job = %job.id, "an archive lacks damaged or missing outputs");
            let head = "These files are damaged or missing at the coordinator. The grid restores \
                        them: download the archive again later.\n\n";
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

/// Takes the cells of a line of the table, and the file that it is about.
type Take<'a> = dyn FnMut(&[&str], Option<File<'_>>) -> Written + 'a;

/// Whether the coordinator has an output. A blob is read only if it is to be verified.
fn is_intact(ground: &Ground, output: &Output, verifies: bool) -> bool {
    let (blobs, digest) = (&ground.shared.blobs, &output.digest);
    let is_stored = || if verifies { blobs.verify(digest).is_ok() } else { blobs.contains(digest) };
    let is_intact = output.check().is_ok() && (output.inline.is_some() || is_stored());
    if !is_intact {
        blobs.raise_suspicion();
    }
    is_intact
}

/// Goes through the units that have ended. Blocks.
fn walk(
    ground: &Ground,
    (job, manifest): (JobId, &Manifest),
    tells_why: bool,
    is_intact: &dyn Fn(&Output) -> bool,
    take: &mut Take<'_>,
) -> Written {
    let (layout, mut next) = (Layout::of(manifest), Some(0));
    while let Some(from) = next {
        let units = Handle::current()
            .block_on(ground.setup.reader.read(move |store| store.units(job, from, PAGE)))?;
        next = units.get(PAGE - 1).and_then(|last| last.id.index.checked_add(1));
        for unit in &units {
            let outcome = match &unit.state {
                UnitState::Blocked
                | UnitState::Released
                | UnitState::Open
                | UnitState::Cancelled => continue,
                UnitState::Failed { reason } if tells_why => failed_outcome(&reason.to_string()),
                UnitState::Failed { .. } => "failed".to_owned(),
                UnitState::Validated { .. } | UnitState::Done { .. } => "done".to_owned(),
            };
            let (index, spec) = (unit.id.index.to_string(), manifest.unit(unit.id.index));
            let values = spec.iter().flat_map(|spec| &spec.values).map(|(_, value)| value);
            let head: Vec<&str> = [&index].into_iter().chain(values).map(String::as_str).collect();
            if outputs(unit).next().is_none() {
                take(&[&head[..], &[&outcome, "", "", "", ""]].concat(), None)?;
            }
            for output in outputs(unit) {
                let is_intact = is_intact(output);
                let outcome = if is_intact { &outcome } else { LOST };
                let path = layout.path(unit.id.index, &output.name);
                let (bytes, digest) = (output.bytes.to_string(), output.digest.to_string());
                take(
                    &[&head[..], &[outcome, &output.name, &path, &bytes, &digest]].concat(),
                    Some(File { path: &path, output, is_intact }),
                )?;
            }
        }
    }
    Ok(())
}

fn add(
    archive: &mut ZipArchiveWriter<&mut dyn Write>,
    path: &str,
    write: impl FnOnce(&mut dyn Write) -> Written,
) -> Written {
    let now = UtcDateTime::from_unix((clock::now().0 / 1_000).cast_signed());
    let (mut entry, config) =
        archive.new_file(path).last_modified(now).unix_permissions(0o100_644).start()?;
    let mut content = config.wrap(&mut entry);
    write(&mut content)?;
    let (_, sums) = content.finish()?;
    entry.finish(sums)?;
    Ok(())
}

fn copy(ground: &Ground, output: &Output, to: &mut dyn Write) -> Written {
    if let Some(content) = &output.inline {
        return Ok(to.write_all(content)?);
    }
    let mut blob = ground.shared.blobs.read(&output.digest, 0, 0)?;
    while let Some(piece) = blob.next_piece(PIECE_BYTES)? {
        to.write_all(&piece)?;
    }
    Ok(())
}

/// A line in which a spreadsheet finds no formula.
fn line(table: &mut csv::Writer<impl Write>, cells: &[&str]) -> Written {
    Ok(table.write_record(cells.iter().map(|cell| guard_formulas(cell)))?)
}
