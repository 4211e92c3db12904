//! A job file as a workflow: one or more stages, each of them a job.

mod stages;

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

use manyhands_core::job::private::JobSecret;
use toml::Spanned;

use super::inputs::below;
use super::job::{JobFile, SourceJob, Stage, Upstream};
use super::meaning::{Reading, describe};
use super::reach::Reach;
use super::source::SourceText;
use super::text::{parse, read_text};
use super::workflow_error::{WorkflowError, choices};
use super::written::Written;
use super::{FileCache, JobFileError, Problem};

/// A job file that was parsed. Its files have not been read yet.
#[derive(Debug)]
pub struct WorkflowFile {
    source: SourceText,
    reach: Reach,
    name: String,
    /// Each after those that it reads. A file without stages is its only stage, without a name.
    stages: Vec<(String, Written)>,
}

/// A workflow that is ready to be submitted.
#[derive(Clone, Debug)]
pub struct Workflow {
    /// Its name for people.
    pub name: String,
    /// Its stages, each after those that it reads. There is at least one.
    pub stages: Vec<Stage>,
}

impl WorkflowFile {
    /// Parses a job file, with or without stages.
    ///
    /// # Errors
    /// The first thing that is wrong, with its line.
    pub fn read(path: &Path) -> Result<Self, JobFileError> {
        Self::read_within(path, Reach::Anywhere)
    }

    /// The same for a file that somebody else sent; see [`JobFile::read_uploaded`].
    ///
    /// # Errors
    /// As [`WorkflowFile::read`].
    pub fn read_uploaded(path: &Path) -> Result<Self, JobFileError> {
        Self::read_within(path, Reach::OwnFolder)
    }

    pub(super) fn read_within(path: &Path, reach: Reach) -> Result<Self, JobFileError> {
        let text = read_text(path).map_err(|problem| JobFileError::whole(path, problem))?;
        let source = SourceText::new(path, text);
        let written = parse(&source)?;
        let name = written.name.get_ref().clone();
        let mut stages = stages::split(&source, written)?;
        for (_, stage) in &mut stages {
            if stage.module.span().is_empty() {
                return Err(source
                    .error(stage.name.span(), Problem::Toml("missing field `module`".to_owned())));
            }
            let module = stage.module.get_mut();
            if !reach.has(module) {
                module.drain(..module.rfind(['/', '\\']).map_or(0, |at| at + 1));
            }
        }
        Ok(Self { source, reach, name, stages })
    }

    /// The numbers of the submitted jobs that it reads.
    #[must_use]
    pub fn jobs_read(&self) -> BTreeSet<u64> {
        let inputs = self.stages.iter().flat_map(|(_, stage)| stage.origins());
        inputs.filter_map(|input| input.job.map(Spanned::into_inner)).collect()
    }

    /// Hashes every file that it names. Nothing is sent. `jobs` has those of
    /// [`jobs_read`](Self::jobs_read), and private inputs will be encrypted under `secret`.
    ///
    /// # Errors
    /// The first thing that is wrong, with line, key and limit.
    pub fn describe(
        &self,
        secret: JobSecret,
        cache: &FileCache,
        jobs: &BTreeMap<u64, SourceJob>,
    ) -> Result<Workflow, JobFileError> {
        let reading = Reading { source: &self.source, secret, reach: self.reach, cache };
        let mut stages: Vec<Stage> = Vec::new();
        for (name, written) in &self.stages {
            let upstream = Upstream { is_stage: !name.is_empty(), stages: &stages, jobs };
            let (job, original_module) = describe(&reading, written, &upstream)?;
            let temporary =
                written.temporary.iter().map(|it| below("/out/", it.get_ref())).collect();
            stages.push(Stage { name: name.clone(), job, temporary, original_module });
        }
        let workflow = Workflow { name: self.name.clone(), stages };
        for (stage, (_, written)) in workflow.stages.iter().zip(&self.stages) {
            let read = workflow.outputs_read(stage);
            let unread = stage
                .temporary
                .iter()
                .zip(&written.temporary)
                .find(|(name, _)| !read.contains(name.as_str()));
            if let Some((name, written)) = unread {
                let error =
                    WorkflowError::UnreadTemporary { name: name.clone(), read: choices(read) };
                return Err(self.source.error(written.span(), error.into()));
            }
        }
        Ok(workflow)
    }
}

impl Workflow {
    /// Whether it is one job of independent units, without `[[stage]]`.
    #[must_use]
    pub fn is_plain_job(&self) -> bool {
        matches!(self.stages.as_slice(), [only] if only.name.is_empty() && only.job.manifest.dependencies().is_empty())
    }

    /// Its only stage. `path` is its job file.
    ///
    /// # Errors
    /// If it has several.
    pub fn into_job(self, path: &Path) -> Result<JobFile, JobFileError> {
        let only = <[Stage; 1]>::try_from(self.stages).map(|[stage]| stage.job);
        only.map_err(|_stages| JobFileError::whole(path, WorkflowError::NotOneJob.into()))
    }

    /// The outputs of a stage that its own later generations or other stages read.
    fn outputs_read(&self, stage: &Stage) -> BTreeSet<&str> {
        let mut read = BTreeSet::new();
        for reader in self.stages.iter().map(|it| &it.job) {
            let dependencies = reader.manifest.dependencies().list().iter();
            let of_stage =
                dependencies.filter(|it| it.source().unwrap_or(reader.digest) == stage.job.digest);
            read.extend(of_stage.map(|it| it.output.as_str()));
        }
        read
    }
}

impl JobFile {
    /// Reads a job file and hashes every file that it names. Nothing is sent. If its inputs are private, they will be
    /// encrypted under `secret`.
    ///
    /// # Errors
    /// The first thing that is wrong, with line, key and limit.
    pub fn read(path: &Path, secret: JobSecret) -> Result<Self, JobFileError> {
        Self::read_cached(path, secret, &FileCache::new(None))
    }

    /// As [`JobFile::read`], but does not read files again that `cache` remembers.
    ///
    /// # Errors
    /// As [`JobFile::read`].
    pub fn read_cached(
        path: &Path,
        secret: JobSecret,
        cache: &FileCache,
    ) -> Result<Self, JobFileError> {
        Self::read_within(path, secret, Reach::Anywhere, cache)
    }

    /// The same for one that somebody else sent with its files: it names nothing outside its folder. A program from elsewhere is
    /// looked for beside it.
    ///
    /// # Errors
    /// As [`JobFile::read`].
    pub fn read_uploaded(path: &Path, secret: JobSecret) -> Result<Self, JobFileError> {
        Self::read_within(path, secret, Reach::OwnFolder, &FileCache::new(None))
    }

    fn read_within(
        path: &Path,
        secret: JobSecret,
        reach: Reach,
        cache: &FileCache,
    ) -> Result<Self, JobFileError> {
        let workflow =
            WorkflowFile::read_within(path, reach)?.describe(secret, cache, &BTreeMap::new())?;
        workflow.into_job(path)
    }
}
