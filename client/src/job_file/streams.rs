//! Gives each stage its own random numbers, and warns about units that would share theirs.

use std::collections::BTreeSet;

use manyhands_core::job::manifest::{Axis, Manifest, StageError};

use super::edition::{Edition, UPGRADE};
use super::job::Upstream;
use super::raw::{RawJob, Streams};
use super::source::SourceText;
use super::{JobFileError, Module};

/// What a module has if it can draw random bytes or read the clock.
const SEED_SOURCES: [&[u8]; 4] =
    [b"random_get", b"clock_time_get", b"/dev/urandom", b"/dev/random"];

/// Replaces the `seed` of the stage `name` by one that no other stage has, unless its streams are
/// common. A file without stages has an empty name.
pub(super) fn separate(
    source: &SourceText,
    edition: Edition,
    name: &str,
    stage: &mut RawJob,
) -> Result<(), JobFileError> {
    let is_independent = match &stage.streams {
        Some(key) if *key.get_ref() == Streams::Common && stage.seed.is_none() => {
            let error = StageError::Unsupported("streams: common random numbers need a `seed`");
            return Err(source.stage_error(key.span(), error));
        }
        Some(key) => *key.get_ref() == Streams::Independent,
        None => edition == Edition::Second,
    };
    if let Some(seed) = stage.seed.as_mut().filter(|_| is_independent && !name.is_empty()) {
        let mut hasher = blake3::Hasher::new_derive_key("manyhands 2027 seed of a stage v1");
        let hash = hasher.update(&seed.to_le_bytes()).update(name.as_bytes()).finalize();
        // A job file can state any integer below 2^63.
        *seed = hash.as_bytes().first_chunk().copied().map_or(0, u64::from_le_bytes) >> 1;
    }
    Ok(())
}

/// Warns if an earlier stage, or a job that the file reads, has the same random numbers.
pub(super) fn shared_warning(
    raw: &RawJob,
    manifest: &Manifest,
    upstream: &Upstream<'_>,
) -> Option<String> {
    if raw.streams.as_ref().is_some_and(|it| *it.get_ref() == Streams::Common) {
        return None;
    }
    let seed = manifest.seed()?;
    let is_same =
        |other: &Manifest| other.seed() == Some(seed) && parameters(other) == parameters(manifest);
    let stage = upstream.stages.iter().find(|it| is_same(&it.job.manifest));
    let job = || upstream.jobs.iter().find(|(_, job)| is_same(&job.manifest));
    let (other, fix) = match stage {
        Some(stage) => (format!("stage `{}`", stage.name), UPGRADE),
        None => (format!("job {}", job()?.0), "change the seed"),
    };
    Some(format!(
        "warning: `{}` has the same `seed` and parameters as {other}, so it draws the same random \
         numbers; for independent ones, {fix}, and to keep them, set `streams = \"common\"`",
        manifest.draft().name
    ))
}

fn parameters(manifest: &Manifest) -> BTreeSet<&str> {
    manifest.draft().axes.iter().flat_map(Axis::titles).collect()
}

/// Warns about replicates that nothing can tell apart. `check` finds the others by running them.
pub(super) fn replicate_warning(manifest: &Manifest, module: &Module) -> Option<String> {
    let has = |text: &&[u8]| memchr::memmem::find(&module.bytes, text).is_some();
    if !manifest.dependencies().is_empty() || manifest.plan().is_some() {
        return None;
    }
    let replicate = manifest.replicate_of(0).filter(|it| it.is_same_command)?;
    (!SEED_SOURCES.iter().any(has)).then(|| {
        format!(
            "warning: units of `{}` that differ only in `{}` give identical results: the program \
             is not given that value, and reads neither random bytes nor the clock. If it seeds \
             from its process id, thread id or host name, rebuild it with this version of \
             `manyhands cc`; otherwise pass `{{{}}}` as its seed",
            manifest.draft().name,
            replicate.parameter,
            replicate.parameter
        )
    })
}
