//! Patterns that select which output files a job saves.

/// Whether `pattern`, which is a file name, glob or folder, matches the file at `path`.
///
/// Within a name, `*` matches any characters and `?` matches one. `**` matches any folders. A
/// folder matches all files below it.
#[must_use]
pub fn matches(pattern: &str, path: &str) -> bool {
    let (parts, names): (Vec<&str>, Vec<&str>) =
        (pattern.split('/').collect(), path.split('/').collect());
    // `matched[n]`: whether the pattern's parts so far can match the first `n` path components.
    let mut matched = vec![false; names.len() + 1];
    matched[0] = true;
    for part in parts {
        let before = std::mem::replace(&mut matched, vec![false; names.len() + 1]);
        for index in 0..=names.len() {
            matched[index] = match part {
                "**" => before[..=index].contains(&true),
                _ => index > 0 && before[index - 1] && glob_matches(part, names[index - 1]),
            };
        }
    }
    // Any remaining components are below a matched folder.
    matched[1..].contains(&true)
}

#[doc(hidden)]
pub use self::matches as stands_for;

/// Whether `pattern` contains wildcards.
#[must_use]
pub fn is_pattern(pattern: &str) -> bool {
    pattern.contains(['*', '?'])
}

/// The leading folders of `pattern` that have no wildcards, without a final slash.
#[must_use]
pub fn folder(pattern: &str) -> &str {
    let fixed = &pattern[..pattern.find(['*', '?']).unwrap_or(pattern.len())];
    &fixed[..fixed.rfind('/').unwrap_or(0)]
}

/// A file name that `pattern` matches.
#[must_use]
pub fn example(pattern: &str) -> String {
    pattern.replace("**", "x").replace(['*', '?'], "x")
}

/// Whether some file may match both. Between its wildcards, a pattern is assumed to match anything.
#[must_use]
pub fn may_overlap(a: &str, b: &str) -> bool {
    if matches(a, &example(b)) || matches(b, &example(a)) {
        return true;
    }
    let ends = |text| {
        let mut parts = str::split(text, ['*', '?']);
        parts.next().zip(parts.next_back())
    };
    ends(a).zip(ends(b)).is_some_and(|((a_start, a_end), (b_start, b_end))| {
        (a_start.starts_with(b_start) || b_start.starts_with(a_start))
            && (a_end.ends_with(b_end) || b_end.ends_with(a_end))
    })
}

/// Matches one path component against a glob. Only the last `*` backtracks, which keeps this fast.
fn glob_matches(part: &str, name: &str) -> bool {
    let (part, name): (Vec<char>, Vec<char>) = (part.chars().collect(), name.chars().collect());
    let (mut index, mut name_at, mut star) = (0, 0, None);
    while name_at < name.len() {
        match part.get(index) {
            Some('*') => {
                star = Some((index, name_at));
                index += 1;
            }
            Some(expected) if *expected == '?' || *expected == name[name_at] => {
                (index, name_at) = (index + 1, name_at + 1)
            }
            _ => match &mut star {
                Some((from, consumed)) => {
                    *consumed += 1;
                    (index, name_at) = (*from + 1, *consumed);
                }
                None => return false,
            },
        }
    }
    part[index..].iter().all(|rest| *rest == '*')
}

/// The output name of the standard output.
pub const STDOUT: &str = "stdout";

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn names_globs_and_folders_match_files() {
        for (pattern, path, is_match) in [
            ("hits.csv", "hits.csv", true),
            ("hits.csv", "hits.cs", false),
            ("hits.csv", "plots/hits.csv", false),
            ("plots", "plots/a/1.png", true),
            ("plots", "plots2/1.png", false),
            ("*.png", "1.png", true),
            ("*.png", "1.png.txt", false),
            ("*.png", "plots/1.png", false),
            ("plots/*.png", "plots/1.png", true),
            ("run-??.log", "run-07.log", true),
            ("run-??.log", "run-7.log", false),
            ("**/*.png", "1.png", true),
            ("**/*.png", "a/b/1.png", true),
            ("a/**/c", "a/c", true),
            ("a/**/c", "a/b/b/c", true),
            ("a/**/c", "b/c", false),
            ("**", "a/b", true),
            ("*", "a/b", true),
            ("*a*b*", "xxaxxbxx", true),
            ("*a*b*", "xxbxxaxx", false),
            ("größe?", "größen", true),
        ] {
            assert_eq!(matches(pattern, path), is_match, "{pattern} for {path}");
        }
    }

    #[test]
    fn folder_ends_before_the_first_wildcard() {
        let folders = ["index/**", "a/b/c-*/d", "*.fq", "a/file"].map(folder);
        assert_eq!(folders, ["index", "a/b", "", "a"]);
    }

    #[test]
    fn patterns_overlap_unless_their_ends_differ() {
        for (a, b, expected) in [
            ("*.fq", "reads_*", true),
            ("index", "index/*.bwt", true),
            ("part-1", "part-*", true),
            ("*.fq", "*.bam", false),
            ("a/**", "b/**", false),
            ("hits.csv", "*.txt", false),
        ] {
            assert_eq!([may_overlap(a, b), may_overlap(b, a)], [expected; 2], "{a} and {b}");
        }
    }

    #[test]
    fn many_wildcards_do_not_backtrack_exponentially() {
        assert!(!matches(&"*a".repeat(100), &"a".repeat(90)));
        assert!(!matches(&format!("{}c", "**/".repeat(80)), &"b/".repeat(99)));
    }
}
