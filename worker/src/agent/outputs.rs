//! Stores the outputs of a run and builds its report.
//!
//! Small outputs are sent inline in the report. Large outputs become cached blobs, which are
//! uploaded before the report is sent and stay pinned until it is acknowledged.

use std::fs;

use manyhands_core::api::command::Outcome as ReportOutcome;
use manyhands_core::base::digest::Digest;
use manyhands_core::base::id::ReplicaId;
use manyhands_core::base::limits::INLINE_BYTES_SUM_MAX;
use manyhands_core::internal::Logs;
use manyhands_core::job::manifest::Manifest;
use manyhands_core::unit::replica::{self, CheckpointRef, Usage};
use manyhands_core::worker::protocol::{Report, message_tail};
use manyhands_sandbox::checkpoint::Checkpointed;
use manyhands_sandbox::{Content, Halted, Outcome, Output, RunReport, guest};

use super::job::Job;
use super::stack;
use crate::cache::{Cache, CacheError, Pin};
use crate::slots::native;

/// How outputs are stored.
#[derive(Clone, Copy, Debug)]
pub(super) struct OutputOptions {
    /// Larger outputs are blobs.
    pub(super) inline_bytes_max: u64,
    /// Larger checkpoints are not uploaded.
    pub(super) checkpoint_bytes_max: u64,
    /// Fault injection: whether to falsify the outputs. See [`Fault`](crate::config::Fault).
    pub(super) lie: bool,
}

/// Whether the report can be built without disk I/O.
pub(super) fn are_inline(run: &RunReport, options: OutputOptions) -> bool {
    let outputs = match &run.outcome {
        Outcome::Success(outputs) => outputs,
        Outcome::Halted(halted) => return halted.checkpoint.is_none(),
        Outcome::AppError(error) => return error.stack.is_empty(),
        Outcome::HostError(_) | Outcome::Drained(_) => return true,
    };
    let inline = |output: &Output| {
        matches!(output.content, Content::Inline(_)) && output.size_bytes < options.inline_bytes_max
    };
    let total = outputs.iter().fold(0_u64, |sum, output| sum.saturating_add(output.size_bytes));
    outputs.iter().all(inline) && total < INLINE_BYTES_SUM_MAX as u64
}

/// Returns the report of a finished run and the blobs that it references. Fails if a large output
/// cannot be stored.
pub(super) async fn report(
    replica: ReplicaId,
    job: &Job,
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
        ignored_seed: run.usage.ignored_seed,
        had_enough_memory: run.usage.had_enough_memory,
        file_bytes_peak: (!run.usage.is_resumed).then_some(run.usage.file_bytes_peak),
        is_optimised: run.usage.is_optimised,
    };
    let stderr = if job.program().is_some() { run.log } else { native::without_noise(&run.log) };
    let logs = Logs::new(&stderr, &run.stdout_tail);
    let mut store = OutputStore { options, cache, blobs: Vec::new() };
    let outcome = match run.outcome {
        Outcome::Success(outputs) => match guest::unreturnable(&job.manifest, &outputs) {
            Some(message) => {
                outputs.iter().for_each(discard);
                ReportOutcome::AppError { error: Digest::of(message.as_bytes()), message, usage }
            }
            None => {
                let outputs = store.store_all(outputs, &job.manifest).await?;
                ReportOutcome::Success { outputs, usage }
            }
        },
        Outcome::AppError(error) if job.program().is_none() => {
            let (error, message) = native::failure(&error);
            ReportOutcome::AppError { error, message: message_tail(&message), usage }
        }
        Outcome::AppError(error) => {
            let message = error.to_string() + &stack::clause(&error, job, cache).await;
            let (error, message) = (Digest(error.digest()), message_tail(&message));
            ReportOutcome::AppError { error, message, usage }
        }
        Outcome::HostError(error) => {
            ReportOutcome::HostError { message: message_tail(&error.to_string()) }
        }
        Outcome::Drained(_) => ReportOutcome::Aborted,
        Outcome::Halted(halted) => store.store_replay(halted).await?,
    };
    Ok((Report { logs, ..Report::new(replica, outcome) }, store.blobs))
}

/// Moves a run's files into the cache, and collects their pins.
struct OutputStore<'a> {
    options: OutputOptions,
    cache: &'a Cache,
    blobs: Vec<Pin>,
}

impl OutputStore<'_> {
    /// Reports the state at which a replay halted, with its checkpoint unless that is too large.
    async fn store_replay(&mut self, halted: Halted) -> Result<ReportOutcome, CacheError> {
        let mut state_hash = Digest(halted.state_hash);
        if self.options.lie {
            state_hash.0[0] ^= 1;
        }
        let fits = |it: &Checkpointed| it.size_bytes <= self.options.checkpoint_bytes_max;
        let Some(checkpoint) = halted.checkpoint.filter(fits) else {
            return Ok(ReportOutcome::Replayed { state_hash, state: None });
        };
        let pin = self.cache.adopt(&checkpoint.path).await?;
        let (digest, bytes, step) = (pin.digest(), pin.bytes(), halted.step);
        self.blobs.push(pin);
        let state = Some(CheckpointRef { digest, step, bytes, state_hash });
        Ok(ReportOutcome::Replayed { state_hash, state })
    }

    /// Stores the outputs that the job wants. Once the report is full, small ones become blobs too.
    async fn store_all(
        &mut self,
        outputs: Vec<Output>,
        manifest: &Manifest,
    ) -> Result<Vec<replica::Output>, CacheError> {
        let (mut stored, mut inline_budget) = (Vec::new(), INLINE_BYTES_SUM_MAX as u64);
        for output in outputs {
            let Some(name) = guest::reported_name(&output.name, manifest).map(str::to_owned) else {
                discard(&output);
                continue;
            };
            self.options.inline_bytes_max = self.options.inline_bytes_max.min(inline_budget);
            let output = self.store(&name, output).await?;
            inline_budget -= output.inline.as_ref().map_or(0, |content| content.len() as u64);
            stored.push(output);
        }
        Ok(stored)
    }

    async fn store(&mut self, name: &str, output: Output) -> Result<replica::Output, CacheError> {
        let (cache, lie) = (self.cache, self.options.lie);
        let pin = match output.content {
            Content::File(path) => {
                let pin = cache.adopt_output(&path, Digest(output.digest)).await?;
                if lie { cache.put(corrupt(&pin.read().await?).into()).await? } else { pin }
            }
            Content::Inline(bytes) => {
                let content = if lie { corrupt(&bytes).into() } else { bytes };
                if content.len() as u64 <= self.options.inline_bytes_max {
                    return Ok(replica::Output::inline(name, content.into()));
                }
                cache.put_output(content).await?
            }
        };
        let stored = replica::Output::blob(name, pin.digest(), pin.bytes());
        self.blobs.push(pin);
        Ok(stored)
    }
}

/// Flips one bit, or adds a byte to empty content.
fn corrupt(bytes: &[u8]) -> Vec<u8> {
    let mut bytes = bytes.to_vec();
    match bytes.first_mut() {
        Some(first) => *first ^= 1,
        None => bytes.push(1),
    }
    bytes
}

/// Deletes an output that is not reported.
fn discard(output: &Output) {
    if let Content::File(path) = &output.content
        && let Err(error) = fs::remove_file(path)
    {
        tracing::warn!(path = %path.display(), %error, "cannot delete an output file");
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn corrupt_changes_any_content() {
        for content in [&b""[..], b"a", b"ab"] {
            assert_ne!(corrupt(content), content);
        }
    }
}
