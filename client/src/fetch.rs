//! Downloads a job's outputs into a folder, and writes `results.csv`, which lists all units.

mod index;
mod marker;
mod outcome;

use std::collections::BTreeSet;
use std::path::Path;

use bytes::Bytes;
use manyhands_core::job::manifest::Manifest;
use manyhands_core::unit::replica::Output;
use manyhands_core::unit::results::is_kept;
use manyhands_proto::convert::{MANIFEST_BYTES_MAX, canonical_outputs, decode_manifest, digest};
use manyhands_proto::v1::{self, unit_outputs};

use self::index::Index;
pub use self::outcome::{CHANGES_NAMED_MAX, FetchError, Fetched, REASONS_MAX, Reason};
use crate::download::{self, ExpectedBlob, FileOutcome};
use crate::layout::{INDEX_FILE, LOST, Layout, TEMPORARY};
use crate::local_names::LocalNames;
use crate::session::Session;

const DONE: &str = "done";

/// Downloads a job's manifest and verifies its digest.
///
/// # Errors
/// If the download fails or the manifest is invalid.
pub async fn manifest(session: &Session, job: &v1::Job) -> Result<Manifest, FetchError> {
    let digest = digest("manifest", &job.manifest)?;
    let bytes = download::get_bytes(&mut session.blobs(), digest, MANIFEST_BYTES_MAX).await?;
    Ok(decode_manifest(&bytes)?)
}

/// Downloads the outputs of all finished units into `dir`, and calls `on_unit` after each unit.
///
/// # Errors
/// See [`FetchError`]. Files that were already downloaded remain.
pub async fn outputs(
    session: &Session,
    job: u64,
    manifest: &Manifest,
    dir: &Path,
    on_unit: impl FnMut(u32),
) -> Result<Fetched, FetchError> {
    outputs_with(session, job, manifest, (dir, false), on_unit).await
}

/// Like [`outputs`]. `destination` is the folder, and whether to include temporary outputs.
///
/// # Errors
/// As [`outputs`].
pub async fn outputs_with(
    session: &Session,
    job: u64,
    manifest: &Manifest,
    destination: (&Path, bool),
    mut on_unit: impl FnMut(u32),
) -> Result<Fetched, FetchError> {
    let (dir, include_temporary) = destination;
    let layout = Layout::of(manifest);
    marker::claim(dir, manifest)?;
    let mut index = Index::create(dir, manifest)?;
    let units_total = manifest.units_total();
    let mut fetched = Fetched { units_total, ..Fetched::default() };
    let mut unwritten: BTreeSet<&str> =
        manifest.draft().outputs.iter().map(String::as_str).collect();
    let request = v1::OutputsRequest { job, from: 0 };
    let mut units = session.jobs().outputs(request).await?.into_inner();
    let mut next = 0;
    while let Some(unit) = units.message().await? {
        let number = unit.unit;
        if number < next || number >= units_total {
            return Err(FetchError::Order(number)); // duplicate or out of order
        }
        next = number + 1;
        match unit.end {
            Some(unit_outputs::End::Canonical(mut canonical)) => {
                let temporary = std::mem::take(&mut canonical.temporary);
                let mut outputs = canonical_outputs(canonical)?;
                outputs.retain(is_kept);
                if outputs.is_empty() {
                    index.add_unit_without_outputs(number)?;
                }
                let mut names = LocalNames::default();
                for output in outputs {
                    unwritten.retain(|pattern| !manifest.pattern_matches(pattern, &output.name));
                    let path = names.get(&layout.path(number, &output.name));
                    let outcome = match temporary.contains(&output.name) {
                        true if !include_temporary && !dir.join(&path).is_file() => TEMPORARY,
                        true => fetch_temporary(session, dir, &path, &output, &mut fetched).await?,
                        false => fetch_file(session, dir, &path, &output, &mut fetched).await?,
                    };
                    fetched.files_temporary += u64::from(outcome == TEMPORARY);
                    index.add_output(number, &output, &path, outcome)?;
                }
                fetched.units_done += 1;
            }
            Some(unit_outputs::End::Failed(reason)) => {
                index.add_failure(number, &reason)?;
                fetched.units_failed += 1;
                fetched.record_failure(number, reason);
            }
            None => {}
        }
        on_unit(number);
    }
    if index.finish()? {
        fetched.changes.push(INDEX_FILE.to_owned());
    }
    if fetched.units_done > 0 {
        fetched.never_written = unwritten.into_iter().map(str::to_owned).collect();
    }
    if fetched.files_lost > 0 {
        return Err(FetchError::Incomplete(Box::new(fetched)));
    }
    Ok(fetched)
}

/// Reports to a coordinator with a retention policy that all results of `job` are in `dir`. `job`
/// must be the state from before the fetch. The coordinator may then delete the results without a
/// grace period, so they are synced to disk first.
///
/// # Errors
/// If syncing or the request fails.
pub async fn confirm(session: &Session, job: &v1::Job, dir: &Path) -> Result<(), FetchError> {
    let Some(ended_at_ms) = job.ended_at_ms.filter(|_| job.awaits_fetch) else { return Ok(()) };
    #[cfg(target_os = "linux")]
    std::fs::File::open(dir)
        .and_then(|dir| Ok(nix::unistd::syncfs(&dir)?))
        .map_err(|error| FetchError::Index { path: dir.to_owned(), error })?;
    // Other systems have no `syncfs`, so the fetch is not confirmed and the grace period applies.
    if cfg!(target_os = "linux") && dir.is_dir() {
        session.jobs().confirm_fetch(v1::ConfirmFetchRequest { job: job.id, ended_at_ms }).await?;
    }
    Ok(())
}

impl Fetched {
    fn record_failure(&mut self, unit: u32, message: String) {
        if let Some(reason) = self.reasons.iter_mut().find(|reason| reason.words == message) {
            reason.units += 1;
        } else if self.reasons.len() < REASONS_MAX {
            self.reasons.push(Reason { words: message, first: unit, units: 1 });
        }
    }
}

/// Like [`fetch_file`], but a discarded temporary output does not count as lost.
async fn fetch_temporary(
    session: &Session,
    dir: &Path,
    path: &str,
    output: &Output,
    fetched: &mut Fetched,
) -> Result<&'static str, FetchError> {
    let (files_lost, names_lost) = (fetched.files_lost, fetched.lost.len());
    if fetch_file(session, dir, path, output, fetched).await? == DONE {
        return Ok(DONE);
    }
    fetched.files_lost = files_lost;
    fetched.lost.truncate(names_lost);
    Ok(TEMPORARY)
}

/// Downloads one output, and returns its `outcome` for `results.csv`.
async fn fetch_file(
    session: &Session,
    dir: &Path,
    path: &str,
    output: &Output,
    fetched: &mut Fetched,
) -> Result<&'static str, FetchError> {
    let inline = output.inline.as_deref().map(Bytes::copy_from_slice);
    let blob = ExpectedBlob { digest: output.digest, size_bytes: output.bytes, inline };
    let add_name = |names: &mut Vec<String>| {
        if names.len() < CHANGES_NAMED_MAX {
            names.push(path.to_owned());
        }
    };
    let transfers = Some(session.transfers());
    match download::get_file_via(&mut session.blobs(), transfers, &blob, &dir.join(path)).await {
        Ok(FileOutcome::Present) => fetched.files_present += 1,
        Ok(FileOutcome::Written) => fetched.files_written += 1,
        Ok(FileOutcome::Changed) => {
            fetched.files_changed += 1;
            add_name(&mut fetched.changes);
        }
        Err(error) if error.is_lost_blob() => {
            fetched.files_lost += 1;
            add_name(&mut fetched.lost);
            return Ok(LOST);
        }
        Err(error) => return Err(error.into()),
    }
    fetched.size_bytes += output.bytes;
    Ok(DONE)
}
