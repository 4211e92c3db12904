//! Reads a job file as a workflow of one or more stages, each of which is a job.

mod stages;

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

use manyhands_core::job::private::JobSecret;
use manyhands_proto::v1::DescribeRequest;
use toml::Spanned;

use super::context::ReadContext;
use super::edition::Edition;
use super::inputs::output_pattern;
use super::job::{JobFile, SourceJob, Stage, Upstream};
use super::path_scope::PathScope;
use super::raw::RawJob;
use super::resolve::resolve_job;
use super::source::SourceText;
use super::text::{parse, read_text};
use super::workflow_error::WorkflowError;
use super::{FileCache, JobFileError, Problem, fan_out, native, order, outputs, streams};

/// A parsed job file whose referenced files have not been read yet.
#[derive(Debug)]
pub struct WorkflowFile {
    source: SourceText,
    scope: PathScope,
    edition: Edition,
    name: String,
    /// The stages in dependency order. A file without `[[stage]]` has one stage with an empty name.
    stages: Vec<(String, RawJob)>,
    public: Option<DescribeRequest>,
}

/// A workflow that is ready to be submitted.
#[derive(Clone, Debug)]
pub struct Workflow {
    /// The display name.
    pub name: String,
    /// The stages in dependency order. There is at least one.
    pub stages: Vec<Stage>,
}

impl WorkflowFile {
    /// Parses a job file, with or without stages.
    ///
    /// # Errors
    /// The first error, with its line.
    pub fn read(path: &Path) -> Result<Self, JobFileError> {
        Self::read_in_scope(path, PathScope::Anywhere)
    }

    /// Like [`WorkflowFile::read`], for an untrusted file. See [`JobFile::read_uploaded`].
    ///
    /// # Errors
    /// As [`WorkflowFile::read`].
    pub fn read_uploaded(path: &Path) -> Result<Self, JobFileError> {
        Self::read_in_scope(path, PathScope::OwnFolder)
    }

    pub(super) fn read_in_scope(path: &Path, scope: PathScope) -> Result<Self, JobFileError> {
        let text = read_text(path).map_err(|problem| JobFileError::file_error(path, problem))?;
        let source = SourceText::new(path, text);
        let raw = parse(&source)?;
        let name = raw.name.get_ref().clone();
        let public = super::public::read(&source, scope, &raw)?;
        let edition = stages::edition(&source, &raw)?;
        let mut stages = stages::split(&source, raw)?;
        for (name, stage) in &mut stages {
            native::check_keys(&source, scope, stage)?;
            if stage.module.span().is_empty() && stage.command.is_none() {
                let problem = Problem::Toml("missing field `module`".to_owned());
                return Err(source.error(stage.name.span(), problem));
            }
            outputs::check(&source, stage)?;
            fan_out::rewrite_inputs(stage);
            streams::separate(&source, edition, name, stage)?;
            let module = stage.module.get_mut();
            if !scope.allows(module) {
                module.drain(..module.rfind(['/', '\\']).map_or(0, |at| at + 1));
            }
        }
        Ok(Self { source, scope, edition, name, stages, public })
    }

    /// The `[public]` table, for [`Session::describe`](crate::session::Session::describe).
    #[must_use]
    pub fn public(&self) -> Option<&DescribeRequest> {
        self.public.as_ref()
    }

    /// The numbers of the submitted jobs that this file reads.
    #[must_use]
    pub fn jobs_read(&self) -> BTreeSet<u64> {
        let inputs = self.stages.iter().flat_map(|(_, stage)| stage.origins());
        inputs.filter_map(|input| input.job.map(Spanned::into_inner)).collect()
    }

    /// For each stage, the entries of its `outputs` that a unit need not write.
    #[must_use]
    pub fn optional_outputs(&self) -> Vec<Vec<String>> {
        self.stages.iter().map(|(_, stage)| outputs::optional(stage)).collect()
    }

    /// Hashes the referenced files and builds the manifests, without network access. `jobs` must
    /// contain the jobs from [`jobs_read`](Self::jobs_read). `secret` encrypts private inputs.
    ///
    /// # Errors
    /// The first error, with its line and key.
    pub fn describe(
        &self,
        secret: JobSecret,
        cache: &FileCache,
        jobs: &BTreeMap<u64, SourceJob>,
    ) -> Result<Workflow, JobFileError> {
        let Self { ref source, scope, edition, .. } = *self;
        let inputs = || self.stages.iter().flat_map(|(_, stage)| stage.origins());
        let groups = inputs().filter_map(|input| input.group_by).flat_map(Spanned::into_inner);
        let groups = groups.map(|name| name.get_ref().to_lowercase()).collect();
        let context = ReadContext { source, secret, scope, cache, edition, groups };
        let axes = self.stages.iter().flat_map(|(_, stage)| &stage.axis).map(Spanned::get_ref);
        let tables = axes.filter(|axis| axis.stage.is_none()).flat_map(|axis| &axis.table);
        let sheets: Vec<&str> = tables.map(|path| path.get_ref().as_str()).collect();
        let (mut stages, optional) = (Vec::<Stage>::new(), &self.optional_outputs());
        for (name, raw) in &self.stages {
            let is_stage = !name.is_empty();
            let upstream = Upstream { is_stage, stages: &stages, optional, sheets: &sheets, jobs };
            let (mut job, original_module) = resolve_job(&context, raw, &upstream)?;
            let is_gathered = is_stage && inputs().any(|it| it.gathers() || it.pairs.is_some());
            let warnings = [
                order::warning(&job.manifest, edition, is_gathered),
                streams::shared_warning(raw, &job.manifest, &upstream),
                streams::replicate_warning(&job.manifest, &job.module)
                    .filter(|_| raw.command.is_none()),
            ];
            job.add_warnings(warnings.into_iter().flatten());
            let temporary = raw.temporary.iter().map(|it| output_pattern(it.get_ref())).collect();
            stages.push(Stage { name: name.clone(), job, temporary, original_module });
        }
        for (stage, (_, raw)) in stages.iter().zip(&self.stages) {
            outputs::check_temporary(&self.source, (stage, raw), &stages)?;
        }
        Ok(Workflow { name: self.name.clone(), stages })
    }
}

impl Workflow {
    /// Whether this is a single job of independent units, without `[[stage]]`.
    #[must_use]
    pub fn is_plain_job(&self) -> bool {
        let [only] = self.stages.as_slice() else { return false };
        only.name.is_empty() && only.job.manifest.dependencies().is_empty()
    }

    /// Returns the only stage's job. `path` is the job file, for the error message.
    ///
    /// # Errors
    /// If there are several stages.
    pub fn into_job(self, path: &Path) -> Result<JobFile, JobFileError> {
        let only = <[Stage; 1]>::try_from(self.stages).map(|[stage]| stage.job);
        only.map_err(|_stages| JobFileError::file_error(path, WorkflowError::NotOneJob.into()))
    }
}

impl JobFile {
    /// Reads a job file and hashes the referenced files, without network access. `secret` encrypts
    /// private inputs.
    ///
    /// # Errors
    /// The first error, with its line and key.
    pub fn read(path: &Path, secret: JobSecret) -> Result<Self, JobFileError> {
        Self::read_cached(path, secret, &FileCache::new(None))
    }

    /// Like [`JobFile::read`], but does not reread files that are in `cache`.
    ///
    /// # Errors
    /// As [`JobFile::read`].
    pub fn read_cached(
        path: &Path,
        secret: JobSecret,
        cache: &FileCache,
    ) -> Result<Self, JobFileError> {
        Self::read_in_scope(path, secret, PathScope::Anywhere, cache)
    }

    /// Like [`JobFile::read`], for an untrusted file, which must not reference anything outside its
    /// folder. If the module's path points outside the folder, only its file name is used.
    ///
    /// # Errors
    /// As [`JobFile::read`].
    pub fn read_uploaded(path: &Path, secret: JobSecret) -> Result<Self, JobFileError> {
        Self::read_in_scope(path, secret, PathScope::OwnFolder, &FileCache::new(None))
    }

    fn read_in_scope(
        path: &Path,
        secret: JobSecret,
        scope: PathScope,
        cache: &FileCache,
    ) -> Result<Self, JobFileError> {
        let workflow =
            WorkflowFile::read_in_scope(path, scope)?.describe(secret, cache, &BTreeMap::new())?;
        workflow.into_job(path)
    }
}
