//! Builds the report of a finished run, and stores its large outputs as blobs.

use manyhands_core::api::command::Outcome;
use manyhands_core::base::digest::Digest;
use manyhands_core::base::limits::INLINE_BYTES_SUM_MAX;
use manyhands_core::base::time::Span;
use manyhands_core::job::manifest::Manifest;
use manyhands_core::unit::replica::{Output, Usage};
use manyhands_core::worker::protocol::message_tail;
use manyhands_sandbox::guest;

use super::blobs;
use super::io::Io;
use super::resources::Blob;
use crate::order::Finished;

pub(super) async fn build_outcome(
    io: &Io,
    manifest: &Manifest,
    run: Finished,
    Span(wall_ms): Span,
    inline_bytes_max: usize,
) -> (Outcome, Vec<Blob>) {
    let Finished { work, steps, memory_bytes_peak, .. } = run;
    // Browsers do not expose CPU time.
    let usage =
        Usage { cpu_ms: wall_ms, wall_ms, memory_bytes_peak, work, steps, ..Usage::default() };
    if let Ok(error) = run.error.try_into() {
        let message = message_tail(&run.message);
        return (Outcome::AppError { error: Digest(error), message, usage }, Vec::new());
    }
    let names = run.outputs.iter().map(|file| file.name.as_str());
    // An invalid output name counts as the program's failure.
    if let Some(message) = guest::unreturnable_name(manifest, names) {
        let error = Digest::of(message.as_bytes());
        return (Outcome::AppError { error, message, usage }, Vec::new());
    }
    let (mut outputs, mut blobs, mut inline_bytes_left) =
        (Vec::new(), Vec::new(), INLINE_BYTES_SUM_MAX);
    for file in run.outputs {
        let Some(name) = guest::reported_name(&file.name, manifest) else { continue };
        if file.content.len() <= inline_bytes_max.min(inline_bytes_left) {
            inline_bytes_left -= file.content.len();
            outputs.push(Output::inline(name, file.content.into()));
        } else {
            let blob = blobs::store(io, file.content).await;
            outputs.push(Output::blob(name, blob.digest, blob.content.len() as u64));
            blobs.push(blob);
        }
    }
    (Outcome::Success { outputs, usage }, blobs)
}
