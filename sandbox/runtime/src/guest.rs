//! Derives a guest's arguments, environment and limits from a job's manifest.
//!
//! Workers and `manyhands check` share this code, so a local run is identical to a run on the grid.

use manyhands_core::base::digest::Digest;
use manyhands_core::base::limits::PATH_BYTES_MAX;
use manyhands_core::base::path;
use manyhands_core::job::manifest::profile::{PIPELINE, has_working_folder};
use manyhands_core::job::manifest::{Draft, Manifest, UnitSpec, unit_seed};

#[doc(hidden)]
pub use self::environment as furniture;
use crate::failure::{FILES_MAX, PROFILE_2_FILES_MAX};
use crate::{GuestEnvironment, Limits, Output};

/// Every guest's `argv[0]`.
pub const PROGRAM_NAME: &str = "program";

/// The arguments of a unit, starting with the program name.
#[must_use]
pub fn args(unit: &UnitSpec) -> Vec<String> {
    let name = std::iter::once(PROGRAM_NAME.to_owned());
    name.chain(unit.args.iter().cloned()).collect()
}

/// The random seed of unit `index` in a job without a seed. `Manifest::unit_seed` covers all jobs.
#[must_use]
pub fn seed(manifest: &Digest, index: u32) -> [u8; 32] {
    unit_seed(manifest, index)
}

/// The unit's environment variables and output patterns, or `None` in sandbox profile 2.
#[must_use]
pub fn environment(draft: &Draft, unit: &UnitSpec) -> Option<GuestEnvironment> {
    has_working_folder(draft.app.profile).then(|| {
        let vars = unit.env.iter().map(|(name, value)| (name.as_str(), value.as_str()));
        GuestEnvironment { env: crate::environment(vars), outputs: unit.outputs.clone() }
    })
}

/// The limits of each unit. They depend only on the manifest, so a program exceeds them either on
/// every machine or on none.
#[must_use]
pub fn limits(draft: &Draft) -> Limits {
    let policy = &draft.policy;
    Limits {
        memory_bytes: draft.app.memory_bytes_max,
        output_bytes: policy.output_bytes_max,
        scratch_bytes: policy.output_bytes_max,
        files: if has_working_folder(draft.app.profile) { FILES_MAX } else { PROFILE_2_FILES_MAX },
        log_bytes: u32::try_from(policy.log_bytes_max).unwrap_or(u32::MAX),
        cpu_ms: policy.cpu_ms_max.0,
    }
}

/// The name under which an output is reported, or `None` if the job does not collect it.
#[must_use]
pub fn reported_name<'a>(name: &'a str, manifest: &Manifest) -> Option<&'a str> {
    if name == "stdout" {
        return Some(name);
    }
    name.strip_prefix("out/").filter(|path| is_collected(manifest, path))
}

/// Patterns with placeholders differ between units, and the sandbox has already applied them.
fn is_collected(manifest: &Manifest, path: &str) -> bool {
    manifest.draft().app.profile >= PIPELINE || manifest.keeps(path)
}

/// Returns an error message if a collected output has a name that coordinators reject.
///
/// This is the same on every machine, so it counts as the program's failure. The message is hashed
/// into the vote, and must never change.
#[must_use]
pub fn unreturnable(manifest: &Manifest, outputs: &[Output]) -> Option<String> {
    unreturnable_name(manifest, outputs.iter().map(|output| output.name.as_str()))
}

/// Like [`unreturnable`], given the names of the outputs.
pub fn unreturnable_name<'a>(
    manifest: &Manifest,
    names: impl Iterator<Item = &'a str> + Clone,
) -> Option<String> {
    let has_stdout = names.clone().any(|name| name == "stdout");
    let files = names.filter_map(|name| name.strip_prefix("out/"));
    files.filter(|name| is_collected(manifest, name)).find_map(|name| {
        let reason = if path::check(name).is_err() {
            format!("use at most {PATH_BYTES_MAX} bytes, and no `:`, `\\` or control character")
        } else if name == "stdout" && has_stdout {
            "standard output has that name".to_owned()
        } else {
            return None;
        };
        let name: String = name.chars().take(100).collect();
        Some(format!("the program wrote {name:?}, which cannot be an output's name: {reason}"))
    })
}
