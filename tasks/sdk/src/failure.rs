//! The error type of step programs.

/// An error message for the scientist. `?` converts any [`std::error::Error`] into a `Failure`.
///
/// It does not implement that trait itself, because the blanket `From` implementation would then
/// conflict with `From<T> for T`.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Failure(String);

impl Failure {
    /// Creates a failure. The message should be in lower case and say what to change.
    pub fn new(message: impl Into<String>) -> Self {
        Self(message.into())
    }
}

impl std::fmt::Display for Failure {
    fn fmt(&self, formatter: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        formatter.write_str(&self.0)
    }
}

impl<E: std::error::Error> From<E> for Failure {
    fn from(error: E) -> Self {
        Self(error.to_string())
    }
}
