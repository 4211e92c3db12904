//! The handles that a driver gives to the protocol.

use std::fmt::Debug;

use crate::job::manifest::Manifest;

/// The driver's handle types for jobs, inputs and blobs on its machine.
///
/// The protocol holds these values, hands them back in actions, and drops them when it no longer
/// needs them. A driver keeps the blobs behind a value pinned in its cache until then.
pub trait Resources: Debug {
    /// A job that is downloaded, verified and compiled.
    type Job: Clone + Debug;
    /// The inputs of one unit, and the checkpoint to resume from.
    type Inputs: Clone + Debug;
    /// A blob in the cache.
    type Blob: Clone + Debug;
    /// A checkpoint that a run wrote and that is not in the cache yet.
    type RawCheckpoint: Debug;
    /// The results of a run that are not in the cache yet.
    type RawOutputs: Debug;

    /// The manifest of a loaded job.
    fn manifest(job: &Self::Job) -> &Manifest;
}
