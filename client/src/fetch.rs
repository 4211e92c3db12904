//! Downloads a job's outputs into a folder, and writes `results.csv`, which lists all units.

mod index;
mod marker;
mod outcome;
mod update;

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

use bytes::Bytes;
use manyhands_core::job::manifest::Manifest;
use manyhands_core::unit::replica::Output;
use manyhands_core::unit::results::is_kept;
use manyhands_proto::convert::{MANIFEST_BYTES_MAX, canonical_outputs, decode_manifest, digest};
use manyhands_proto::v1::{self, unit_outputs};

use self::index::Index;
pub use self::outcome::{CHANGES_NAMED_MAX, FetchError, Fetched, REASONS_MAX, Reason, Unwritten};
pub use self::update::{Destination, WorkflowFolder};
use crate::backoff::Resumption;
use crate::download::{self, ExpectedBlob, FileOutcome};
use crate::fetched::WITHDRAWN;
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
    on_unit: impl FnMut(u32),
) -> Result<Fetched, FetchError> {
    let state = session.jobs().get(v1::GetJobRequest { job }).await?.into_inner();
    let job = state.stages.last().filter(|_| state.is_header).unwrap_or(&state);
    let folder =
        Destination { include_temporary: destination.1, ..Destination::new(destination.0) };
    let (fetched, _) = stage(session, (job, manifest), folder, on_unit).await?;
    if fetched.files_lost > 0 {
        Err(FetchError::Incomplete(Box::new(fetched)))
    } else {
        Ok(fetched)
    }
}

/// Like [`outputs`], but lost files are not an error. Also returns the declared outputs that some
/// units did not write.
///
/// # Errors
/// As [`outputs`].
pub async fn stage(
    session: &Session,
    (job, manifest): (&v1::Job, &Manifest),
    destination: Destination,
    mut on_unit: impl FnMut(u32),
) -> Result<(Fetched, Vec<Unwritten>), FetchError> {
    let _lock = marker::claim(&destination.dir, manifest)?;
    let (index, units_total) = (Index::create(&destination.dir, manifest)?, manifest.units_total());
    let fetched = Fetched { units_total, ..Fetched::default() };
    let mut fetch =
        Fetch { session, job, manifest, destination, index, fetched, unwritten: BTreeMap::new() };
    let (mut resumption, mut next) = (Resumption::default(), 0);
    loop {
        match fetch.units(&mut next, &mut on_unit).await {
            Err(FetchError::Refused(status))
                if resumption.should_continue(&status, next.into()).await => {}
            result => break result?,
        }
    }
    let Fetch { index, mut fetched, unwritten, .. } = fetch;
    if index.finish()? {
        fetched.changes.push(INDEX_FILE.to_owned());
    }
    let never = unwritten.iter().filter(|(_, it)| it.units == fetched.units_done);
    fetched.never_written = never.map(|(entry, _)| (*entry).to_owned()).collect();
    Ok((fetched, unwritten.into_values().collect()))
}

/// A download of one job's outputs.
struct Fetch<'a> {
    session: &'a Session,
    job: &'a v1::Job,
    manifest: &'a Manifest,
    destination: Destination,
    index: Index<'a>,
    fetched: Fetched,
    /// By the entry of `outputs`.
    unwritten: BTreeMap<&'a str, Unwritten>,
}

impl Fetch<'_> {
    /// Fetches the units from `next` on, and advances it.
    async fn units(
        &mut self,
        next: &mut u32,
        on_unit: &mut impl FnMut(u32),
    ) -> Result<(), FetchError> {
        let Destination { include_withdrawn, .. } = self.destination;
        let request = v1::OutputsRequest { job: self.job.id, from: *next, include_withdrawn };
        let mut units = self.session.jobs().outputs(request).await?.into_inner();
        while let Some(unit) = units.message().await? {
            let number = unit.unit;
            if number < *next || number >= self.manifest.units_total() {
                return Err(FetchError::Order(number)); // duplicate or out of order
            }
            match unit.end {
                Some(unit_outputs::End::Canonical(canonical)) => {
                    self.unit(number, canonical).await?
                }
                Some(unit_outputs::End::Failed(reason)) => {
                    self.index.add_failure(number, &reason)?;
                    self.fetched.record_failure(number, reason);
                }
                None => {}
            }
            *next = number + 1;
            on_unit(number);
        }
        Ok(())
    }

    async fn unit(
        &mut self,
        number: u32,
        mut canonical: unit_outputs::Canonical,
    ) -> Result<(), FetchError> {
        let temporary: BTreeSet<String> =
            std::mem::take(&mut canonical.temporary).into_iter().collect();
        let is_withdrawn = canonical.is_withdrawn;
        let mut outputs = canonical_outputs(canonical)?;
        outputs.retain(is_kept);
        if outputs.is_empty() && !is_withdrawn {
            self.index.add_unit_without_outputs(number)?;
        }
        let (layout, mut names) = (Layout::of(self.manifest), LocalNames::default());
        for output in &outputs {
            let path = names.get(&layout.path(number, &output.name));
            let is_temporary = temporary.contains(&output.name);
            if !is_temporary {
                self.destination.link_known(output.digest, output.bytes, &path);
            }
            let (session, dir, fetched) = (self.session, &self.destination.dir, &mut self.fetched);
            let outcome = match is_temporary {
                true if !self.destination.include_temporary && !dir.join(&path).is_file() => {
                    TEMPORARY
                }
                true => fetch_temporary(session, dir, &path, output, fetched).await?,
                false => fetch_file(session, dir, &path, output, fetched).await?,
            };
            fetched.files_temporary += u64::from(outcome == TEMPORARY);
            let outcome = if is_withdrawn && outcome == DONE { WITHDRAWN } else { outcome };
            self.index.add_output(number, output, &path, outcome)?;
        }
        if is_withdrawn {
            return Ok(());
        }
        let names: Vec<&str> = outputs.iter().map(|output| output.name.as_str()).collect();
        for (entry, output) in self.manifest.unwritten(number, &names, &self.job.optional) {
            self.index.add_unwritten(number, &output)?;
            self.unwritten
                .entry(entry)
                .or_insert(Unwritten { output, first: number, units: 0 })
                .units += 1;
        }
        self.fetched.units_done += 1;
        Ok(())
    }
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
        self.units_failed += 1;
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
