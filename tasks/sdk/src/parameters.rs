//! The parameters of a work unit: the `args` of the job file, placeholders filled in.

use std::fmt::Display;
use std::str::FromStr;

use crate::Failure;

/// A unit's parameters in order, without the program name.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Parameters(Vec<String>);

impl Parameters {
    /// Returns the parameters that the worker, or the shell in a native run, passed to the program.
    #[must_use]
    pub fn of_this_run() -> Self {
        Self(std::env::args().skip(1).collect())
    }

    /// Parses the parameter at the zero-based `index`. `name` is used in error messages.
    ///
    /// # Errors
    /// If the parameter is missing or cannot be parsed as a `T`.
    pub fn required<T>(&self, index: usize, name: &str) -> Result<T, Failure>
    where
        T: FromStr,
        T::Err: Display,
    {
        let text = self
            .0
            .get(index)
            .ok_or_else(|| Failure::new(format!("parameter {name} is missing: give it in args")))?;
        text.parse().map_err(|error| Failure::new(format!("parameter {name} is {text:?}: {error}")))
    }

    /// Returns all parameters as strings.
    #[must_use]
    pub fn as_slice(&self) -> &[String] {
        &self.0
    }
}

impl From<Vec<String>> for Parameters {
    fn from(values: Vec<String>) -> Self {
        Self(values)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn parameters(values: &[&str]) -> Parameters {
        values.iter().map(|&value| value.to_owned()).collect::<Vec<_>>().into()
    }

    #[test]
    fn a_parameter_is_parsed() {
        assert_eq!(parameters(&["4423"]).required::<u32>(0, "p"), Ok(4423));
    }

    #[test]
    fn error_names_the_missing_parameter() {
        let failure = parameters(&[]).required::<u32>(0, "p").unwrap_err();
        assert_eq!(failure.to_string(), "parameter p is missing: give it in args");
    }

    #[test]
    fn error_quotes_the_invalid_parameter() {
        let failure = parameters(&["x"]).required::<u32>(0, "p").unwrap_err();
        assert_eq!(failure.to_string(), "parameter p is \"x\": invalid digit found in string");
    }
}
