//! Links a stage to the stages and jobs that it reads, which gives its axes and dependencies.

mod keys;
mod planner;

use std::collections::BTreeSet;
use std::ops::Range;

use manyhands_core::job::manifest::dependency::{AxisMatch, Origin, Selection};
use manyhands_core::job::manifest::output_pattern::is_pattern;
use manyhands_core::job::manifest::parameters::placeholders;
use manyhands_core::job::manifest::plan::{FanOut, PlannedInput, StagePlan};
use manyhands_core::job::manifest::{Axis, Dependency, Draft, Role, StageError};
use manyhands_core::job::stage::{ExpandError, LinkError, LinkProblem, Linked, example_axis, link};
use toml::Spanned;

use self::planner::{Planned, Planner, THIS_JOB};
use super::context::ReadContext;
use super::files::Files;
use super::job::Upstream;
use super::raw::{Input, RawJob};
use super::source::SourceText;
use super::workflow_error::{WorkflowError, choices};
use super::{JobFileError, Problem, fan_out, outputs};

/// How a stage is connected to other units.
#[derive(Default)]
pub(super) struct Connections {
    pub(super) dependencies: Vec<Dependency>,
    pub(super) role: Role,
    /// Whether it needs a profile with named inputs.
    pub(super) needs_names: bool,
}

/// Links a stage, and reorders its axes: first the axis that counts generations, then the axes
/// inherited from the jobs that it reads, and then its own.
pub(super) fn resolve(
    &ReadContext { source, edition, .. }: &ReadContext<'_>,
    files: &mut Files<'_>,
    raw: &RawJob,
    upstream: &Upstream<'_>,
    draft: &mut Draft,
) -> Result<Connections, JobFileError> {
    let fan_out = fan_out::resolve(source, edition, raw, upstream)?;
    let optional = outputs::optional(raw);
    draft.axes.extend(inherited_generations(raw, upstream, &draft.axes));
    let (planner, mut planned) =
        (Planner { source, upstream, outputs: [&draft.outputs, &optional] }, Vec::new());
    let generations = generations(source, raw, &draft.axes)?;
    for (input, is_stdin) in &raw.dependent_inputs() {
        planned.extend(planner.plan(input, *is_stdin, files)?);
    }
    if planned.is_empty() && fan_out.is_none() {
        return Ok(Connections::default());
    }
    let inputs = planned.iter().map(|it| it.input.clone()).chain(fan_out.iter().map(control_input));
    let plan =
        StagePlan { axes: draft.axes.clone(), generations, inputs: inputs.collect(), fan_out };
    let sources = upstream.sources();
    let read = || plan.sources().filter_map(|digest| sources.get(&digest)).map(|it| it.manifest);
    let is_deferred = plan.fan_out.is_some() || read().any(|source| source.plan().is_some());
    let span = raw.fan_outs().next().map_or_else(|| planned[0].raw.span(), Spanned::span);
    let example = plan.fan_out.as_ref().map(|it| example_axis(it, sources[&it.source].manifest));
    let example = example.transpose().map_err(|error| too_large(source, span.clone(), &error))?;
    let columns = raw.columns_read();
    let columns: BTreeSet<&str> = columns.iter().map(|(name, _)| name.get_ref().as_str()).collect();
    let Linked { axes, dependencies } = match link(&plan, example, &sources, &columns, is_deferred)
    {
        Ok(Some(linked)) => linked,
        Ok(None) => {
            let error = StageError::Unsupported("input.at: no unit has these values");
            return Err(source.stage_error(span, error));
        }
        Err(error) => return Err(link_error(source, &planned, (span, &plan.axes), error)),
    };
    for (planned, dependency) in planned.iter().zip(&dependencies) {
        check_input(source, planned, (dependency, &axes), is_deferred)?;
    }
    let needs_names = is_deferred
        || read().any(|source| source.may_skip())
        || dependencies.iter().any(|dependency| needs_names(dependency, &axes));
    let role = if is_deferred { Role::Deferred(Box::new(plan)) } else { Role::Plain };
    draft.axes = axes;
    Ok(Connections { dependencies, role, needs_names })
}

/// The axis that `previous` names, if the stage inherits it instead of having it among `own`.
fn inherited_generations(raw: &RawJob, upstream: &Upstream<'_>, own: &[Axis]) -> Option<Axis> {
    let inputs: Vec<_> = raw.dependent_inputs().into_iter().map(|it| it.0.into_inner()).collect();
    let name = inputs.iter().find_map(|input| input.previous.as_ref())?.get_ref();
    if own.iter().any(|axis| axis.name == *name) {
        return None;
    }
    let inherits = |input: &&Input| {
        let is_grouped =
            input.group_by.iter().flat_map(Spanned::get_ref).any(|it| it.get_ref() == name);
        (is_grouped || !input.gathers()) && input.pairs.is_none() && !input.at.contains_key(name)
    };
    let mut producers = inputs.iter().filter(inherits).filter_map(|input| match &input.stage {
        Some(stage) => upstream.stage(stage.get_ref()),
        None => upstream.job(*input.job.as_ref()?.get_ref()),
    });
    producers.find_map(|producer| {
        // The values of a deferred stage's other axes are only examples.
        let plan = producer.manifest.plan();
        let axes = plan.map_or_else(|| &producer.manifest.draft().axes, |plan| &plan.axes);
        axes.iter().find(|axis| axis.name == *name).map(Axis::without_files)
    })
}

/// The name of the axis that counts generations, if an input has `previous`.
fn generations(
    source: &SourceText,
    raw: &RawJob,
    axes: &[Axis],
) -> Result<Option<String>, JobFileError> {
    let mut generations: Option<String> = None;
    for written in raw.origins().into_iter().filter_map(|input| input.previous) {
        let (span, name) = (written.span(), written.into_inner());
        if !axes.iter().any(|axis| axis.name == name) {
            return Err(source.error(span, unknown_axis("previous", THIS_JOB, name, axes)));
        }
        if let Some(other) = generations.replace(name.clone()).filter(|other| *other != name) {
            return Err(source.error(span, WorkflowError::TwoGenerationAxes(other).into()));
        }
    }
    Ok(generations)
}

/// Makes each unit depend on the unit that wrote its values, so that it fails if that one did.
fn control_input(fan_out: &FanOut) -> PlannedInput {
    let selection = Selection::Grid(Vec::new());
    let origin = Origin::Stage { manifest: fan_out.source, selection, is_first_only: false };
    let dependency =
        Dependency { is_control: true, ..Dependency::new(origin, fan_out.output.clone(), None) };
    PlannedInput { dependency, gathers: false, group_by: Vec::new(), at: Default::default() }
}

/// Whether the dependency uses a feature that needs named inputs.
fn needs_names(dependency: &Dependency, axes: &[Axis]) -> bool {
    let gathered = || dependency.matches().iter().filter_map(AxisMatch::axis);
    let is_own = |name: &str| axes.iter().any(|axis| axis.defines(name));
    let is_gathered =
        |name: &str| gathered().any(|axis| axis.titles().chain([&*axis.name]).any(|it| it == name));
    let is_parameter = |name: &str| is_own(name) || gathered().any(|axis| axis.defines(name));
    dependency.needs_names()
        || is_pattern(&dependency.output)
        || placeholders(&dependency.output).any(is_parameter)
        || dependency
            .path
            .iter()
            .flat_map(|it| placeholders(it))
            .any(|it| is_parameter(it) && !is_gathered(it))
}

/// Refuses what would fail every unit.
fn check_input(
    source: &SourceText,
    Planned { raw, producer, .. }: &Planned<'_>,
    (dependency, axes): (&Dependency, &[Axis]),
    is_deferred: bool,
) -> Result<(), JobFileError> {
    if is_deferred && raw.get_ref().pairs.is_some() {
        let place = "in a stage whose units depend on results";
        return Err(
            source.error(raw.span(), WorkflowError::Misplaced { key: "pairs", place }.into())
        );
    }
    let known = || axes.iter().chain(dependency.matches().iter().filter_map(AxisMatch::axis));
    let unknown = placeholders(&dependency.output).find(|name| !known().any(|it| it.defines(name)));
    let is_literal = producer
        .as_ref()
        .is_some_and(|it| it.manifest.draft().outputs.contains(&dependency.output));
    let Some(name) = unknown.filter(|_| !is_literal && raw.get_ref().output.is_some()) else {
        return Ok(());
    };
    let problem =
        format!("is not a parameter; there are: {}", choices(known().flat_map(Axis::titles)));
    let error = StageError::Entry { key: "input.output", name: name.to_owned(), problem };
    Err(source.stage_error(raw.span(), error))
}

fn unknown_axis(key: &'static str, origin: &str, name: String, axes: &[Axis]) -> Problem {
    let known = choices(axes.iter().flat_map(Axis::titles));
    WorkflowError::UnknownAxis { key, origin: origin.to_owned(), name, known }.into()
}

fn too_large(source: &SourceText, span: Range<usize>, error: &ExpandError) -> JobFileError {
    let problem = format!("cannot be used here: {error}");
    source.stage_error(span, StageError::Entry { key: "axis", name: "stage".to_owned(), problem })
}

/// Locates and words an error of linking. `own` has the span for the fan-out, and the stage's axes.
fn link_error(
    source: &SourceText,
    planned: &[Planned<'_>],
    own: (Range<usize>, &[Axis]),
    LinkError { input, problem }: LinkError,
) -> JobFileError {
    let (raw, producer) =
        planned.get(input).map_or((None, None), |it| (Some(&it.raw), it.producer.as_ref()));
    let (origin, axes) =
        producer.map_or((THIS_JOB, own.1), |it| (&it.label, &it.manifest.draft().axes));
    let problem = match problem {
        LinkProblem::UnknownParameter(key, name) => unknown_axis(key, origin, name, axes),
        LinkProblem::UnknownValue(axis, value) => {
            WorkflowError::UnknownValue { axis, value }.into()
        }
        LinkProblem::AxisConflict(axis) => {
            WorkflowError::AxisConflict { origin: origin.to_owned(), axis }.into()
        }
        LinkProblem::Invalid(error) => error.into(),
    };
    source.error(raw.map_or(own.0, Spanned::span), problem)
}
