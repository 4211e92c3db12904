//! Internal to Manyhands: only our own crates may use this module, and any release may change it.
//!
//! It gives the usual terms to released names that cannot be changed.

pub use crate::maintenance::backup::BackupError::NotOne as InvalidSource;
pub use crate::maintenance::backup::BackupError::Other as BackupOfOtherGrid;
pub use crate::maintenance::backup::BackupError::Taken as TargetNotEmpty;

pub use crate::serving::site::announce_upload;
