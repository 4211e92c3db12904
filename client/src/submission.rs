//! Uploads the blobs of a job or workflow, and submits its manifests.

mod job;
mod plan;

pub use self::job::{SubmitError, submit, submit_reusing};
pub use self::plan::{Options, submit_workflow};
