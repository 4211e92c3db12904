//! Internal to Manyhands: only our own crates may use this module, and any release may change it.
//!
//! It gives the usual terms to released names that cannot be changed.

use crate::job_file::JobFile;

pub use crate::fetch::FetchError::Taken as FolderInUse;
pub use crate::ledger::ExportError::Taken as ExportTargetInUse;

impl JobFile {
    /// One-line warnings about likely mistakes in the job file.
    pub fn warnings(&self) -> &[String] {
        &self.doubts
    }
}
