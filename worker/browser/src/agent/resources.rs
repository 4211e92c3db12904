//! The browser's resource types for the protocol state machine. A pinned blob is simply in memory.

use std::collections::BTreeMap;
use std::rc::Rc;

use bytes::Bytes;
use manyhands_core::base::digest::Digest;
use manyhands_core::base::time::Span;
use manyhands_core::internal::Logs;
use manyhands_core::job::manifest::Manifest;
use manyhands_core::worker::protocol::Resources;

use crate::internal::RunRequest;
use crate::order::{Checkpoint, Finished};

#[derive(Debug)]
pub(super) struct Browser;

impl Resources for Browser {
    type Job = Rc<Job>;
    type Inputs = RunRequest;
    type Blob = Blob;
    type RawCheckpoint = Checkpoint;
    /// The result and the run's wall-clock time.
    type RawOutputs = (Finished, Span, Option<Box<Logs>>);

    fn manifest(job: &Rc<Job>) -> &Manifest {
        &job.manifest
    }
}

#[derive(Clone, Debug)]
pub(super) struct Blob {
    pub(super) digest: Digest,
    pub(super) content: Bytes,
}

impl Blob {
    pub(super) fn new(content: Bytes) -> Self {
        Self { digest: Digest::of(&content), content }
    }
}

/// A job that is verified and compiled.
#[derive(Debug)]
pub(super) struct Job {
    pub(super) digest: Digest,
    pub(super) manifest: Manifest,
    /// The script's key for the compiled module.
    pub(super) program: String,
    /// The blobs that all units read.
    pub(super) common_files: BTreeMap<Digest, Bytes>,
}
