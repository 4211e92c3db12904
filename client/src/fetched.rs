//! A folder of fetched outputs, checked without a coordinator: every file against the table beside
//! them, and the table as a whole by one digest.

mod error;
mod table;

use std::fs::File;
use std::io::Read as _;
use std::path::Path;

use manyhands_core::base::digest::Digest;
use manyhands_core::base::limits::OUTPUTS_MAX;
use manyhands_core::base::path;
use manyhands_core::unit::results::{Results, ResultsDigest};

pub use self::error::FetchedError;
use self::table::{Cells, Table};
use crate::layout::{INDEX_FILE, TEMPORARY};

/// Bytes read at once while a file is hashed.
const READ_BYTES: usize = 256 * 1024;

/// Hashes all files that the table in `dir` names; what is beside them is not looked at. Blocks.
///
/// # Errors
/// The first file or line that is not as it should be.
pub fn digest(dir: &Path) -> Result<ResultsDigest, FetchedError> {
    digest_without(dir, &[]).map(|(digest, _)| digest)
}

/// As [`digest`], but outputs of these names may be listed as temporary, without a file. Also
/// returns how many are.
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
        let Some(file) = output(&cells).map_err(|what| table.blame(what))? else { continue };
        let place = match &last {
            Some((unit, _, _)) if *unit < file.unit => 1,
            Some((unit, name, place)) if *unit == file.unit && name < &file.name => place + 1,
            Some(_) => {
                return Err(table.blame("this line is out of order, or there twice".to_owned()));
            }
            None => 1,
        };
        if place > OUTPUTS_MAX {
            return Err(table.blame(format!("a unit has more than {OUTPUTS_MAX} outputs")));
        }
        if cells.outcome != TEMPORARY {
            check(&dir.join(&file.path), &file)?;
        } else if intermediate.contains(&file.name) {
            absent += 1;
        } else {
            let name = &file.name;
            return Err(table
                .blame(format!("`{name}` was not fetched, and no unit in this receipt reads it")));
        }
        results.add(file.unit, &file.name, &file.digest, file.bytes);
        last = Some((file.unit, file.name, place));
    }
    Ok((results.digest(), absent))
}

/// One output of one unit, as the table has it.
struct Output {
    unit: u32,
    name: String,
    path: String,
    bytes: u64,
    digest: Digest,
}

/// The output in a record; none in that of a unit that failed or left nothing.
fn output(cells: &Cells) -> Result<Option<Output>, String> {
    if cells.outcome == crate::layout::LOST {
        return Err(format!("`{}` was lost at the coordinator: fetch again", cells.file));
    }
    if cells.outcome != "done" && cells.outcome != TEMPORARY {
        let is_failure = cells.outcome.starts_with("failed: ");
        return if is_failure { Ok(None) } else { Err("unknown outcome".to_owned()) };
    }
    if [&cells.output, &cells.file, &cells.size_bytes, &cells.blake3].iter().all(|it| it.is_empty())
    {
        return Ok(None);
    }
    for name in [&cells.output, &cells.file] {
        path::check(name).map_err(|error| error.to_string())?;
    }
    let no_number = |what: &str| format!("`{what}` is not a number");
    Ok(Some(Output {
        unit: cells.unit.parse().map_err(|_no_number| no_number("unit"))?,
        name: cells.output.clone(),
        path: cells.file.clone(),
        bytes: cells.size_bytes.parse().map_err(|_no_number| no_number("size_bytes"))?,
        digest: cells.blake3.parse().map_err(|error| format!("`blake3`: {error}"))?,
    }))
}

/// Whether the file has the size and content that it should have; no more is read of it.
fn check(path: &Path, expected: &Output) -> Result<(), FetchedError> {
    let failed = |error| FetchedError::Io { path: path.to_owned(), error };
    let found = std::fs::metadata(path).map_err(failed)?;
    if !found.is_file() || found.len() != expected.bytes {
        return Err(FetchedError::Changed(path.to_owned()));
    }
    let mut file = File::open(path).map_err(failed)?.take(expected.bytes.saturating_add(1));
    let mut hasher = blake3::Hasher::new();
    let mut buffer = vec![0; READ_BYTES];
    loop {
        let read = file.read(&mut buffer).map_err(failed)?;
        if read == 0 {
            break;
        }
        hasher.update(&buffer[..read]);
    }
    let is_same = Digest(hasher.finalize().into()) == expected.digest;
    if is_same { Ok(()) } else { Err(FetchedError::Changed(path.to_owned())) }
}

#[cfg(test)]
mod tests;
