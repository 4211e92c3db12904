//! Errors of loading a job.

use manyhands_core::base::digest::Digest;
use manyhands_core::base::limits::MODULE_BYTES_MAX;
use manyhands_core::job::requirement::{Kind, Misfit};
use manyhands_prepare::Refusal;
use manyhands_proto::convert::{MANIFEST_BYTES_MAX, WireError};
use manyhands_proto::identity::KeyError;
use manyhands_sandbox::HostError;

use crate::agent::memory::OverMemory;
use crate::cache::{CacheError, DownloadError};
use crate::slots::native::StoreError;

/// Why a job cannot run on this host.
///
/// The texts of `Module`, `Profile` and `Kind` are hashed into votes, and must never change.
#[derive(Debug, thiserror::Error)]
pub(in crate::agent) enum JobError {
    #[error(transparent)]
    Blob(#[from] DownloadError),
    /// The prepared module cannot be cached.
    #[error(transparent)]
    Cache(#[from] CacheError),
    #[error(transparent)]
    Image(#[from] StoreError),
    #[error(transparent)]
    Memory(#[from] OverMemory),
    /// The job description or manifest is malformed.
    #[error("the coordinator sent an invalid job description: {0}")]
    Description(#[from] WireError),
    #[error("the coordinator sent an invalid key for the job's submitter: {0}")]
    Submitter(#[from] KeyError),
    #[error("the job's definition has {0} bytes, but the limit is {MANIFEST_BYTES_MAX} bytes")]
    ManifestBytes(u64),
    #[error("refusing the job description with checksum {0}: it is not signed by its submitter")]
    Forged(Digest),
    #[error("this host cannot run the unit: {0}")]
    Misfit(#[from] Misfit),
    #[error("cannot compile the job's program on this host: {0}")]
    Compile(#[from] HostError),
    #[error("the job's program of {0} bytes exceeds the limit of {MODULE_BYTES_MAX} bytes")]
    ModuleBytes(u64),
    /// Preparation rejected the module.
    #[error("cannot run the job's program: {0}")]
    Module(#[from] Refusal),
    /// The module uses features outside the job's sandbox profile.
    #[error("the program needs `profile = {needed}`, but the job has `profile = {declared}`")]
    Profile { declared: u32, needed: u32 },
    /// The manifest declares a command but the module is a step program, or vice versa.
    #[error("the job's `kind` is `{declared}`, but its module is a {actual} program")]
    Kind { declared: Kind, actual: manyhands_prepare::Kind },
}
