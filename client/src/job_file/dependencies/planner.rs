//! Converts the inputs from other units into a stage's plan, filling in their defaults.
//! A *producer* is the stage or job that is read.

use manyhands_core::job::manifest::dependency::{IfMissing, Origin, Selection};
use manyhands_core::job::manifest::output_pattern::{folder, is_pattern, matches};
use manyhands_core::job::manifest::plan::PlannedInput;
use manyhands_core::job::manifest::{Dependency, Source, StageError};
use manyhands_core::unit::results::STDOUT;
use toml::Spanned;

use super::keys::check_keys;
use crate::job_file::files::Files;
use crate::job_file::inputs::{output_pattern, relative};
use crate::job_file::job::{Producer, Upstream};
use crate::job_file::outputs::may_be_same;
use crate::job_file::raw::Input;
use crate::job_file::source::SourceText;
use crate::job_file::workflow_error::{WorkflowError, choices};
use crate::job_file::{JobFileError, axes};

/// The name of the stage itself in messages.
pub(super) const THIS_JOB: &str = "this job";

/// The default folder of the outputs that are gathered from the previous generation.
const PREVIOUS_FOLDER: &str = "previous";

/// An input of the plan, with its place in the job file.
pub(super) struct Planned<'a> {
    pub(super) input: PlannedInput,
    pub(super) raw: Spanned<Input>,
    /// `None` for the previous generation.
    pub(super) producer: Option<Producer<'a>>,
}

pub(super) struct Planner<'a> {
    pub(super) source: &'a SourceText,
    pub(super) upstream: &'a Upstream<'a>,
    /// The stage's own `outputs`, and those of them that are optional.
    pub(super) outputs: [&'a [String]; 2],
}

impl<'a> Planner<'a> {
    /// Plans one input. With `first = { stage = … }`, that becomes an input of its own.
    pub(super) fn plan(
        &self,
        raw: &Spanned<Input>,
        is_stdin: bool,
        files: &mut Files<'_>,
    ) -> Result<Vec<Planned<'a>>, JobFileError> {
        check_keys(self.source, raw, false)?;
        let input = raw.get_ref();
        let path =
            input.path.as_ref().map(|it| relative("/in/", it.get_ref().trim_end_matches('/')));
        // The path of gathered outputs is a folder or a template, so it cannot be an output's name.
        let gathers = input.gathers() || input.pairs.is_some();
        let default = if is_stdin { Some(STDOUT) } else { path.as_deref().filter(|_| !gathers) };
        let mut planned = self.reading(raw, default, false)?;
        let dependency = &mut planned.input.dependency;
        let default_path = match &planned.producer {
            Some(producer) if gathers => &producer.folder,
            None if gathers => PREVIOUS_FOLDER,
            _ if is_pattern(&dependency.output) => folder(&dependency.output),
            _ => &dependency.output,
        };
        let path = path.unwrap_or_else(|| default_path.to_owned());
        dependency.path = (!is_stdin).then(|| if path == "." { String::new() } else { path });
        let Some(raw) = input.first.as_deref() else { return Ok(vec![planned]) };
        check_keys(self.source, raw, true)?;
        if let Some(first) = self.first_file(raw, files)? {
            if gathers || is_pattern(&dependency.output) {
                let error =
                    "input.first: one file cannot stand for several; use `stage`, or omit `first`";
                return Err(self.source.stage_error(raw.span(), StageError::Unsupported(error)));
            }
            dependency.origin = Origin::Previous { first: Some(first), gathered: Vec::new() };
            return Ok(vec![planned]);
        }
        let mut first = self.reading(raw, Some(&dependency.output), true)?;
        first.input.dependency.path.clone_from(&dependency.path);
        (first.input.gathers, first.input.group_by) = (gathers, planned.input.group_by.clone());
        Ok(vec![first, planned])
    }

    fn first_file(
        &self,
        raw: &Spanned<Input>,
        files: &mut Files<'_>,
    ) -> Result<Option<Source>, JobFileError> {
        let Input { file, axis, .. } = raw.get_ref();
        let file = file.as_ref().map(|file| files.file("input.first.file", file)).transpose()?;
        Ok(file.map(Source::Fixed).or_else(|| axis.clone().map(|it| Source::Axis(it.into_inner()))))
    }

    /// Plans which output of which units is read. The caller sets the path.
    fn reading(
        &self,
        raw: &Spanned<Input>,
        default: Option<&str>,
        is_first_only: bool,
    ) -> Result<Planned<'a>, JobFileError> {
        let (input, producer) = (raw.get_ref(), self.producer(raw.get_ref())?);
        let (label, [outputs, optional]) = match &producer {
            Some(it) => (it.label.as_str(), [it.manifest.draft().outputs.as_slice(), it.optional]),
            None => (THIS_JOB, self.outputs),
        };
        let output = self.output(raw, label, outputs, default)?;
        let if_missing = match optional.iter().any(|entry| may_be_same(entry, &output)) {
            _ if input.optional => IfMissing::Omit,
            true => IfMissing::Skip,
            false => IfMissing::Fail,
        };
        let origin = match &producer {
            Some(producer) => {
                let selection = selection(input, producer);
                Origin::Stage { manifest: producer.digest, selection, is_first_only }
            }
            None => Origin::Previous { first: None, gathered: Vec::new() },
        };
        let at = input
            .at
            .iter()
            .map(|(name, value)| Ok((name.clone(), axes::text(self.source, "input.at", value)?)));
        let grouped = input.group_by.iter().flat_map(Spanned::get_ref);
        let input = PlannedInput {
            dependency: Dependency { if_missing, ..Dependency::new(origin, output, None) },
            gathers: input.gathers(),
            group_by: grouped.map(|name| name.get_ref().clone()).collect(),
            at: at.collect::<Result<_, JobFileError>>()?,
        };
        Ok(Planned { input, raw: raw.clone(), producer })
    }

    fn producer(&self, input: &Input) -> Result<Option<Producer<'a>>, JobFileError> {
        let Some(number) = &input.job else {
            return Ok(input.stage.as_ref().and_then(|name| self.upstream.stage(name.get_ref())));
        };
        let unknown = || {
            self.source.error(number.span(), WorkflowError::UnknownJob(*number.get_ref()).into())
        };
        self.upstream.job(*number.get_ref()).map(Some).ok_or_else(unknown)
    }

    /// Chooses the output to read: the `output` key, else `default` if that is an output, else the
    /// producer's only output.
    fn output(
        &self,
        raw: &Spanned<Input>,
        origin: &str,
        outputs: &[String],
        default: Option<&str>,
    ) -> Result<String, JobFileError> {
        let whole_folder =
            |name: &str| outputs.iter().find(|it| it.strip_suffix("/**") == Some(name)).cloned();
        let is_output = |name: &str| name == STDOUT || outputs.iter().any(|it| matches(it, name));
        let (origin, known) =
            (origin.to_owned(), choices(outputs.iter().map(String::as_str).chain([STDOUT])));
        let fail = |span, error: WorkflowError| Err(self.source.error(span, error.into()));
        if let Some(output) = &raw.get_ref().output {
            let name = output_pattern(output.get_ref());
            // Each unit's names are checked when the stage is linked.
            let is_fixed = |it: &str| !it.contains('{') && !is_pattern(it);
            let may_match =
                |it: &String| (it.contains('{') || !is_fixed(&name)) && may_be_same(it, &name);
            return match whole_folder(&name) {
                Some(folder) => Ok(folder),
                None if is_output(&name) || outputs.iter().any(may_match) => Ok(name),
                None => fail(output.span(), WorkflowError::UnknownOutput { origin, name, known }),
            };
        }
        let named = default.and_then(|name| {
            whole_folder(name).or_else(|| is_output(name).then(|| name.to_owned()))
        });
        match (named, outputs) {
            (Some(name), _) => Ok(name),
            (None, []) => Ok(STDOUT.to_owned()),
            (None, [only]) => Ok(only.clone()),
            (None, _) => fail(raw.span(), WorkflowError::WhichOutput { origin, known }),
        }
    }
}

/// The listed pairs, or else an empty selection that linking fills in.
fn selection(input: &Input, producer: &Producer<'_>) -> Selection {
    let Some(mut pairs) = input.pairs.clone() else { return Selection::Grid(Vec::new()) };
    pairs.sort_unstable();
    pairs.dedup();
    Selection::Listed { units_total: producer.manifest.units_total(), pairs }
}
