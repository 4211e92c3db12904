//! Writes the Makefile rules of `-M` and `-MD`, which flang lacks.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

use super::lines::marked_file;
use super::statements::{Statement, encode};
use super::{OPENMP_HEADER, Request, Source};
use crate::options::arguments::output;

/// The file for the rule of `source`, or `-` for standard output. `None` if no option asks for one.
#[must_use]
pub fn file(request: &Request, source: &Source) -> Option<PathBuf> {
    let default = match request.last("-M -MM -MD -MMD")? {
        "-M" | "-MM" => output(&request.rest).unwrap_or_else(|| "-".into()),
        _ => object(request, source).with_extension("d"),
    };
    Some(request.last("-MF*").map_or(default, |it| it["-MF".len()..].into()))
}

fn object(request: &Request, source: &Source) -> PathBuf {
    let named = output(&request.rest).filter(|_| !request.has("-M -MM"));
    named.unwrap_or_else(|| {
        Path::new(source.path.file_name().unwrap_or_default()).with_extension("o")
    })
}

/// The rule by which the object and the modules depend on the included files and the used modules.
/// `text` is the expanded source, with its line markers.
#[must_use]
pub fn rule(request: &Request, source: &Source, text: &str, statements: &[Statement]) -> String {
    let files = text.lines().filter_map(marked_file).chain(statements.iter().map(|it| &*it.file));
    let files = files.map(|it| escaped(Path::new(&*String::from_utf8_lossy(&encode(it)))));
    let (mut modules, mut inputs): (_, BTreeSet<_>) = (BTreeSet::new(), files.collect());
    for statement in statements {
        let words = statement.words();
        match words.iter().map(String::as_str).collect::<Vec<_>>()[..] {
            _ if statement.is_assignment() && !statement.text.contains("=>") => {}
            ["module", name] => {
                modules.insert(escaped(&request.module_folder.join(format!("{name}.mod"))));
            }
            ["use", "non_intrinsic", name, ..] | ["use" | "submodule", name, ..] => {
                inputs.extend(request.find(source, &format!("{name}.mod")).as_deref().map(escaped));
            }
            _ => {}
        }
    }
    let own = escaped(&source.path);
    inputs.retain(|it| *it != own && !modules.contains(it) && !it.ends_with(OPENMP_HEADER));
    let target = request.last("-MT* -MQ*").map(|it| it["-MT".len()..].to_owned());
    let target = target.unwrap_or_else(|| escaped(&object(request, source)));
    let words = [target].into_iter().chain(modules).chain([":".into(), own]).chain(inputs.clone());
    let phony = inputs.iter().filter(|_| request.has("-MP")).map(|it| format!("{it}:\n"));
    [words.collect::<Vec<_>>().join(" ") + "\n"].into_iter().chain(phony).collect()
}

fn escaped(path: &Path) -> String {
    let path: PathBuf = path.strip_prefix(".").unwrap_or(path).components().collect();
    path.to_string_lossy().replace(' ', "\\ ").replace('#', "\\#").replace('$', "$$")
}
