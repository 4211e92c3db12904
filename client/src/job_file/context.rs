//! What is known about a job file before its stages are resolved.

use std::collections::BTreeSet;

use manyhands_core::job::private::JobSecret;

use super::cache::FileCache;
use super::edition::Edition;
use super::path_scope::PathScope;
use super::source::SourceText;

/// The state that all stages of a job file share.
pub(super) struct ReadContext<'a> {
    pub(super) source: &'a SourceText,
    pub(super) secret: JobSecret,
    pub(super) scope: PathScope,
    pub(super) cache: &'a FileCache,
    pub(super) edition: Edition,
    /// The names in all `group_by` keys, in lower case.
    pub(super) groups: BTreeSet<String>,
}
