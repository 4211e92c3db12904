//! Checks the paths and outputs that differ between units, so that a stage which cannot work is
//! refused before any unit runs.

use super::link::Sources;
use crate::base::digest::Digest;
use crate::base::path;
use crate::job::manifest::check::{list_names, wildcards};
use crate::job::manifest::dependency::Predecessor;
use crate::job::manifest::output_pattern::{STDOUT, example, matches, may_overlap};
use crate::job::manifest::parameters::replace;
use crate::job::manifest::paths::InputPaths;
use crate::job::manifest::{Manifest, ManifestError, Role, StageError, Template, profile};

/// The number of inputs that are checked. In a larger stage, units are sampled evenly. The engine
/// checks the paths of every unit when it releases it.
const CHECKED_INPUTS_MAX: u64 = 1_000_000;

/// Checks the units of a stage. `sources` has the stages that it reads.
///
/// # Errors
/// The first path that is invalid or taken, output that no predecessor keeps, or list of inputs
/// that is always empty.
pub fn check_units(manifest: &Manifest, sources: &Sources<'_>) -> Result<(), ManifestError> {
    let all = sources.values().map(|source| source.manifest).chain([manifest]);
    if all.map(|it| it.draft().app.profile).max() < Some(profile::PIPELINE) {
        return Ok(());
    }
    check_lists(manifest)?;
    check_stdout(manifest, sources)?;
    let (units, dependencies) = (manifest.units_total(), manifest.dependencies());
    let inputs = 1 + manifest.draft().inputs.len() + dependencies.predecessors(units - 1).count();
    let step = (u64::from(units) * inputs as u64).div_ceil(CHECKED_INPUTS_MAX);
    for index in (0..units).step_by(usize::try_from(step).unwrap_or(usize::MAX)) {
        let invalid = |source| ManifestError::Path { field: "outputs".to_owned(), source };
        manifest.outputs(index).iter().try_for_each(|it| path::check(it)).map_err(invalid)?;
        let mut paths = InputPaths::default();
        let own = manifest.unit(index).into_iter().flat_map(|unit| unit.inputs);
        own.into_iter().try_for_each(|(path, _)| paths.add(&path))?;
        for input in dependencies.predecessors(index) {
            check_output(manifest, sources, input)?;
            let wanted = dependencies.wanted(input);
            // Two patterns may share a folder, so their examples must differ.
            let name = example(&wanted.output).replace('x', &format!("x{}", input.dependency));
            let name = if wanted.is_pattern() { &name } else { &*wanted.output };
            let path = wanted.path(name).filter(|_| !wanted.dependency.is_control);
            path.map_or(Ok(()), |path| paths.add(&path))?;
        }
    }
    Ok(())
}

fn check_output(
    manifest: &Manifest,
    sources: &Sources<'_>,
    input: Predecessor,
) -> Result<(), ManifestError> {
    let wanted = manifest.dependencies().wanted(input);
    let source = wanted.dependency.source();
    let source = source.and_then(|it| sources.values().find(|source| source.digest == it));
    let source = source.map_or(manifest, |source| source.manifest);
    // Values from other stages are still examples, or stand for a unit that failed.
    let is_open = *manifest.role() != Role::Plain;
    let (kept, output) = match is_open {
        true => {
            let glob = |text: &String| wildcards(text, &source.draft().axes);
            let output = wildcards(&glob(&wanted.dependency.output), &manifest.draft().axes);
            (source.draft().outputs.iter().map(glob).collect(), output.into())
        }
        false => (source.outputs(input.unit), wanted.output.clone()),
    };
    let is_kept = |it: &String| match is_open || wanted.is_pattern() {
        true => may_overlap(it, &output) || output == "*",
        false => matches(it, &output),
    };
    if output == STDOUT || kept.iter().any(is_kept) {
        return Ok(());
    }
    let kept = list_names(kept.iter().map(String::as_str).chain([STDOUT]));
    let kept = kept.trim_start_matches("it has ").to_owned();
    Err(StageError::NotWritten { output: output.into_owned(), kept }.into())
}

/// Checks that no standard output is needed that its job does not return. It would read as empty.
fn check_stdout(manifest: &Manifest, sources: &Sources<'_>) -> Result<(), ManifestError> {
    let planned = manifest.plan().into_iter().flat_map(|plan| &plan.inputs);
    let inputs = manifest.dependencies().list().iter().chain(planned.map(|it| &it.dependency));
    let fan_out = manifest.plan().and_then(|plan| plan.fan_out.as_ref());
    let mut needed = (inputs.map(|input| (&input.output, input.source())))
        .chain(fan_out.map(|it| (&it.output, Some(it.source))))
        .chain(manifest.stop().output.iter().map(|output| (output, None)));
    let is_missing = |(output, source): (&String, Option<Digest>)| {
        let source = source.and_then(|it| sources.get(&it)).map_or(manifest, |it| it.manifest);
        output == STDOUT && !source.draft().returns_stdout()
    };
    let problem = "standard output is needed, but a native stage with a quorum returns only its \
                   `outputs`; add \"stdout\" to them";
    if needed.any(is_missing) { Err(StageError::Unsupported(problem).into()) } else { Ok(()) }
}

/// Checks that each `{input:…}` can match an input. An expansion may have lost inputs, because
/// their stages have no units.
fn check_lists(manifest: &Manifest) -> Result<(), ManifestError> {
    if matches!(manifest.role(), Role::Expansion(_)) {
        return Ok(());
    }
    let own = manifest.draft().inputs.iter().map(|input| input.path.as_str());
    let paths =
        own.chain(manifest.dependencies().list().iter().filter_map(|it| it.path.as_deref()));
    let glob = |path| replace(path, |_| Some("*")).into_owned();
    let paths: Vec<String> = paths.map(glob).collect();
    let args = manifest.draft().args.iter().filter_map(|arg| Template::parse(arg).ok());
    for arg in args {
        for pattern in arg.input_patterns() {
            let top = pattern.split('/').next().unwrap_or_default();
            let may_match = |path: &String| {
                path.is_empty() || may_overlap(path.split('/').next().unwrap_or_default(), top)
            };
            if !paths.iter().any(may_match) {
                return Err(StageError::NoSuchInput(pattern.to_owned()).into());
            }
        }
    }
    Ok(())
}
