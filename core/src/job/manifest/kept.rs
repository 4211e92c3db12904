//! Patterns that select which output files a job keeps.

/// Whether `written`, a name, a pattern or a folder, stands for the file at `path`.
///
/// In a pattern `*` and `?` stand for any characters and for one of a name, and `**` for any folders. Of a folder all
/// files below it are kept.
#[must_use]
pub fn stands_for(written: &str, path: &str) -> bool {
    let (parts, names): (Vec<&str>, Vec<&str>) =
        (written.split('/').collect(), path.split('/').collect());
    // So many names were passed by the parts before; of several ways the pattern may go any.
    let mut passed = vec![false; names.len() + 1];
    passed[0] = true;
    for part in parts {
        let before = std::mem::replace(&mut passed, vec![false; names.len() + 1]);
        for at in 0..=names.len() {
            passed[at] = match part {
                "**" => before[..=at].contains(&true),
                _ => at > 0 && before[at - 1] && is_like(part, names[at - 1]),
            };
        }
    }
    // What is left lies below a folder that was named.
    passed[1..].contains(&true)
}

/// Whether a text says which files are kept by a pattern.
#[must_use]
pub fn is_pattern(written: &str) -> bool {
    written.contains(['*', '?'])
}

/// Whether a name matches a part of a pattern. Of several stars only the last one can take more, so this is quick.
fn is_like(part: &str, name: &str) -> bool {
    let (part, name): (Vec<char>, Vec<char>) = (part.chars().collect(), name.chars().collect());
    let (mut at, mut to, mut star) = (0, 0, None);
    while to < name.len() {
        match part.get(at) {
            Some('*') => {
                star = Some((at, to));
                at += 1;
            }
            Some(wanted) if *wanted == '?' || *wanted == name[to] => (at, to) = (at + 1, to + 1),
            _ => match &mut star {
                Some((from, taken)) => {
                    *taken += 1;
                    (at, to) = (*from + 1, *taken);
                }
                None => return false,
            },
        }
    }
    part[at..].iter().all(|rest| *rest == '*')
}

/// The name of what a program printed.
pub const STDOUT: &str = "stdout";

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn names_patterns_and_folders_stand_for_files() {
        for (written, path, stands) in [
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
            assert_eq!(stands_for(written, path), stands, "{written} for {path}");
        }
    }

    #[test]
    fn many_stars_take_no_time() {
        assert!(!stands_for(&"*a".repeat(100), &"a".repeat(90)));
        assert!(!stands_for(&format!("{}c", "**/".repeat(80)), &"b/".repeat(99)));
    }
}
