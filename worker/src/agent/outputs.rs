//! Stores the outputs of a run, and makes its report.
//!
//! Small outputs travel inside the report. Large ones become blobs of the cache, pinned until the
//! report is acknowledged, and are uploaded before the report goes.

use std::fs;

use manyhands_core::api::command::Outcome as Reported;
use manyhands_core::base::digest::Digest;
use manyhands_core::base::id::ReplicaId;
use manyhands_core::base::limits::INLINE_BYTES_SUM_MAX;
use manyhands_core::job::manifest::Manifest;
use manyhands_core::unit::replica::{self, CheckpointRef, Usage};
use manyhands_core::worker::protocol::{Report, message_tail};

use crate::cache::{Cache, CacheError, Pin};
use crate::guest;
use crate::sandbox::checkpoint::Checkpointed;
use crate::sandbox::{AppError, Content, Halted, Outcome, Output, RunReport};

/// How outputs are stored.
#[derive(Clone, Copy, Debug)]
pub(super) struct OutputOptions {
    /// Larger outputs are blobs.
    pub(super) inline_bytes_max: u64,
    /// Larger checkpoints stay here.
    pub(super) checkpoint_bytes_max: u64,
    /// Makes outputs wrong, see [`Fault`](crate::config::Fault).
    pub(super) lies: bool,
}

/// Whether making the report touches no disk.
pub(super) fn are_inline(run: &RunReport, options: OutputOptions) -> bool {
    let outputs = match &run.outcome {
        Outcome::Success(outputs) => outputs,
        Outcome::Halted(halted) => return halted.checkpoint.is_none(),
        Outcome::AppError(_) | Outcome::HostError(_) | Outcome::Drained(_) => return true,
    };
    let inline = |output: &Output| {
        matches!(output.content, Content::Inline(_)) && output.size_bytes < options.inline_bytes_max
    };
    let total = outputs.iter().fold(0_u64, |sum, output| sum.saturating_add(output.size_bytes));
    outputs.iter().all(inline) && total < INLINE_BYTES_SUM_MAX as u64
}

/// The report of a finished run of a unit of `manifest`, and the blobs that it names.
///
/// # Errors
/// [`CacheError`] if a large output cannot be kept.
pub(super) async fn report(
    replica: ReplicaId,
    manifest: &Manifest,
    run: RunReport,
    options: OutputOptions,
    cache: &Cache,
) -> Result<(Report, Vec<Pin>), CacheError> {
    let usage = Usage {
        cpu_ms: run.usage.cpu_ms,
        wall_ms: run.usage.wall_ms,
        memory_bytes_peak: run.usage.memory_bytes_peak,
        work: run.usage.work,
        steps: run.usage.steps,
    };
    let mut blobs = Vec::new();
    let outcome = match run.outcome {
        Outcome::Success(outputs) => match guest::unreturnable(manifest, &outputs) {
            Some(message) => {
                outputs.iter().for_each(forget);
                Reported::AppError { error: Digest::of(message.as_bytes()), message, usage }
            }
            None => {
                let outputs = keep_all(outputs, manifest, options, cache, &mut blobs).await?;
                Reported::Success { outputs, usage }
            }
        },
        Outcome::AppError(error) => app_error(&error, usage),
        Outcome::HostError(error) => {
            Reported::HostError { message: message_tail(&error.to_string()) }
        }
        Outcome::Drained(_) => Reported::Aborted,
        Outcome::Halted(halted) => replayed(halted, options, cache, &mut blobs).await?,
    };
    Ok((Report::new(replica, outcome), blobs))
}

/// How a run stood where it was to halt. A state that is too large to be uploaded stays here.
async fn replayed(
    halted: Halted,
    options: OutputOptions,
    cache: &Cache,
    blobs: &mut Vec<Pin>,
) -> Result<Reported, CacheError> {
    let mut state_hash = Digest(halted.state_hash);
    if options.lies {
        state_hash.0[0] ^= 1;
    }
    let small = |kept: &Checkpointed| kept.size_bytes <= options.checkpoint_bytes_max;
    let Some(kept) = halted.checkpoint.filter(small) else {
        return Ok(Reported::Replayed { state_hash, state: None });
    };
    let pin = cache.adopt(&kept.path).await?;
    let (digest, bytes, step) = (pin.digest(), pin.bytes(), halted.step);
    blobs.push(pin);
    let state = Some(CheckpointRef { digest, step, bytes, state_hash });
    Ok(Reported::Replayed { state_hash, state })
}

/// Keeps the outputs that the job wants. Once the report is full, even small ones become blobs.
async fn keep_all(
    outputs: Vec<Output>,
    manifest: &Manifest,
    options: OutputOptions,
    cache: &Cache,
    blobs: &mut Vec<Pin>,
) -> Result<Vec<replica::Output>, CacheError> {
    let (mut kept, mut inline_room) = (Vec::new(), INLINE_BYTES_SUM_MAX as u64);
    for output in outputs {
        let Some(name) = guest::reported_name(&output.name, manifest).map(str::to_owned) else {
            forget(&output);
            continue;
        };
        let inline_bytes_max = options.inline_bytes_max.min(inline_room);
        let options = OutputOptions { inline_bytes_max, ..options };
        let output = keep(name, output, options, cache, blobs).await?;
        inline_room -= output.inline.as_ref().map_or(0, |content| content.len() as u64);
        kept.push(output);
    }
    Ok(kept)
}

async fn keep(
    name: String,
    output: Output,
    options: OutputOptions,
    cache: &Cache,
    blobs: &mut Vec<Pin>,
) -> Result<replica::Output, CacheError> {
    let pin = match output.content {
        Content::File(path) => {
            let pin = cache.adopt_output(&path, Digest(output.digest)).await?;
            if options.lies { cache.put(flipped(&pin.read().await?).into()).await? } else { pin }
        }
        Content::Inline(bytes) => {
            let content = if options.lies { flipped(&bytes).into() } else { bytes };
            if content.len() as u64 <= options.inline_bytes_max {
                return Ok(replica::Output::inline(&name, content.into()));
            }
            cache.put_output(content).await?
        }
    };
    let kept = replica::Output::blob(&name, pin.digest(), pin.bytes());
    blobs.push(pin);
    Ok(kept)
}

/// The same bytes with one bit changed; one byte where there was none.
fn flipped(bytes: &[u8]) -> Vec<u8> {
    let mut bytes = bytes.to_vec();
    match bytes.first_mut() {
        Some(first) => *first ^= 1,
        None => bytes.push(1),
    }
    bytes
}

/// Removes an output that the job does not keep.
fn forget(output: &Output) {
    if let Content::File(path) = &output.content
        && let Err(error) = fs::remove_file(path)
    {
        tracing::warn!(path = %path.display(), %error, "cannot remove an output");
    }
}

fn app_error(error: &AppError, usage: Usage) -> Reported {
    let digest = Digest(error.digest());
    Reported::AppError { error: digest, message: message_tail(&error.to_string()), usage }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_lie_differs_from_the_truth() {
        for truth in [&b""[..], b"a", b"ab"] {
            assert_ne!(flipped(truth), truth);
        }
    }
}
