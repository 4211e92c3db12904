//! Maps the names of a program's files to names that are valid and distinct on Windows.

use std::collections::{BTreeMap, BTreeSet};

/// The names that were assigned below one folder.
#[derive(Debug, Default)]
pub struct WindowsNames {
    /// For each original path, of a folder or a file, its path on Windows.
    assigned: BTreeMap<String, String>,
    /// The assigned paths, in upper case.
    used_uppercase: BTreeSet<String>,
}

impl WindowsNames {
    /// Maps a relative, `/`-separated path. Characters that Windows forbids become `%XX`. A name
    /// that differs from an earlier one only in case gets `~2`, `~3`, … before its extension.
    pub fn get(&mut self, path: &str) -> String {
        if let Some(existing) = self.assigned.get(path) {
            return existing.clone();
        }
        let (folder, name) = match path.rsplit_once('/') {
            Some((folder, name)) => (self.get(folder) + "/", escape(name)),
            None => (String::new(), escape(path)),
        };
        let (stem, extension) = name.split_at(name.rfind('.').unwrap_or(name.len()));
        let (mut candidate, mut number) = (format!("{folder}{name}"), 1_u64);
        while !self.used_uppercase.insert(candidate.to_uppercase()) {
            number += 1;
            candidate = format!("{folder}{stem}~{number}{extension}");
        }
        self.assigned.insert(path.to_owned(), candidate.clone());
        candidate
    }
}

/// Escapes some punctuation, a final dot or space, and device names such as `aux.csv`.
fn escape(name: &str) -> String {
    let stem = name.split('.').next().unwrap_or(name).trim_end().to_ascii_lowercase();
    let port = stem.strip_prefix("com").or_else(|| stem.strip_prefix("lpt"));
    let is_device = ["con", "prn", "aux", "nul", "conin$", "conout$"].contains(&stem.as_str())
        || port.is_some_and(|it| it.chars().count() == 1 && it.chars().all(char::is_numeric));
    let letters = name.char_indices().map(|(at, letter)| {
        let is_refused = "<>\"|?*:\\".contains(letter)
            || letter.is_ascii_control()
            || (at == 0 && is_device)
            || (at + 1 == name.len() && ". ".contains(letter));
        if is_refused { format!("%{:02X}", u32::from(letter)) } else { letter.to_string() }
    });
    letters.collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn assert_names(expected: &[(&str, &str)]) {
        let mut names = WindowsNames::default();
        for (path, on_windows) in expected {
            assert_eq!(names.get(path), *on_windows);
        }
    }

    #[test]
    fn refused_names_are_escaped() {
        assert_names(&[
            ("7/aux.csv", "7/%61ux.csv"),
            ("7/COM1/NUL", "7/%43OM1/%4EUL"),
            ("7/x>3?.txt", "7/x%3E3%3F.txt"),
            (r"..\c:x", "..%5Cc%3Ax"),
            ("7/end./end ", "7/end%2E/end%20"),
            ("7-aux.csv", "7-aux.csv"),
            ("7/com10/auxiliary/ünï", "7/com10/auxiliary/ünï"),
        ]);
    }

    #[test]
    fn colliding_names_are_numbered() {
        assert_names(&[
            ("A.txt", "A.txt"),
            ("a.txt", "a~2.txt"),
            ("a~2.txt", "a~2~2.txt"),
            ("É/x", "É/x"),
            ("É/y", "É/y"),
            ("é", "é~2"),
            ("%61ux", "%61ux"),
            ("aux", "%61ux~2"),
        ]);
    }
}
