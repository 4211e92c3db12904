//! The worker's types for the handles of its state machine.

use std::path::PathBuf;
use std::sync::Arc;

use manyhands_core::job::manifest::Manifest;
use manyhands_core::worker::protocol::Resources;

use super::inputs::Inputs;
use super::job::Job;
use crate::cache::Pin;
use crate::sandbox::RunReport;

/// Blobs are files in the cache, and runs are slot processes.
#[derive(Debug)]
pub(super) struct Native;

impl Resources for Native {
    type Job = Arc<Job>;
    type Inputs = Inputs;
    type Blob = Arc<Pin>;
    type RawCheckpoint = PathBuf;
    type RawOutputs = Box<RunReport>;

    fn manifest(job: &Arc<Job>) -> &Manifest {
        &job.manifest
    }
}
