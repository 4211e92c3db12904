//! Verifies a folder of fetched outputs offline. Each file is checked against `results.csv`, which
//! is in turn reduced to one digest for comparison with a receipt.

mod error;
mod table;

use std::fs::File;
use std::io::Read as _;
use std::path::{Path, PathBuf};

use manyhands_core::base::digest::Digest;
use manyhands_core::base::limits::OUTPUTS_MAX;
use manyhands_core::base::path;
use manyhands_core::job::manifest::output_pattern::matches;
use manyhands_core::unit::results::{Results, ResultsDigest};

pub use self::error::FetchedError;
use self::table::{Cells, Table};
use crate::layout::{INDEX_FILE, MISSING, TEMPORARY};

/// The outcome of an output whose unit was reopened.
pub(crate) const WITHDRAWN: &str = "withdrawn";

/// Verifies the files that `results.csv` in `dir` lists, and returns their combined digest. Other
/// files are ignored. This function blocks.
///
/// # Errors
/// The first invalid row or mismatching file.
pub fn digest(dir: &Path) -> Result<ResultsDigest, FetchedError> {
    digest_without(dir, &[]).map(|(digest, _)| digest)
}

/// Like [`digest`], but outputs that match `intermediate` may be marked as temporary and have no
/// file. Also returns the number of these absent outputs.
///
/// # Errors
/// As [`digest`].
pub fn digest_without(
    dir: &Path,
    intermediate: &[String],
) -> Result<(ResultsDigest, u64), FetchedError> {
    let mut absent = 0;
    let mut table = Table::open(&dir.join(INDEX_FILE))?;
    let mut results = Results::default();
    let mut last: Option<(u32, String, usize)> = None;
    while let Some(cells) = table.next()? {
        let Some(file) = parse_output(&cells).map_err(|text| table.error(text))? else {
            continue;
        };
        let position = match &last {
            Some((unit, _, _)) if *unit < file.unit => 1,
            Some((unit, name, position)) if *unit == file.unit && name < &file.name => position + 1,
            Some(_) => {
                return Err(table.error("this row is a duplicate or out of order".to_owned()));
            }
            None => 1,
        };
        if position > OUTPUTS_MAX {
            return Err(table.error(format!("a unit has more than {OUTPUTS_MAX} outputs")));
        }
        if cells.outcome != TEMPORARY {
            verify_file(&dir.join(&file.path), file.digest, file.bytes)?;
        } else if intermediate.iter().any(|it| *it == file.name || matches(it, &file.name)) {
            absent += 1;
        } else {
            let message =
                format!("`{}` was not fetched, but is needed to verify this receipt", file.name);
            return Err(table.error(message));
        }
        results.add(file.unit, &file.name, &file.digest, file.bytes);
        last = Some((file.unit, file.name, position));
    }
    Ok((results.digest(), absent))
}

/// The digests and paths of the files that `results.csv` in `dir` lists, as far as it is readable.
pub(crate) fn files(dir: &Path) -> impl Iterator<Item = (Digest, PathBuf)> {
    let mut table = Table::open(&dir.join(INDEX_FILE)).ok();
    let rows = std::iter::from_fn(move || table.as_mut()?.next().ok()?);
    rows.filter_map(|cells| parse_output(&cells).ok()?)
        .map(move |it| (it.digest, dir.join(it.path)))
}

/// An output as `results.csv` lists it.
struct Output {
    unit: u32,
    name: String,
    path: String,
    bytes: u64,
    digest: Digest,
}

/// Returns `None` for the row of a unit that failed, or has no outputs or a missing one.
fn parse_output(cells: &Cells) -> Result<Option<Output>, String> {
    if cells.outcome == crate::layout::LOST {
        return Err(format!("`{}` was missing on the coordinator; fetch again", cells.file));
    }
    if cells.outcome == WITHDRAWN {
        return Err(format!("`{}` was withdrawn; fetch again when the job has ended", cells.file));
    }
    if cells.outcome != "done" && cells.outcome != TEMPORARY {
        let is_failure = cells.outcome.starts_with("failed: ") || cells.outcome == MISSING;
        return if is_failure { Ok(None) } else { Err("invalid `outcome`".to_owned()) };
    }
    if [&cells.output, &cells.file, &cells.size_bytes, &cells.blake3].iter().all(|it| it.is_empty())
    {
        return Ok(None);
    }
    for name in [&cells.output, &cells.file] {
        path::check(name).map_err(|error| error.to_string())?;
    }
    let not_a_number = |column: &str| format!("`{column}` is not a number");
    Ok(Some(Output {
        unit: cells.unit.parse().map_err(|_error| not_a_number("unit"))?,
        name: cells.output.clone(),
        path: cells.file.clone(),
        bytes: cells.size_bytes.parse().map_err(|_error| not_a_number("size_bytes"))?,
        digest: cells.blake3.parse().map_err(|error| format!("`blake3`: {error}"))?,
    }))
}

/// Checks the file's size and digest. Reads no more than one byte beyond the expected size.
pub(crate) fn verify_file(path: &Path, digest: Digest, bytes: u64) -> Result<(), FetchedError> {
    let io_error = |error| FetchedError::Io { path: path.to_owned(), error };
    let metadata = std::fs::metadata(path).map_err(io_error)?;
    if !metadata.is_file() || metadata.len() != bytes {
        return Err(FetchedError::Changed(path.to_owned()));
    }
    let file = File::open(path).map_err(io_error)?.take(bytes.saturating_add(1));
    let mut hasher = blake3::Hasher::new();
    hasher.update_reader(file).map_err(io_error)?;
    let is_same = Digest(hasher.finalize().into()) == digest;
    if is_same { Ok(()) } else { Err(FetchedError::Changed(path.to_owned())) }
}

#[cfg(test)]
mod tests;
