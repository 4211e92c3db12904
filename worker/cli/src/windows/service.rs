//! The Windows service: `registration` creates and removes it, and `host` is its process.

pub(super) mod host;
pub(super) mod registration;

/// The service's name in the service control manager.
const NAME: &str = "Manyhands";
