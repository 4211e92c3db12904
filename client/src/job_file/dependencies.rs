//! Inputs from other units: from what was written to dependencies, and the axes that they add.

mod selection;

use std::collections::BTreeSet;
use std::ops::Range;

use manyhands_core::base::digest::Digest;
use manyhands_core::job::manifest::dependency::Origin;
use manyhands_core::job::manifest::kept::{is_pattern, stands_for};
use manyhands_core::job::manifest::{Dependency, Draft, Source};
use manyhands_core::unit::results::STDOUT;
use toml::Spanned;

use self::selection::{Grid, Producer};
use super::files::Files;
use super::inputs::{CHOICES, below};
use super::job::Upstream;
use super::source::SourceText;
use super::workflow_error::{WorkflowError, choices};
use super::written::{Input, Written};
use super::{JobFileError, Problem};

/// Keys, each with whether it is given.
type Keys<'a> = &'a [(&'static str, bool)];

/// The dependencies of a job. Its axes become the one that counts generations, then those that it
/// takes over from what it reads, then its own.
pub(super) fn resolve(
    (source, files): (&SourceText, &mut Files<'_>),
    written: &Written,
    upstream: &Upstream<'_>,
    draft: &mut Draft,
) -> Result<Vec<Dependency>, JobFileError> {
    let inputs = written.dependent_inputs();
    if inputs.is_empty() {
        return Ok(Vec::new());
    }
    let grid = Grid::new(source, written, std::mem::take(&mut draft.axes))?;
    let mut resolver =
        Resolver { source, upstream, own_outputs: &draft.outputs, grid, list: Vec::new() };
    for (input, is_stdin) in &inputs {
        resolver.input(input, *is_stdin, files)?;
    }
    let Resolver { grid, mut list, .. } = resolver;
    draft.axes = grid.finish(&mut list);
    // `check` reads the files of an axis that was taken over.
    let on_axes: BTreeSet<Digest> =
        draft.axes.iter().flat_map(selection::files).map(|file| file.digest).collect();
    let blobs = upstream.stages.iter().flat_map(|stage| &stage.job.blobs);
    blobs.filter(|blob| on_axes.contains(&blob.digest)).for_each(|blob| files.add(blob.clone()));
    Ok(list)
}

struct Resolver<'a> {
    source: &'a SourceText,
    upstream: &'a Upstream<'a>,
    own_outputs: &'a [String],
    grid: Grid<'a>,
    list: Vec<Dependency>,
}

impl<'a> Resolver<'a> {
    fn fail<T>(&self, span: Range<usize>, error: WorkflowError) -> Result<T, JobFileError> {
        Err(self.source.error(span, error.into()))
    }

    fn input(
        &mut self,
        written: &Spanned<Input>,
        is_stdin: bool,
        files: &mut Files<'_>,
    ) -> Result<(), JobFileError> {
        self.check_keys(written, false)?;
        let input = written.get_ref();
        let path =
            input.path.as_ref().map(|path| below("/in/", path.get_ref().trim_end_matches('/')));
        let default = if is_stdin { Some(STDOUT) } else { path.as_deref() };
        if let Some(producer) = self.producer(input)? {
            let mut dependency = self.of_producer(written, &producer, default, false)?;
            let own =
                if dependency.gathers() { producer.folder } else { dependency.output.clone() };
            dependency.path = (!is_stdin).then(|| path.unwrap_or(own));
            self.list.push(dependency);
            return Ok(());
        }
        let output = self.output(written, ("this job", self.own_outputs), default)?;
        let path = (!is_stdin).then(|| path.unwrap_or_else(|| output.clone()));
        let mut first = None;
        if let Some(written) = input.first.as_deref() {
            self.check_keys(written, true)?;
            let input = written.get_ref();
            if let Some(producer) = self.producer(input)? {
                let dependency = self.of_producer(written, &producer, Some(&output), true)?;
                self.list.push(Dependency { path: path.clone(), ..dependency });
            }
            let file =
                input.file.as_ref().map(|file| files.one("input.first.file", file)).transpose()?;
            first = file
                .map(Source::Fixed)
                .or_else(|| input.axis.clone().map(|it| Source::Axis(it.into_inner())));
        }
        self.list.push(Dependency { origin: Origin::Previous { first }, output, path });
        Ok(())
    }

    /// Checks that an input, or what its first generation reads, has one origin and only its keys.
    fn check_keys(&self, written: &Spanned<Input>, is_first: bool) -> Result<(), JobFileError> {
        let it = written.get_ref();
        let has_producer = it.stage.is_some() || it.job.is_some();
        let origins = [
            it.file.is_some(),
            it.files.is_some(),
            it.axis.is_some(),
            it.stage.is_some(),
            it.job.is_some(),
            it.previous.is_some(),
        ];
        if origins.into_iter().filter(|is_given| *is_given).count() != 1 {
            let (key, choices) = if is_first {
                ("input.first", "`file`, `axis`, `stage` and `job`")
            } else {
                ("input", CHOICES)
            };
            return Err(self.source.error(written.span(), Problem::OneOf { key, choices }));
        }
        let selecting = [
            ("gather", it.gather),
            ("group_by", it.group_by.is_some()),
            ("pairs", it.pairs.is_some()),
            ("at", !it.at.is_empty()),
        ];
        let not_first = [
            ("path", it.path.is_some()),
            ("files", it.files.is_some()),
            ("previous", it.previous.is_some()),
        ];
        let rules: [(bool, Keys<'_>, &str); 6] = [
            (!has_producer, &selecting, "without `stage` or `job`"),
            (
                !has_producer && it.previous.is_none(),
                &[("output", it.output.is_some())],
                "without `stage`, `job` or `previous`",
            ),
            (it.previous.is_none(), &[("first", it.first.is_some())], "without `previous`"),
            (is_first, &not_first, "in `first`"),
            (is_first, &selecting[..3], "in `first`, which is one file"),
            (it.pairs.is_some(), &[selecting[0], selecting[1], selecting[3]], "with `pairs`"),
        ];
        for (_, keys, place) in rules.into_iter().filter(|(applies, ..)| *applies) {
            if let Some((key, _)) = keys.iter().find(|(_, is_given)| *is_given) {
                return self.fail(written.span(), WorkflowError::Misplaced { key, place });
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
            return Ok(Some(Producer {
                label,
                folder,
                manifest: &job.manifest,
                digest: job.digest,
            }));
        }
        // The stages are sorted, so one that is named has been described.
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

    /// The dependency, still without its path.
    fn of_producer(
        &mut self,
        written: &Spanned<Input>,
        producer: &Producer<'_>,
        default: Option<&str>,
        is_first_only: bool,
    ) -> Result<Dependency, JobFileError> {
        let selection = self.grid.select(written, producer, is_first_only)?;
        let origin = Origin::Stage { manifest: producer.digest, selection, is_first_only };
        let mut dependency = Dependency { origin, output: String::new(), path: None };
        // The path of gathered outputs is a folder or a template, and no output's name.
        let default = default.filter(|_| !dependency.gathers());
        dependency.output =
            self.output(written, (&producer.label, &producer.manifest.draft().outputs), default)?;
        Ok(dependency)
    }

    /// The output that is named; else `default` if it is an output; else the only output.
    fn output(
        &self,
        written: &Spanned<Input>,
        (origin, outputs): (&str, &[String]),
        default: Option<&str>,
    ) -> Result<String, JobFileError> {
        let is_kept = |name: &str| name == STDOUT || outputs.iter().any(|it| stands_for(it, name));
        let (origin, known) =
            (origin.to_owned(), choices(outputs.iter().map(String::as_str).chain([STDOUT])));
        if let Some(output) = &written.get_ref().output {
            let name = below("/out/", output.get_ref());
            return match name {
                name if is_pattern(&name) || name.ends_with('/') => {
                    self.fail(output.span(), WorkflowError::NotOneFile(name))
                }
                name if is_kept(&name) => Ok(name),
                name => {
                    self.fail(output.span(), WorkflowError::UnknownOutput { origin, name, known })
                }
            };
        }
        match (default.filter(|name| is_kept(name)), outputs) {
            (Some(name), _) => Ok(name.to_owned()),
            (None, []) => Ok(STDOUT.to_owned()),
            (None, [only]) if !is_pattern(only) => Ok(only.clone()),
            (None, _) => self.fail(written.span(), WorkflowError::WhichOutput { origin, known }),
        }
    }
}
