//! Compares a fetched folder with a receipt.

use crate::context::shown;
use crate::failure::Failure;
use manyhands::fetched;
use manyhands::layout::INDEX_FILE;
use manyhands_core::unit::results::ResultsDigest;
use manyhands_proto::document::receipt::{Outputs, Receipt};
use std::path::PathBuf;

/// Compares the folder with the receipt. Returns how many files it has, and how many of the
/// `intermediate` outputs it lists as temporary instead.
pub(super) async fn check_outputs(
    receipt: &Receipt,
    dir: PathBuf,
    intermediate: Vec<String>,
) -> Result<(u64, u64), Failure> {
    let Some(outputs) = &receipt.outputs else {
        return Err(Failure::bad_input(
            "this receipt names no outputs: it was written before its job had ended",
        )
        .hint("when the job has ended, get a new one with `manyhands receipt JOB --json`"));
    };
    let folder = shown(&dir);
    let digesting =
        tokio::task::spawn_blocking(move || fetched::digest_without(&dir, &intermediate)).await;
    let (found, absent) = digesting.map_err(|error| Failure::failed(error.to_string()))??;
    if is_same(outputs, &found) {
        return Ok((found.files - absent, absent));
    }
    Err(Failure::bad_input(format!(
        "{folder}: {} files, {} bytes, digest {}: these are not the outputs of the receipt, which \
         has {} files, {} bytes, digest {}",
        found.files, found.bytes, found.digest, outputs.files, outputs.size_bytes, outputs.digest
    ))
    .hint(format!("every file is as {INDEX_FILE} says, so that is another fetch's, or edited")))
}

fn is_same(outputs: &Outputs, found: &ResultsDigest) -> bool {
    let found = (found.digest.to_string(), found.files, found.bytes);
    found == (outputs.digest.clone(), outputs.files, outputs.size_bytes)
}
