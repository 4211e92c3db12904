//! Range checks that all parts of the settings use.

use manyhands_core::base::limits::NAME_BYTES_MAX;

use super::error::ConfigError;

/// Rejects a name that is too long or could inject terminal escape sequences.
pub(super) fn check_name(key: &'static str, name: &str) -> Result<(), ConfigError> {
    let is_valid = name.len() <= NAME_BYTES_MAX && !name.chars().any(char::is_control);
    require(key, is_valid, "must be at most 128 bytes, without control characters")
}

/// Fails with `reason` for `key` unless `is_valid`.
pub(super) fn require(key: &'static str, is_valid: bool, reason: &str) -> Result<(), ConfigError> {
    if is_valid {
        return Ok(());
    }
    Err(ConfigError::OutOfBounds { key, reason: reason.to_owned() })
}
