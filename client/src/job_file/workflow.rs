//! Reads a job file as a workflow of one or more stages, each of which is a job.

mod stages;

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

use manyhands_core::job::private::JobSecret;
use toml::Spanned;

use super::inputs::relative;
use super::job::{JobFile, SourceJob, Stage, Upstream};
use super::path_scope::PathScope;
use super::raw::RawJob;
use super::resolve::{ReadContext, resolve_job};
use super::source::SourceText;
use super::text::{parse, read_text};
use super::workflow_error::{WorkflowError, choices};
use super::{FileCache, JobFileError, Problem};

/// A parsed job file whose referenced files have not been read yet.
#[derive(Debug)]
pub struct WorkflowFile {
    source: SourceText,
    scope: PathScope,
    name: String,
    /// The stages in dependency order. A file without `[[stage]]` has one stage with an empty name.
    stages: Vec<(String, RawJob)>,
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
        let mut stages = stages::split(&source, raw)?;
        for (_, stage) in &mut stages {
            if stage.module.span().is_empty() {
                let problem = Problem::Toml("missing field `module`".to_owned());
                return Err(source.error(stage.name.span(), problem));
            }
            let module = stage.module.get_mut();
            if !scope.allows(module) {
                module.drain(..module.rfind(['/', '\\']).map_or(0, |at| at + 1));
            }
        }
        Ok(Self { source, scope, name, stages })
    }

    /// The numbers of the submitted jobs that this file reads.
    #[must_use]
    pub fn jobs_read(&self) -> BTreeSet<u64> {
        let inputs = self.stages.iter().flat_map(|(_, stage)| stage.origins());
        inputs.filter_map(|input| input.job.map(Spanned::into_inner)).collect()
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
        let context = ReadContext { source: &self.source, secret, scope: self.scope, cache };
        let mut stages: Vec<Stage> = Vec::new();
        for (name, raw) in &self.stages {
            let upstream = Upstream { is_stage: !name.is_empty(), stages: &stages, jobs };
            let (job, original_module) = resolve_job(&context, raw, &upstream)?;
            let temporary =
                raw.temporary.iter().map(|it| relative("/out/", it.get_ref())).collect();
            stages.push(Stage { name: name.clone(), job, temporary, original_module });
        }
        let workflow = Workflow { name: self.name.clone(), stages };
        for (stage, (_, raw)) in workflow.stages.iter().zip(&self.stages) {
            let read = workflow.outputs_read(stage);
            let mut temporary = stage.temporary.iter().zip(&raw.temporary);
            let unread = temporary.find(|(name, _)| !read.contains(name.as_str()));
            if let Some((name, raw)) = unread {
                let error =
                    WorkflowError::UnreadTemporary { name: name.clone(), read: choices(read) };
                return Err(self.source.error(raw.span(), error.into()));
            }
        }
        Ok(workflow)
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

    /// The outputs of a stage that its own later generations or other stages read.
    fn outputs_read(&self, stage: &Stage) -> BTreeSet<&str> {
        let mut read = BTreeSet::new();
        for reader in self.stages.iter().map(|it| &it.job) {
            let dependencies = reader.manifest.dependencies().list().iter();
            let on_stage =
                dependencies.filter(|it| it.source().unwrap_or(reader.digest) == stage.job.digest);
            read.extend(on_stage.map(|it| it.output.as_str()));
        }
        read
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
