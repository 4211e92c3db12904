//! Gets a job's outputs as files, with a table of all units beside them.

mod index;
mod outcome;
mod owner;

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
use crate::download::{self, Got, Wanted};
use crate::layout::{INDEX_FILE, LOST, Layout, TEMPORARY};
use crate::local_names::LocalNames;
use crate::session::Session;

const DONE: &str = "done";

/// The description of a job, checked against its digest.
///
/// # Errors
/// When it cannot be had or is not what the digest names.
pub async fn manifest(session: &Session, job: &v1::Job) -> Result<Manifest, FetchError> {
    let digest = digest("manifest", &job.manifest)?;
    let bytes = download::get_bytes(&mut session.blobs(), digest, MANIFEST_BYTES_MAX).await?;
    Ok(decode_manifest(&bytes)?)
}

/// Fetches the outputs of all units that have any into `dir`; `on_unit` hears of each unit.
///
/// # Errors
/// [`FetchError`]; what was fetched until then stays.
pub async fn outputs(
    session: &Session,
    job: u64,
    manifest: &Manifest,
    dir: &Path,
    on_unit: impl FnMut(u32),
) -> Result<Fetched, FetchError> {
    outputs_with(session, job, manifest, (dir, false), on_unit).await
}

/// As [`outputs`], which leaves temporary outputs out; this gets them if `wants_temporary`.
///
/// # Errors
/// As [`outputs`].
pub async fn outputs_with(
    session: &Session,
    job: u64,
    manifest: &Manifest,
    (dir, wants_temporary): (&Path, bool),
    mut on_unit: impl FnMut(u32),
) -> Result<Fetched, FetchError> {
    let layout = Layout::of(manifest);
    owner::claim(dir, manifest)?;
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
            return Err(FetchError::Order(number));
        }
        next = number + 1;
        match unit.end {
            Some(unit_outputs::End::Canonical(mut canonical)) => {
                let temporary = std::mem::take(&mut canonical.temporary);
                let mut outputs = canonical_outputs(canonical)?;
                outputs.retain(is_kept);
                if outputs.is_empty() {
                    index.silent(number)?;
                }
                let mut names = LocalNames::default();
                for output in outputs {
                    unwritten.retain(|written| !manifest.stands_for(written, &output.name));
                    let path = names.get(&layout.path(number, &output.name));
                    let outcome = match temporary.contains(&output.name) {
                        true => {
                            temporary_file(
                                session,
                                (dir, wants_temporary),
                                &path,
                                &output,
                                &mut fetched,
                            )
                            .await?
                        }
                        false if file(session, dir, &path, &output, &mut fetched).await? => DONE,
                        false => LOST,
                    };
                    index.output(number, &output, &path, outcome)?;
                }
                fetched.units_done += 1;
            }
            Some(unit_outputs::End::Failed(reason)) => {
                index.failed(number, &reason)?;
                fetched.units_failed += 1;
                fetched.note(number, reason);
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

/// Tells a coordinator with retention that all results of `job`, as it was before they were
/// fetched, are in `dir`. It may then delete them without a grace period, so they are flushed first.
///
/// # Errors
/// When they cannot be flushed, or the coordinator refuses.
pub async fn confirm(session: &Session, job: &v1::Job, dir: &Path) -> Result<(), FetchError> {
    let Some(ended_at_ms) = job.ended_at_ms.filter(|_| job.awaits_fetch) else { return Ok(()) };
    #[cfg(target_os = "linux")]
    std::fs::File::open(dir)
        .and_then(|dir| Ok(nix::unistd::syncfs(&dir)?))
        .map_err(|error| FetchError::Index { path: dir.to_owned(), error })?;
    // Elsewhere they cannot be flushed in one call, and keep their grace period.
    if cfg!(target_os = "linux") && dir.is_dir() {
        session.jobs().confirm_fetch(v1::ConfirmFetchRequest { job: job.id, ended_at_ms }).await?;
    }
    Ok(())
}

impl Fetched {
    /// Takes up why a unit failed.
    fn note(&mut self, unit: u32, words: String) {
        if let Some(known) = self.reasons.iter_mut().find(|reason| reason.words == words) {
            known.units += 1;
        } else if self.reasons.len() < REASONS_MAX {
            self.reasons.push(Reason { words, first: unit, units: 1 });
        }
    }
}

/// Fetches a temporary output if it is wanted and not discarded. Returns its outcome.
async fn temporary_file(
    session: &Session,
    (dir, is_wanted): (&Path, bool),
    path: &str,
    output: &Output,
    fetched: &mut Fetched,
) -> Result<&'static str, FetchError> {
    let lost = (fetched.files_lost, fetched.lost.len());
    if (is_wanted || dir.join(path).is_file()) && file(session, dir, path, output, fetched).await? {
        return Ok(DONE);
    }
    fetched.files_lost = lost.0;
    fetched.lost.truncate(lost.1);
    fetched.files_temporary += 1;
    Ok(TEMPORARY)
}

/// Fetches one output; `false` if the coordinator has lost it.
async fn file(
    session: &Session,
    dir: &Path,
    path: &str,
    output: &Output,
    fetched: &mut Fetched,
) -> Result<bool, FetchError> {
    let inline = output.inline.as_deref().map(Bytes::copy_from_slice);
    let wanted = Wanted { digest: output.digest, size_bytes: output.bytes, inline };
    let name = |names: &mut Vec<String>| {
        if names.len() < CHANGES_NAMED_MAX {
            names.push(path.to_owned());
        }
    };
    match download::get_file_by(
        &mut session.blobs(),
        Some(session.transfers()),
        &wanted,
        &dir.join(path),
    )
    .await
    {
        Ok(Got::Present) => fetched.files_present += 1,
        Ok(Got::Written) => fetched.files_written += 1,
        Ok(Got::Changed) => {
            fetched.files_changed += 1;
            name(&mut fetched.changes);
        }
        Err(error) if error.is_lost_blob() => {
            fetched.files_lost += 1;
            name(&mut fetched.lost);
            return Ok(false);
        }
        Err(error) => return Err(error.into()),
    }
    fetched.size_bytes += output.bytes;
    Ok(true)
}
