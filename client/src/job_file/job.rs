//! A resolved job, and the jobs and stages that it may read.

use std::collections::BTreeMap;

use bytes::Bytes;
use manyhands_core::base::digest::Digest;
use manyhands_core::job::manifest::Manifest;
use manyhands_core::job::private::JobSecret;
use manyhands_core::job::stage;

use super::Module;
use crate::upload::LocalBlob;

/// A job that is ready to be submitted.
#[derive(Clone, Debug)]
pub struct JobFile {
    /// The job's manifest.
    pub manifest: Manifest,
    /// The manifest's canonical encoding.
    pub encoded: Bytes,
    /// The digest of `encoded`, which identifies the job.
    pub digest: Digest,
    /// The program; empty for a native job.
    pub module: Module,
    /// The job's distinct blobs: the module, the inputs and the manifest.
    pub blobs: Vec<LocalBlob>,
    /// The secret from which the keys of private inputs are derived.
    pub secret: Option<JobSecret>,
    /// One-line warnings about likely mistakes in the job file.
    pub doubts: Vec<String>,
}

/// One stage of a workflow.
#[derive(Clone, Debug)]
pub struct Stage {
    /// The stage's name in the job file; empty if the file has no stages.
    pub name: String,
    /// The job.
    pub job: JobFile,
    /// The names of its temporary outputs.
    pub temporary: Vec<String>,
    /// The original module, if the job runs a resumable version of it.
    pub original_module: Option<Bytes>,
}

/// A submitted job that a job file reads.
#[derive(Clone, Debug)]
pub struct SourceJob {
    /// Its manifest.
    pub manifest: Manifest,
    /// The manifest's digest.
    pub digest: Digest,
}

/// The stages and submitted jobs that a stage may read.
pub(super) struct Upstream<'a> {
    /// Whether the file has stages.
    pub(super) is_stage: bool,
    pub(super) stages: &'a [Stage],
    /// The optional outputs of each stage.
    pub(super) optional: &'a [Vec<String>],
    /// The paths of the tables of all stages, as the file has them.
    pub(super) sheets: &'a [&'a str],
    pub(super) jobs: &'a BTreeMap<u64, SourceJob>,
}

/// A stage or job that is read.
#[derive(Clone)]
pub(super) struct Producer<'a> {
    /// The name used in error messages.
    pub(super) label: String,
    /// The default folder of its gathered outputs.
    pub(super) folder: String,
    pub(super) manifest: &'a Manifest,
    pub(super) digest: Digest,
    /// The entries of its `outputs` that a unit need not write.
    pub(super) optional: &'a [String],
}

impl<'a> Upstream<'a> {
    /// The stage with this name. Stages are sorted by dependency, so it is already resolved.
    pub(super) fn stage(&self, name: &str) -> Option<Producer<'a>> {
        let mut stages = self.stages.iter().zip(self.optional);
        let (Stage { job, .. }, optional) = stages.find(|(stage, _)| stage.name == name)?;
        let (label, folder) = (format!("stage `{name}`"), name.to_owned());
        Some(Producer { label, folder, manifest: &job.manifest, digest: job.digest, optional })
    }

    pub(super) fn job(&self, number: u64) -> Option<Producer<'a>> {
        let SourceJob { manifest, digest } = self.jobs.get(&number)?;
        let (label, folder) = (format!("job {number}"), format!("job-{number}"));
        Some(Producer { label, folder, manifest, digest: *digest, optional: &[] })
    }

    /// All stages and jobs, by the digest of their manifest.
    pub(super) fn sources(&self) -> stage::Sources<'a> {
        let stages = self.stages.iter().map(|it| (it.job.digest, &it.job.manifest));
        let all = stages.chain(self.jobs.values().map(|job| (job.digest, &job.manifest)));
        all.map(|(digest, manifest)| (digest, stage::Producer { manifest, digest })).collect()
    }
}
