//! What a guest is given: from a manifest's words to the sandbox's. One place, so that a unit that is
//! tried at home and one that is computed on the grid are the same run.

use manyhands_core::base::digest::Digest;
use manyhands_core::base::limits::PATH_BYTES_MAX;
use manyhands_core::base::path;
use manyhands_core::job::manifest::profile::has_working_folder;
use manyhands_core::job::manifest::{Draft, Manifest, UnitSpec, unit_seed};

use crate::{GuestEnvironment, Limits, Output, environment};

/// What every program finds as its own name.
pub const PROGRAM_NAME: &str = "program";

/// Files and directories that a program may make in the first profile, and in others.
const FILES_FIRST_MAX: u32 = 4_096;
const FILES_MAX: u32 = 200_000;

/// The arguments of a unit, the program's name first.
#[must_use]
pub fn args(unit: &UnitSpec) -> Vec<String> {
    let name = std::iter::once(PROGRAM_NAME.to_owned());
    name.chain(unit.args.iter().cloned()).collect()
}

/// Where the random bytes of unit `index` come from in a job without a seed. `Manifest::unit_seed`
/// covers all jobs.
#[must_use]
pub fn seed(manifest: &Digest, index: u32) -> [u8; 32] {
    unit_seed(manifest, index)
}

/// What a unit finds around it beyond what the first profile has.
#[must_use]
pub fn furniture(draft: &Draft, unit: &UnitSpec) -> Option<GuestEnvironment> {
    has_working_folder(draft.app.profile).then(|| {
        let own = unit.env.iter().map(|(name, value)| (name.as_str(), value.as_str()));
        GuestEnvironment { env: environment(own), outputs: draft.outputs.clone() }
    })
}

/// What each unit of a job is granted. A function of the manifest alone: a program that runs into a
/// limit does so on every machine.
#[must_use]
pub fn limits(draft: &Draft) -> Limits {
    let policy = &draft.policy;
    Limits {
        memory_bytes: draft.app.memory_bytes_max,
        output_bytes: policy.output_bytes_max,
        scratch_bytes: policy.output_bytes_max,
        files: if has_working_folder(draft.app.profile) { FILES_MAX } else { FILES_FIRST_MAX },
        log_bytes: u32::try_from(policy.log_bytes_max).unwrap_or(u32::MAX),
        cpu_ms: policy.cpu_ms_max.0,
    }
}

/// The name under which the job keeps an output, if it does.
#[must_use]
pub fn reported_name<'a>(name: &'a str, manifest: &Manifest) -> Option<&'a str> {
    if name == "stdout" {
        return Some(name);
    }
    name.strip_prefix("out/").filter(|path| manifest.keeps(path))
}

/// Why a successful run's outputs cannot be returned, if a kept file has a name that coordinators
/// refuse. It is the same on every machine, so it counts as the program's failure.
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
    files.filter(|name| manifest.keeps(name)).find_map(|name| {
        let why = if path::check(name).is_err() {
            format!("use at most {PATH_BYTES_MAX} bytes, and no `:`, `\\` or control character")
        } else if name == "stdout" && has_stdout {
            "standard output has that name".to_owned()
        } else {
            return None;
        };
        let name: String = name.chars().take(100).collect();
        Some(format!("the program wrote {name:?}, which cannot be an output's name: {why}"))
    })
}
