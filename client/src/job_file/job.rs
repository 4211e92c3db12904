//! A job that is ready to be submitted, and the jobs that it may read.

use super::Module;
use crate::upload::LocalBlob;
use bytes::Bytes;
use manyhands_core::base::digest::Digest;
use manyhands_core::job::manifest::Manifest;
use manyhands_core::job::private::JobSecret;
use std::collections::BTreeMap;

/// A job that is ready to be submitted.
#[derive(Clone, Debug)]
pub struct JobFile {
    /// What the job is.
    pub manifest: Manifest,
    /// The manifest's one encoding.
    pub encoded: Bytes,
    /// The digest of `encoded`: the job's name.
    pub digest: Digest,
    /// The program.
    pub module: Module,
    /// Every blob of the job, each once: module, inputs, and the manifest itself.
    pub blobs: Vec<LocalBlob>,
    /// What the keys of its inputs follow from, if they are private.
    pub secret: Option<JobSecret>,
    /// What is probably not meant as it is written, for whoever wrote it: a line each.
    pub doubts: Vec<String>,
}

/// One stage of a workflow.
#[derive(Clone, Debug)]
pub struct Stage {
    /// Its name in the job file; empty if the file has no stages.
    pub name: String,
    /// The job.
    pub job: JobFile,
    /// The names of its temporary outputs.
    pub temporary: Vec<String>,
    /// The module as it was built, if the job runs its resumable form.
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

/// What a stage may read.
pub(super) struct Upstream<'a> {
    /// Whether the file has stages.
    pub(super) is_stage: bool,
    pub(super) stages: &'a [Stage],
    pub(super) jobs: &'a BTreeMap<u64, SourceJob>,
}
