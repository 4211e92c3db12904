//! A resolved job, and the jobs and stages that it may read.

use std::collections::BTreeMap;

use bytes::Bytes;
use manyhands_core::base::digest::Digest;
use manyhands_core::job::manifest::Manifest;
use manyhands_core::job::private::JobSecret;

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
    /// The program.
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
    pub(super) jobs: &'a BTreeMap<u64, SourceJob>,
}
