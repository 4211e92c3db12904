//! Links a stage to those that it reads: a natural join on the names of their parameters.
//!
//! The stage first inherits the parameters that it does not gather or fix. Each axis of a source is
//! then matched by position if the stage has the same axis, and otherwise by value.

use std::collections::{BTreeMap, BTreeSet};

use super::inherit::{self, Candidate, Conflict};
use crate::base::digest::Digest;
use crate::job::manifest::axis::{positions, texts};
use crate::job::manifest::dependency::{AxisMatch, IfMissing, Origin, Selection};
use crate::job::manifest::parameters::{self, is_same_name, placeholders};
use crate::job::manifest::plan::{PlannedInput, StagePlan};
use crate::job::manifest::{
    Axis, Dependencies, Dependency, Manifest, ManifestError, Role, StageError, Table, Values, check,
};

/// A stage that is read.
#[derive(Clone, Copy, Debug)]
pub struct Producer<'a> {
    /// Its manifest.
    pub manifest: &'a Manifest,
    /// The manifest's digest.
    pub digest: Digest,
}

/// The producer for each digest that a plan names. A stage that has no units is absent.
pub type Sources<'a> = BTreeMap<Digest, Producer<'a>>;

/// A stage's axes and dependencies.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Linked {
    /// The axis of generations, the inherited axes, and the stage's other own axes.
    pub axes: Vec<Axis>,
    /// The dependencies, in the order of the plan's inputs.
    pub dependencies: Vec<Dependency>,
}

/// Why an input cannot be linked.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{problem}")]
pub struct LinkError {
    /// The input's position in the plan.
    pub input: usize,
    /// The cause.
    pub problem: LinkProblem,
}

/// The cause of a [`LinkError`].
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum LinkProblem {
    /// The key names a parameter that the source lacks.
    #[error("input.{0}: the stage that is read has no parameter {1:?}")]
    UnknownParameter(&'static str, String),
    /// `at` gives a parameter a value that no unit has.
    #[error("input.at: no unit has the value {1:?} for {0:?}")]
    UnknownValue(String, String),
    /// The stage and the source have different axes of this name.
    #[error("input: this stage and the one that it reads have different axes named {0:?}")]
    AxisConflict(String),
    /// The dependency is invalid.
    #[error(transparent)]
    Invalid(#[from] ManifestError),
}

/// One input, with the axes of its source.
struct Reading<'a> {
    number: usize,
    input: &'a PlannedInput,
    /// `None` for the previous generation.
    producer: Option<Producer<'a>>,
}

/// Links a stage, or returns `None` if it has no units. `fan_out` is the axis that an earlier stage
/// has written. The stage keeps the files of the inherited axes in `read`. In a `trial`, values
/// from other stages are only examples, so units need not find their predecessors.
///
/// # Errors
/// If an input does not fit the axes of its source.
pub fn link(
    plan: &StagePlan,
    fan_out: Option<Axis>,
    sources: &Sources<'_>,
    read: &BTreeSet<&str>,
    is_trial: bool,
) -> Result<Option<Linked>, LinkError> {
    let (mut readings, mut empty) = (Vec::new(), Vec::new());
    for (number, input) in plan.inputs.iter().enumerate() {
        match input.dependency.source().map(|digest| sources.get(&digest).copied()) {
            Some(None) => empty.push(input),
            producer => readings.push(Reading { number, input, producer: producer.flatten() }),
        }
    }
    let axes = all_axes(plan, fan_out, &readings, read, is_trial)?;
    let may_be_empty = |input: &&PlannedInput| {
        (input.gathers || input.dependency.if_missing == IfMissing::Omit)
            && input.group_by.iter().all(|name| axes.iter().any(|it| it.defines(name)))
    };
    if !empty.iter().all(may_be_empty) || axes.iter().any(is_empty_inherited(plan)) {
        return Ok(None);
    }
    let mut dependencies = Vec::new();
    for reading in &readings {
        let at_input = |problem| LinkError { input: reading.number, problem };
        let dependency = reading.dependency(&axes, plan).map_err(at_input)?;
        reading.check_matches(&axes, plan, &dependency, is_trial).map_err(at_input)?;
        dependencies.push(dependency);
    }
    Ok(Some(Linked { axes, dependencies }))
}

/// An empty axis of the stage's own is a mistake, which the manifest's checks report.
fn is_empty_inherited(plan: &StagePlan) -> impl Fn(&Axis) -> bool {
    |axis| axis.length() == 0 && !plan.axes.contains(axis)
}

fn all_axes(
    plan: &StagePlan,
    fan_out: Option<Axis>,
    readings: &[Reading<'_>],
    read: &BTreeSet<&str>,
    is_trial: bool,
) -> Result<Vec<Axis>, LinkError> {
    let mut candidates = Vec::new();
    for reading in readings.iter().filter(|it| !it.is_listed()) {
        let Some(producer) = reading.producer else { continue };
        let (input, source) = (reading.number, &producer.manifest.draft().axes);
        reading.check_names(source).map_err(|problem| LinkError { input, problem })?;
        let (is_optional, gathers) = (reading.is_optional(), reading.input.gathers);
        let axes = source.iter().filter_map(|axis| reading.inherited(axis, read));
        candidates.extend(axes.map(|axis| Candidate { input, axis, is_optional, gathers }));
    }
    let present: Vec<&Axis> = plan.axes.iter().chain(&fan_out).collect();
    let inherited =
        inherit::select(&present, &candidates, is_trial).map_err(|(input, conflict)| {
            let problem = match conflict {
                Conflict::Name(name) => LinkProblem::AxisConflict(name),
                Conflict::Unread(unit) => ManifestError::from(StageError::Unread(unit)).into(),
            };
            LinkError { input, problem }
        })?;
    let (generations, own): (Vec<Axis>, Vec<Axis>) =
        plan.axes.iter().cloned().partition(|it| Some(&it.name) == plan.generations.as_ref());
    Ok([generations, Vec::from_iter(fan_out), inherited, own].concat())
}

impl Reading<'_> {
    fn is_listed(&self) -> bool {
        let origin = &self.input.dependency.origin;
        matches!(origin, Origin::Stage { selection: Selection::Listed { .. }, .. })
    }

    fn is_optional(&self) -> bool {
        self.input.dependency.if_missing == IfMissing::Omit
    }

    /// Whether the source's units depend on results.
    fn is_dynamic(&self) -> bool {
        self.producer.is_some_and(|it| *it.manifest.role() != Role::Plain)
    }

    fn check_names(&self, source: &[Axis]) -> Result<(), LinkProblem> {
        let grouped = self.input.group_by.iter().map(|name| ("group_by", name));
        let mut names = grouped.chain(self.input.at.keys().map(|name| ("at", name)));
        match names.find(|(_, name)| !source.iter().any(|axis| axis.defines(name))) {
            Some((key, name)) => Err(LinkProblem::UnknownParameter(key, name.clone())),
            None => Ok(()),
        }
    }

    /// The entries of `at` that concern an axis.
    fn fixed(&self, axis: &Axis) -> Vec<(String, String)> {
        let fixed = self.input.at.iter().filter(|(name, _)| axis.defines(name));
        fixed.map(|(name, value)| (name.clone(), value.clone())).collect()
    }

    /// The parameters of an axis on which a unit and its predecessors agree.
    fn shared<'a>(&self, axis: &'a Axis) -> Vec<&'a str> {
        let (input, fixed) = (self.input, self.fixed(axis));
        let is_whole = match input.gathers {
            _ if fixed.iter().any(|(name, _)| *name == axis.name) => return Vec::new(),
            true => input.group_by.contains(&axis.name),
            false if fixed.is_empty() => true,
            // Constant values are a filter, unless their columns identify a row.
            false => {
                let is_constant = fixed.iter().all(|(_, it)| placeholders(it).next().is_none());
                is_constant && (self.is_dynamic() || !is_key(axis, &fixed))
            }
        };
        let is_table = matches!(axis.values, Values::Table(_));
        let is_grouped = |title: &&str| input.group_by.iter().any(|it| is_same_name(it, title));
        let is_fixed = |title: &&str| fixed.iter().any(|(name, _)| is_same_name(name, title));
        axis.titles().filter(|it| is_whole && !is_fixed(it) || is_table && is_grouped(it)).collect()
    }

    /// The axis that the stage inherits for an axis of the source, if any.
    fn inherited(&self, axis: &Axis, read: &BTreeSet<&str>) -> Option<Axis> {
        let (shared, mut fixed) = (self.shared(axis), self.fixed(axis));
        let is_whole = shared.len() == axis.titles().count();
        if shared.is_empty() {
            return None;
        }
        if is_whole && fixed.is_empty() {
            let keeps_files = matches!(axis.values, Values::Files(_)) && read.contains(&*axis.name);
            return Some(if keeps_files { axis.clone() } else { axis.without_files() });
        }
        let is_example = self.producer.is_some_and(|it| it.manifest.plan().is_some());
        fixed.retain(|(_, value)| !is_example && placeholders(value).next().is_none());
        let (mut seen, mut cells) = (BTreeSet::new(), String::new());
        for values in rows_with(axis, &fixed) {
            let row: String = shared.iter().flat_map(|title| [&values[title], "\0"]).collect();
            if seen.insert(row.clone()) {
                cells += &row;
            }
        }
        let table = Table::new(shared.iter().map(|it| (*it).to_owned()).collect(), cells).ok()?;
        let name = if is_whole { axis.name.clone() } else { format!("{}.row", shared[0]) };
        Some(Axis { name, values: Values::Table(table) })
    }

    fn dependency(&self, axes: &[Axis], plan: &StagePlan) -> Result<Dependency, LinkProblem> {
        let mut dependency = self.input.dependency.clone();
        if self.is_listed() || self.producer.is_none() && !self.input.gathers {
            return Ok(dependency);
        }
        let source = self.producer.map_or(axes, |it| &it.manifest.draft().axes);
        self.check_names(source)?;
        let mut matches = Vec::new();
        for (number, axis) in source.iter().enumerate() {
            let is_generations = number == 0 && plan.generations.is_some();
            matches.push(match self.producer {
                None if is_generations => AxisMatch::Same(0),
                _ => self.match_axis(axis, axes, &mut dependency)?,
            });
        }
        join_mentioned_axes(&mut matches, source, axes);
        // A path that names only fixed values is a mistake, which the manifest's checks report.
        let mut gathered = matches.iter().filter_map(AxisMatch::axis).peekable();
        let path = &self.input.dependency.path;
        if self.input.gathers
            && gathered.peek().is_some()
            && !gathered.any(|axis| path.iter().any(|it| axis.is_mentioned(it)))
        {
            dependency.path.clone_from(path);
        }
        // A gathering input has a folder even if it reads one unit.
        if self.input.gathers && !matches.iter().any(|it| matches!(it, AxisMatch::All(_))) {
            matches.push(AxisMatch::All(single_axis(&matches, axes, &dependency)));
        }
        match (&mut dependency.origin, self.producer) {
            (Origin::Stage { manifest, selection, .. }, Some(producer)) => {
                (*manifest, *selection) = (producer.digest, Selection::Grid(matches));
            }
            (Origin::Previous { gathered, .. }, _) => *gathered = matches,
            (Origin::Stage { .. }, None) => {}
        }
        Ok(dependency)
    }

    /// Matches one axis of the source. A fixed value is also filled into the dependency's texts.
    fn match_axis(
        &self,
        axis: &Axis,
        axes: &[Axis],
        dependency: &mut Dependency,
    ) -> Result<AxisMatch, LinkProblem> {
        let (shared, mut conditions) = (self.shared(axis), self.fixed(axis));
        let is_variable = |value: &str| axes.iter().any(|it| it.is_mentioned(value));
        if let [(name, value)] = conditions.as_slice()
            && *name == axis.name
            && !is_variable(value)
        {
            let unknown = || LinkProblem::UnknownValue(name.clone(), value.clone());
            let position = position(axis, value).ok_or_else(unknown)?;
            self.check_last(axis, value, position)?;
            let values = texts(&[(axis, position.into())]);
            let lookup =
                |name: &str| parameters::value(&values, name).filter(|_| axis.defines(name));
            for text in dependency.path.iter_mut().chain([&mut dependency.output]) {
                *text = parameters::replace(text, lookup).into_owned();
            }
            return Ok(AxisMatch::At { position, length: axis.length() });
        }
        let plain = axis.without_files();
        if shared.is_empty() && conditions.is_empty() {
            return Ok(AxisMatch::All(plain));
        }
        if dependency.is_first_only() && axes.first().is_some_and(|it| it.name == axis.name) {
            return Err(LinkProblem::AxisConflict(axis.name.clone()));
        }
        let is_whole = conditions.is_empty() && shared.len() == axis.titles().count();
        match axes.iter().position(|it| it.name == axis.name && it.without_files() == plain) {
            Some(number) if is_whole => Ok(AxisMatch::Same(number)),
            Some(_) | None => {
                let is_common = |title: &&str| axes.iter().any(|it| it.defines(title));
                conditions.extend(shared.into_iter().filter(is_common).map(equal));
                Ok(AxisMatch::Where { axis: plain, conditions })
            }
        }
    }

    /// Checks that an input which reads the last generation does not assume which one that is.
    fn check_last(&self, axis: &Axis, value: &str, position: u32) -> Result<(), LinkProblem> {
        let may_converge = self.producer.map(|it| it.manifest).is_some_and(|source| {
            source.stop().output.is_some()
                && source.dependencies().generation_units().is_some()
                && source.draft().axes[0].name == axis.name
        });
        let dependency = &self.input.dependency;
        let is_mentioned =
            dependency.path.iter().chain([&dependency.output]).any(|it| axis.is_mentioned(it));
        if may_converge && position + 1 == axis.length() && (value != "last" || is_mentioned) {
            return Err(ManifestError::from(StageError::LastGeneration(axis.name.clone())).into());
        }
        Ok(())
    }

    /// Checks that each unit has as many predecessors as the input allows.
    fn check_matches(
        &self,
        axes: &[Axis],
        plan: &StagePlan,
        dependency: &Dependency,
        is_trial: bool,
    ) -> Result<(), LinkProblem> {
        let joined = dependency.matches().iter().filter(|it| matches!(it, AxisMatch::Where { .. }));
        let joined: Vec<&Axis> = joined.filter_map(AxisMatch::axis).collect();
        if joined.is_empty() {
            return Ok(());
        }
        check::grid(axes)?;
        let edges = Dependencies::named(axes, vec![dependency.clone()]);
        let fan_ins = edges.map_err(ManifestError::from)?.fan_ins(0);
        let error = |(unit, found): (u32, u32)| {
            let values = || texts(&positions(axes, unit));
            let describe = || {
                let (values, titles) = (values(), axes.iter().flat_map(Axis::titles));
                inherit::describe(titles.map(|it| (it, values[it].as_str())))
            };
            let may_be_empty = self.is_dynamic() && (self.input.gathers || self.is_optional());
            match found {
                0 if is_trial || may_be_empty => None,
                0 if self.is_optional() => {
                    let (name, value) = self.reference(&values())?;
                    Some(StageError::Reference { unit: describe(), name, value })
                }
                1.. if found == 1 || self.input.gathers => None,
                _ => Some(StageError::Match { unit: describe(), found }),
            }
        };
        let Some(error) = fan_ins.into_iter().find_map(error) else { return Ok(()) };
        let is_own = |axis: &&&Axis| {
            !matches!(axis.values, Values::Table(_))
                && plan.axes.iter().any(|it| it.name == axis.name)
        };
        Err(match joined.iter().find(is_own).filter(|_| self.input.at.is_empty()) {
            Some(axis) => LinkProblem::AxisConflict(axis.name.clone()),
            None => ManifestError::from(error).into(),
        })
    }

    /// The entry of `at` with which a unit names its predecessor through another parameter, as in
    /// `sample = "{control}"`, unless that parameter is empty.
    fn reference(&self, values: &parameters::Parameters<'_>) -> Option<(String, String)> {
        self.input.at.iter().find_map(|(name, text)| {
            let other = text.strip_prefix('{')?.strip_suffix('}')?;
            let value = parameters::value(values, other).filter(|it| !it.is_empty())?;
            (!is_same_name(name, other)).then(|| (name.clone(), value.to_owned()))
        })
    }
}

/// An axis with one empty value, whose name hides none of the scientist's parameters.
fn single_axis(matches: &[AxisMatch], axes: &[Axis], dependency: &Dependency) -> Axis {
    const NAME: &str = "unit";
    let gathered = || matches.iter().filter_map(AxisMatch::axis);
    let mut texts = dependency.path.iter().chain([&dependency.output]);
    let is_used = texts.any(|text| placeholders(text).any(|it| is_same_name(it, NAME)))
        && gathered().chain(axes).any(|axis| axis.defines(NAME));
    let is_taken = gathered().any(|axis| axis.name == NAME || axis.titles().any(|it| it == NAME));
    let name = if is_used || is_taken { "gathered.unit" } else { NAME };
    Axis { name: name.to_owned(), values: Values::List(vec![String::new()]) }
}

/// The condition that both units have the same value of a parameter.
fn equal(title: &str) -> (String, String) {
    (title.to_owned(), format!("{{{title}}}"))
}

/// An axis is matched either by position or by value, so those that conditions mention change to
/// the latter.
fn join_mentioned_axes(matches: &mut [AxisMatch], source: &[Axis], axes: &[Axis]) {
    let conditions = matches.iter().flat_map(|it| match it {
        AxisMatch::Where { conditions, .. } => conditions.as_slice(),
        AxisMatch::Same(_) | AxisMatch::At { .. } | AxisMatch::All(_) => &[],
    });
    let texts: Vec<String> = conditions.map(|(_, text)| text.clone()).collect();
    for (matched, axis) in matches.iter_mut().zip(source) {
        if let AxisMatch::Same(number) = *matched
            && texts.iter().any(|text| axes[number].is_mentioned(text))
        {
            let conditions = axis.titles().map(equal).collect();
            *matched = AxisMatch::Where { axis: axis.without_files(), conditions };
        }
    }
}

/// Whether no two positions of an axis agree on all of the fixed parameters.
fn is_key(axis: &Axis, fixed: &[(String, String)]) -> bool {
    let titles: Vec<&str> = fixed.iter().map(|(name, _)| name.as_str()).collect();
    let mut seen = BTreeSet::new();
    inherit::rows(axis, &titles).all(|row| seen.insert(row))
}

/// The parameters at each position of an axis that has these values.
fn rows_with<'a>(
    axis: &'a Axis,
    fixed: &[(String, String)],
) -> impl Iterator<Item = parameters::Parameters<'a>> {
    let rows = (0..axis.values.count()).map(move |position| texts(&[(axis, position)]));
    rows.filter(|row| fixed.iter().all(|(name, it)| parameters::value(row, name) == Some(it)))
}

/// The position of a value on an axis. Unless it is listed, `first` and `last` stand for its ends.
fn position(axis: &Axis, value: &str) -> Option<u32> {
    let length = axis.length();
    match (value, &axis.values) {
        (_, Values::List(values)) if let Some(at) = values.iter().position(|it| it == value) => {
            at.try_into().ok()
        }
        ("first", _) => Some(0),
        ("last", _) => length.checked_sub(1),
        _ => (0..length).find(|at| axis.values.text((*at).into()).as_deref() == Some(value)),
    }
}
