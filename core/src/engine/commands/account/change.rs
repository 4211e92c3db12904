//! The outcome of an accepted change to an account.

use crate::store::Write;

pub(super) struct Change {
    pub(super) writes: Vec<Write>,
    /// The entry for the audit log, if it gets one.
    pub(super) description: Option<String>,
}
