//! Checks that the input files of one unit fit into one folder tree.

use std::collections::BTreeSet;

use super::error::{DependencyError, ManifestError, StageError};
use crate::base::limits::INPUTS_MAX;
use crate::base::path;

/// Starts the name under which a named input is sent to a worker. The standard input is sent as
/// [`STDIN`].
pub const SENT_PREFIX: &str = "in/";
/// See [`SENT_PREFIX`].
pub const STDIN: &str = "stdin";

/// The paths of a unit's inputs.
#[derive(Clone, Debug, Default)]
pub struct InputPaths(BTreeSet<String>);

impl InputPaths {
    /// Adds the path of a file.
    ///
    /// # Errors
    /// If it is unsafe or taken, if it is both a file and a folder, or if there are too many.
    pub fn add(&mut self, path: &str) -> Result<(), ManifestError> {
        let invalid = |source| ManifestError::Path { field: "input.path".to_owned(), source };
        path::check(path).and_then(|()| path::check(&sent_name(Some(path)))).map_err(invalid)?;
        let mut own = path.match_indices('/').map(|(at, _)| &path[..at]).chain([path]);
        let as_folder = format!("{path}/");
        let is_folder = self.0.range(as_folder.clone()..).next();
        let is_folder = is_folder.is_some_and(|other| other.starts_with(&as_folder));
        if let Some(name) =
            own.find(|it| self.0.contains(*it)).or_else(|| is_folder.then_some(path))
        {
            let problem = "would be the path of two inputs of a unit, or of a file and a folder";
            let (name, problem) = (name.to_owned(), problem.to_owned());
            return Err(StageError::Entry { key: "input.path", name, problem }.into());
        }
        self.0.insert(path.to_owned());
        match self.0.len() {
            count if count > INPUTS_MAX => Err(DependencyError::FanIn(count as u64).into()),
            _ => Ok(()),
        }
    }
}

/// The name under which the input at `path`, or the standard input, is sent to a worker.
#[must_use]
pub fn sent_name(path: Option<&str>) -> String {
    path.map_or_else(|| STDIN.to_owned(), |path| format!("{SENT_PREFIX}{path}"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_path_cannot_be_taken_twice_or_be_both_file_and_folder() {
        let mut paths = InputPaths::default();
        for path in ["a/b", "a-b", "a/c/d", "ab"] {
            assert_eq!(paths.add(path), Ok(()), "{path}");
        }
        for path in ["a/b", "a", "a/c", "a/b/c", "../a", ""] {
            assert!(paths.add(path).is_err(), "{path}");
        }
    }
}
