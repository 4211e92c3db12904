//! Converts inputs that come from other units into dependencies, and adds the axes they imply.
//! A *producer* is the stage or job that is read. A *generation* is one step of an iteration.

mod selection;

use std::collections::BTreeSet;
use std::ops::Range;

use manyhands_core::base::digest::Digest;
use manyhands_core::job::manifest::dependency::Origin;
use manyhands_core::job::manifest::output_pattern::{is_pattern, matches};
use manyhands_core::job::manifest::{Dependency, Draft, Source};
use manyhands_core::unit::results::STDOUT;
use toml::Spanned;

use self::selection::{Producer, StageAxes};
use super::files::Files;
use super::inputs::{CHOICES, relative};
use super::job::Upstream;
use super::raw::{Input, RawJob};
use super::source::SourceText;
use super::workflow_error::{WorkflowError, choices};
use super::{JobFileError, Problem};

/// Key names, each with whether the key is set.
type Keys<'a> = &'a [(&'static str, bool)];

/// Returns a job's dependencies, and reorders its axes: first the axis that counts generations,
/// then the axes inherited from the jobs that it reads, and then the job's own axes.
pub(super) fn resolve(
    source: &SourceText,
    files: &mut Files<'_>,
    raw: &RawJob,
    upstream: &Upstream<'_>,
    draft: &mut Draft,
) -> Result<Vec<Dependency>, JobFileError> {
    let inputs = raw.dependent_inputs();
    if inputs.is_empty() {
        return Ok(Vec::new());
    }
    let axes = StageAxes::new(source, raw, std::mem::take(&mut draft.axes))?;
    let mut resolver =
        Resolver { source, upstream, own_outputs: &draft.outputs, axes, list: Vec::new() };
    for (input, is_stdin) in &inputs {
        resolver.input(input, *is_stdin, files)?;
    }
    let Resolver { axes, mut list, .. } = resolver;
    draft.axes = axes.finish(&mut list);
    // `manyhands check` needs the files of inherited axes.
    let axis_files: BTreeSet<Digest> =
        draft.axes.iter().flat_map(selection::files).map(|file| file.digest).collect();
    let blobs = upstream.stages.iter().flat_map(|stage| &stage.job.blobs);
    blobs.filter(|blob| axis_files.contains(&blob.digest)).for_each(|blob| files.add(blob.clone()));
    Ok(list)
}

struct Resolver<'a> {
    source: &'a SourceText,
    upstream: &'a Upstream<'a>,
    own_outputs: &'a [String],
    axes: StageAxes<'a>,
    list: Vec<Dependency>,
}

impl<'a> Resolver<'a> {
    fn fail<T>(&self, span: Range<usize>, error: WorkflowError) -> Result<T, JobFileError> {
        Err(self.source.error(span, error.into()))
    }

    fn input(
        &mut self,
        raw: &Spanned<Input>,
        is_stdin: bool,
        files: &mut Files<'_>,
    ) -> Result<(), JobFileError> {
        self.check_keys(raw, false)?;
        let input = raw.get_ref();
        let path =
            input.path.as_ref().map(|path| relative("/in/", path.get_ref().trim_end_matches('/')));
        let default = if is_stdin { Some(STDOUT) } else { path.as_deref() };
        if let Some(producer) = self.producer(input)? {
            let mut dependency = self.dependency_on(raw, &producer, default, false)?;
            // A dependency `gathers` if a unit reads several predecessors through it.
            let default_path =
                if dependency.gathers() { producer.folder } else { dependency.output.clone() };
            dependency.path = (!is_stdin).then(|| path.unwrap_or(default_path));
            self.list.push(dependency);
            return Ok(());
        }
        let output = self.output(raw, "this job", self.own_outputs, default)?;
        let path = (!is_stdin).then(|| path.unwrap_or_else(|| output.clone()));
        let mut first = None;
        if let Some(raw) = input.first.as_deref() {
            self.check_keys(raw, true)?;
            let input = raw.get_ref();
            if let Some(producer) = self.producer(input)? {
                let dependency = self.dependency_on(raw, &producer, Some(&output), true)?;
                self.list.push(Dependency { path: path.clone(), ..dependency });
            }
            let file =
                input.file.as_ref().map(|file| files.file("input.first.file", file)).transpose()?;
            first = file
                .map(Source::Fixed)
                .or_else(|| input.axis.clone().map(|it| Source::Axis(it.into_inner())));
        }
        self.list.push(Dependency { origin: Origin::Previous { first }, output, path });
        Ok(())
    }

    /// Checks that an input, or its `first` table, has exactly one origin and no unrelated keys.
    fn check_keys(&self, raw: &Spanned<Input>, is_first: bool) -> Result<(), JobFileError> {
        let input = raw.get_ref();
        let has_producer = input.stage.is_some() || input.job.is_some();
        let origins = [
            input.file.is_some(),
            input.files.is_some(),
            input.axis.is_some(),
            input.stage.is_some(),
            input.job.is_some(),
            input.previous.is_some(),
        ];
        if origins.into_iter().filter(|is_set| *is_set).count() != 1 {
            let (key, choices) = if is_first {
                ("input.first", "`file`, `axis`, `stage` and `job`")
            } else {
                ("input", CHOICES)
            };
            return Err(self.source.error(raw.span(), Problem::OneOf { key, choices }));
        }
        let selectors = [
            ("gather", input.gather),
            ("group_by", input.group_by.is_some()),
            ("pairs", input.pairs.is_some()),
            ("at", !input.at.is_empty()),
        ];
        let forbidden_in_first = [
            ("path", input.path.is_some()),
            ("files", input.files.is_some()),
            ("previous", input.previous.is_some()),
        ];
        let rules: [(bool, Keys<'_>, &str); 6] = [
            (!has_producer, &selectors, "without `stage` or `job`"),
            (
                !has_producer && input.previous.is_none(),
                &[("output", input.output.is_some())],
                "without `stage`, `job` or `previous`",
            ),
            (input.previous.is_none(), &[("first", input.first.is_some())], "without `previous`"),
            (is_first, &forbidden_in_first, "in `first`"),
            (is_first, &selectors[..3], "in `first`, which must name a single file"),
            (input.pairs.is_some(), &[selectors[0], selectors[1], selectors[3]], "with `pairs`"),
        ];
        for (_, keys, context) in rules.into_iter().filter(|(applies, ..)| *applies) {
            if let Some((key, _)) = keys.iter().find(|(_, is_set)| *is_set) {
                return self.fail(raw.span(), WorkflowError::Misplaced { key, place: context });
            }
        }
        Ok(())
    }

    fn producer(&self, input: &Input) -> Result<Option<Producer<'a>>, JobFileError> {
        if let Some(number) = &input.job {
            let Some(job) = self.upstream.jobs.get(number.get_ref()) else {
                return self.fail(number.span(), WorkflowError::UnknownJob(*number.get_ref()));
            };
            let (label, folder) = (format!("job {number}"), format!("job-{number}"));
            let (manifest, digest) = (&job.manifest, job.digest);
            return Ok(Some(Producer { label, folder, manifest, digest }));
        }
        // Stages are sorted by dependency, so the named stage is already resolved.
        let name = input.stage.as_ref().map(Spanned::get_ref);
        Ok(self.upstream.stages.iter().find(|stage| Some(&stage.name) == name).map(|stage| {
            Producer {
                label: format!("stage `{}`", stage.name),
                folder: stage.name.clone(),
                manifest: &stage.job.manifest,
                digest: stage.job.digest,
            }
        }))
    }

    /// Builds the dependency. The caller sets its path.
    fn dependency_on(
        &mut self,
        raw: &Spanned<Input>,
        producer: &Producer<'_>,
        default: Option<&str>,
        is_first_only: bool,
    ) -> Result<Dependency, JobFileError> {
        let selection = self.axes.select(raw, producer, is_first_only)?;
        let origin = Origin::Stage { manifest: producer.digest, selection, is_first_only };
        let mut dependency = Dependency { origin, output: String::new(), path: None };
        // The path of gathered outputs is a folder or a template, so it cannot be an output's name.
        let default = default.filter(|_| !dependency.gathers());
        dependency.output =
            self.output(raw, &producer.label, &producer.manifest.draft().outputs, default)?;
        Ok(dependency)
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
        let is_output = |name: &str| name == STDOUT || outputs.iter().any(|it| matches(it, name));
        let (origin, known) =
            (origin.to_owned(), choices(outputs.iter().map(String::as_str).chain([STDOUT])));
        if let Some(output) = &raw.get_ref().output {
            let name = relative("/out/", output.get_ref());
            return match name {
                name if is_pattern(&name) || name.ends_with('/') => {
                    self.fail(output.span(), WorkflowError::NotOneFile(name))
                }
                name if is_output(&name) => Ok(name),
                name => {
                    self.fail(output.span(), WorkflowError::UnknownOutput { origin, name, known })
                }
            };
        }
        match (default.filter(|name| is_output(name)), outputs) {
            (Some(name), _) => Ok(name.to_owned()),
            (None, []) => Ok(STDOUT.to_owned()),
            (None, [only]) if !is_pattern(only) => Ok(only.clone()),
            (None, _) => self.fail(raw.span(), WorkflowError::WhichOutput { origin, known }),
        }
    }
}
