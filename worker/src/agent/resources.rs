//! The concrete types behind the protocol state machine's opaque handles.

use std::path::PathBuf;
use std::sync::Arc;

use bytes::Bytes;
use manyhands_core::job::manifest::Manifest;
use manyhands_core::worker::protocol::Resources;
use manyhands_sandbox::RunReport;

use super::job::Job;
use crate::cache::Pin;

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

/// The verified inputs of one replica.
#[derive(Clone, Debug, Default)]
pub(super) struct Inputs {
    /// Paths below `/in`, each with its blob.
    pub(super) files: Vec<(String, Arc<Pin>)>,
    /// The standard input, if it is not empty.
    pub(super) stdin: Option<Arc<Pin>>,
    /// The inputs from the unit's predecessors.
    pub(super) dependent: DependentInputs,
    /// The checkpoint to resume from.
    pub(super) resume: Option<Arc<Pin>>,
}

/// Inputs from predecessors, each with its path. `None` is the standard input.
pub(super) type DependentInputs = Vec<(Option<String>, Content)>;

/// Where an input's bytes are stored.
#[derive(Clone, Debug)]
pub(super) enum Content {
    Memory(Bytes),
    Cached(Arc<Pin>),
}
