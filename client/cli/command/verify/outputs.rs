//! Compares a fetched folder with a receipt.

use std::path::Path;

use manyhands::fetched;
use manyhands::layout::INDEX_FILE;
use manyhands_console::failure::Failure;
use manyhands_core::unit::results::ResultsDigest;
use manyhands_proto::document::receipt::{Outputs, Receipt};

use crate::plural::counted;

/// Compares a folder with a receipt, and describes the match. Outputs in `intermediate` may be
/// marked as temporary and have no file.
pub(super) async fn check_outputs(
    receipt: &Receipt,
    dir: &Path,
    intermediate: Vec<String>,
) -> Result<String, Failure> {
    let Some(outputs) = &receipt.outputs else {
        return Err(Failure::bad_input("the receipt lists no outputs: the job had not yet ended")
            .hint("after the job ends, get a new receipt with `manyhands receipt JOB --json`"));
    };
    let (folder, dir) = (dir.display(), dir.to_owned());
    let result =
        tokio::task::spawn_blocking(move || fetched::digest_without(&dir, &intermediate)).await;
    let (actual, absent) = result.map_err(Failure::failed)?.map_err(Failure::bad_input)?;
    if is_same(outputs, &actual) {
        let files = counted(actual.files - absent, "file");
        let mut line = format!("{folder} matches the outputs of job {}: {files}", receipt.job.id);
        line.extend((absent > 0).then(|| format!("; temporary outputs not fetched: {absent}")));
        return Ok(line);
    }
    Err(Failure::bad_input(format!(
        "{folder} does not match the receipt: found {} files, {} bytes, checksum {}; \
         expected {} files, {} bytes, checksum {}",
        actual.files,
        actual.bytes,
        actual.digest,
        outputs.files,
        outputs.size_bytes,
        outputs.digest
    ))
    .hint(format!("the folder is outdated, belongs to another job, or has an edited {INDEX_FILE}")))
}

fn is_same(outputs: &Outputs, actual: &ResultsDigest) -> bool {
    let actual = (actual.digest.to_string(), actual.files, actual.bytes);
    actual == (outputs.digest.clone(), outputs.files, outputs.size_bytes)
}
