//! Validation errors for incoming messages.

use std::fmt;

/// An invalid field in a message.
///
/// The field is identified by a path such as `inputs[3].source`. The path's length is limited by
/// the schema's depth, and it contains no text from the untrusted message.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{}{fault}", path_prefix(field))]
pub struct WireError {
    /// The field's path, or an empty string for the whole message.
    pub field: String,
    /// What is wrong with the field.
    pub fault: Fault,
}

/// The ways in which a field can be invalid.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum Fault {
    /// A required field is absent.
    #[error("required field is missing")]
    Missing,
    /// A fixed-size field, such as a digest, key or signature, has the wrong length.
    #[error("expected {expected} bytes, got {actual}")]
    Length {
        /// The required length.
        expected: usize,
        /// The actual length.
        actual: usize,
    },
    /// A list is too long.
    #[error("too many items: {actual} (maximum {max})")]
    TooMany {
        /// The maximum number of items.
        max: usize,
        /// The actual number of items.
        actual: usize,
    },
    /// A string or byte field is too long.
    #[error("too long: {actual} bytes (maximum {max})")]
    TooLong {
        /// The maximum length.
        max: usize,
        /// The actual length.
        actual: usize,
    },
    /// A number exceeds its maximum.
    #[error("must be at most {max}, got {actual}")]
    TooLarge {
        /// Largest value allowed.
        max: u64,
        /// The value.
        actual: u64,
    },
    /// A number is outside its allowed range.
    #[error("must be between {min} and {max}, got {actual}")]
    Outside {
        /// Smallest value allowed.
        min: u64,
        /// Largest value allowed.
        max: u64,
        /// The value.
        actual: u64,
    },
    /// An enum value that this version does not know.
    #[error("this version of Manyhands does not know the value {0}")]
    Unknown(i32),
    /// The bytes are not a valid protobuf message of the expected type.
    #[error("invalid protobuf encoding")]
    Undecodable(#[source] prost::DecodeError),
    /// The value is not in its canonical encoding, so it could have two different digests.
    #[error("not written exactly as Manyhands itself writes this value")]
    NotCanonical,
    /// The value failed the domain's validation, with this message.
    #[error("{0}")]
    Domain(String),
}

fn path_prefix(field: &str) -> String {
    if field.is_empty() { String::new() } else { format!("{field}: ") }
}

impl WireError {
    pub(super) fn new(field: impl Into<String>, fault: Fault) -> Self {
        Self { field: field.into(), fault }
    }

    pub(super) fn missing(field: &str) -> Self {
        Self::new(field, Fault::Missing)
    }

    pub(super) fn undecodable(field: &str, error: prost::DecodeError) -> Self {
        Self::new(field, Fault::Undecodable(error))
    }

    /// Wraps a validation error from `manyhands_core`.
    pub(super) fn domain(field: &str, error: &impl fmt::Display) -> Self {
        Self::new(field, Fault::Domain(error.to_string()))
    }

    /// Prepends `parent` to the field's path.
    #[must_use]
    pub(super) fn within(mut self, parent: &str) -> Self {
        self.field = if self.field.is_empty() {
            parent.to_owned()
        } else {
            format!("{parent}.{}", self.field)
        };
        self
    }
}
