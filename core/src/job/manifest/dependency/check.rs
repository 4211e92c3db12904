//! Checks dependencies against their limits and against the rest of the manifest.

use std::collections::BTreeSet;

use super::edges::Edges;
use super::{AxisMatch, Dependencies, Dependency, DependencyError, Origin, Predecessor, Selection};
use crate::base::limits::INPUTS_MAX;
use crate::base::path;
use crate::job::manifest::axis::Axis;
use crate::job::manifest::{Draft, ManifestError, Source, check, output_pattern, profile};

/// Checks a non-empty list of dependencies against the rest of the manifest.
pub(in crate::job::manifest) fn against_draft(
    dependencies: &Dependencies,
    draft: &Draft,
) -> Result<(), ManifestError> {
    check::has_profile(draft, profile::DEPENDENT, "inputs from other units")?;
    if dependencies.list.iter().any(Dependency::needs_names) {
        check::has_profile(draft, profile::PIPELINE, "optional inputs, or units matched by value")?;
    }
    if draft.policy.confidence.is_some() {
        return Err(DependencyError::Confidence.into());
    }
    let edges = || dependencies.list.iter().zip(&dependencies.edges);
    if edges().any(|(it, edges)| !it.gathers() && edges.fan_in_max() > 1) {
        return Err(DependencyError::Axes.into());
    }
    let fan_in: u64 = dependencies.edges.iter().map(Edges::fan_in_max).sum();
    let inputs = fan_in + draft.inputs.len() as u64;
    if inputs > INPUTS_MAX as u64 {
        return Err(DependencyError::FanIn(inputs).into());
    }
    dependencies.list.iter().try_for_each(|it| check_one(it, dependencies, draft))?;
    let firsts = dependencies.list.iter().filter_map(Dependency::first).count();
    if draft.secret.is_some() {
        check::private_count(draft.inputs.len() + firsts)?;
    }
    if dependencies.is_named() {
        // The paths depend on the unit, and are checked when it is released.
        let stdins = dependencies.list.iter().filter(|it| it.path.is_none() && !it.is_control);
        let stdins = stdins.filter(|it| !it.is_first_only()).count() + draft.stdin.iter().len();
        let twice = ManifestError::Twice { field: "inputs", name: "stdin".to_owned() };
        return if stdins > 1 { Err(twice) } else { Ok(()) };
    }
    // Later generations all have the same paths, but not those of the first one.
    paths(dependencies, draft, true)?;
    paths(dependencies, draft, false)
}

fn check_one(
    dependency: &Dependency,
    all: &Dependencies,
    draft: &Draft,
) -> Result<(), ManifestError> {
    let output = &dependency.output;
    path::check(output)
        .map_err(|source| ManifestError::Path { field: "input.output".to_owned(), source })?;
    match &dependency.origin {
        Origin::Previous { .. } => {
            let glob = |text: &str| check::wildcards(text, &draft.axes);
            let is_kept = |it: &String| match all.is_named() {
                true => output_pattern::may_overlap(&glob(it), &glob(output)),
                false => output_pattern::matches(it, output),
            };
            if output != output_pattern::STDOUT && !draft.outputs.iter().any(is_kept) {
                return Err(DependencyError::NotKept(output.clone()).into());
            }
        }
        Origin::Stage { is_first_only, .. } => {
            if *is_first_only && all.generation_units().is_none() {
                return Err(DependencyError::Axes.into());
            }
        }
    }
    if let Some(first) = dependency.first() {
        check::source("input.first", first, &draft.axes)?;
        if let (Source::Fixed(file), None) = (first, draft.secret)
            && file.salt.is_some()
        {
            return Err(ManifestError::NoSecret { name: file.name.clone() });
        }
    }
    let gathered = dependency.matches().iter().filter_map(AxisMatch::axis);
    let gathered: Vec<Axis> = gathered.cloned().collect();
    check::grid(&gathered)?;
    let is_several = all.is_named() && output_pattern::is_pattern(output) && !dependency.is_control;
    if (dependency.gathers() || is_several) && dependency.path.is_none() {
        return Err(DependencyError::GatheredStdin.into());
    }
    let Some(path) = dependency.path.as_ref().filter(|_| dependency.gathers()) else {
        return Ok(());
    };
    if all.is_named() && gathered.iter().any(|axis| axis.is_mentioned(path)) {
        return Ok(());
    }
    match check::template("input.path".to_owned(), path, &gathered) {
        Err(ManifestError::UnknownAxis { axis, .. }) => {
            Err(DependencyError::NotGathered(axis).into())
        }
        checked => checked.map(drop),
    }
}

/// Checks that the inputs of a unit in the first or in a later generation have distinct, safe
/// paths. Other units differ only in the digits of a gathered folder.
fn paths(dependencies: &Dependencies, draft: &Draft, is_first: bool) -> Result<(), ManifestError> {
    let mut all: Vec<Option<String>> =
        draft.inputs.iter().map(|it| Some(it.path.clone())).collect();
    all.extend(draft.stdin.as_ref().map(|_| None));
    for (number, (dependency, edges)) in
        dependencies.list.iter().zip(&dependencies.edges).enumerate()
    {
        let count = match &dependency.origin {
            Origin::Previous { first, .. } => u32::from(!is_first || first.is_some()),
            Origin::Stage { is_first_only: true, .. } if !is_first => 0,
            Origin::Stage { selection: Selection::Listed { .. }, .. } => 1,
            Origin::Stage { .. } => edges.fan_in(0),
        };
        let input = |nth| Predecessor { dependency: number, unit: nth, nth, reader: 0 };
        all.extend((0..count).map(|nth| dependencies.path(input(nth))));
    }
    if all.iter().filter(|path| path.is_none()).count() > 1 {
        return Err(ManifestError::Twice { field: "inputs", name: "stdin".to_owned() });
    }
    let files = || all.iter().flatten().map(String::as_str);
    check::paths("inputs", files(), &[])?;
    let names: BTreeSet<&str> = files().collect();
    let mut folders = files().flat_map(|path| path.match_indices('/').map(|(at, _)| &path[..at]));
    match folders.find(|folder| names.contains(folder)) {
        Some(name) => Err(ManifestError::Twice { field: "inputs", name: name.to_owned() }),
        None => Ok(()),
    }
}
