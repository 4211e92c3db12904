//! Internal to Manyhands: only our own crates may use this module, and any release may change it.
//!
//! It gives the usual terms to released names that cannot be changed.

use crate::grid::UploadedJob;
pub use crate::routes::route_names;

impl UploadedJob {
    /// Warnings about likely mistakes in the job file.
    pub fn warnings(&self) -> &[String] {
        &self.doubts
    }
}
