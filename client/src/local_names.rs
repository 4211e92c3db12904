//! Maps output names to file names that are valid and distinct on this operating system.

use std::env::consts::OS;

use manyhands_core::base::windows_names::WindowsNames;

/// The local names assigned so far within one folder.
#[derive(Debug, Default)]
pub struct LocalNames(WindowsNames);

impl LocalNames {
    /// Returns the local path for a relative, `/`-separated path.
    pub fn get(&mut self, path: &str) -> String {
        self.get_for_os(OS, path)
    }

    fn get_for_os(&mut self, system: &str, path: &str) -> String {
        match system {
            "windows" => self.0.get(path),
            // macOS allows every name, but ignores case: only a colliding name changes.
            "macos" => {
                let distinct = self.0.get(path);
                let collides = distinct != WindowsNames::default().get(path);
                if collides { distinct } else { path.to_owned() }
            }
            _ => path.to_owned(),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn outputs_that_differ_only_in_case_get_separate_files() {
        let paths = ["A.txt", "a.txt", "aux.csv", "D/x", "d/x"];
        for (system, expected) in [
            ("linux", paths),
            ("macos", ["A.txt", "a~2.txt", "aux.csv", "D/x", "d~2/x"]),
            ("windows", ["A.txt", "a~2.txt", "%61ux.csv", "D/x", "d~2/x"]),
        ] {
            let mut names = LocalNames::default();
            assert_eq!(paths.map(|path| names.get_for_os(system, path)), expected, "{system}");
        }
    }
}
