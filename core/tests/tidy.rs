//! Checks the whole repository against the mechanical conventions of CONTRIBUTING.md.
#![expect(
    clippy::disallowed_methods,
    reason = "the core does no I/O, but this test reads the repository"
)]

use std::collections::BTreeSet;
use std::ffi::OsStr;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::{env, fs};

use self::uses::Modules;

mod names;
mod uses;

const LINES_MAX: usize = 500;
const COLUMNS_MAX: usize = 100;
const TOP_LEVEL_FOLDERS_MAX: usize = 15;

const VAGUE_NAMES: &[&str] =
    &["util", "utils", "common", "helper", "helpers", "misc", "manager", "imp"];

/// The allowed dependencies of the core, direct and transitive.
const CORE_DEPENDENCIES: &[&str] = &[
    "arrayref",
    "arrayvec",
    "blake3",
    "cc",
    "cfg-if",
    "constant_time_eq",
    "cpufeatures",
    "csv-core",
    "find-msvc-tools",
    "libc",
    "manyhands-core",
    "memchr",
    "ppv-lite86",
    "proc-macro2",
    "quote",
    "rand_chacha",
    "rand_core",
    "rustversion",
    "shlex",
    "syn",
    "thiserror",
    "thiserror-impl",
    "unicode-ident",
    "zerocopy",
    "zerocopy-derive",
];

/// A file of the repository, relative to its root.
struct Source {
    path: PathBuf,
    text: String,
}

#[test]
fn rust_files_are_short_and_documented() {
    check(&sources(&["rs"]), |source| {
        let lines = source.text.lines().count();
        if lines > LINES_MAX {
            return Some(format!("{lines} lines; the limit is {LINES_MAX}"));
        }
        (!source.text.starts_with("//!"))
            .then(|| "the file must start with a `//!` comment".to_owned())
    });
}

#[test]
fn file_names_are_specific() {
    check(&sources(&["rs"]), |source| {
        let stem = source.path.file_stem()?.to_str()?;
        if stem == "mod" {
            return Some("write `name.rs` beside `name/`".to_owned());
        }
        VAGUE_NAMES.contains(&stem).then(|| format!("`{stem}` is too vague"))
    });
}

#[test]
fn there_are_no_unfinished_markers() {
    // Concatenated, so that this file does not match.
    let marks = [concat!("TO", "DO"), concat!("FIX", "ME"), concat!("XX", "X")];
    check(&sources(&["rs", "proto", "toml", "py", "c", "h"]), |source| {
        let found = marks.iter().find(|mark| source.text.contains(**mark))?;
        Some(format!("`{found}`: do it, or file it"))
    });
}

#[test]
fn lints_are_silenced_only_with_expect() {
    check(&sources(&["rs"]), |source| {
        // `expect` would fail for generated code that does not trigger the lint.
        let is_generated = source.path.ends_with("proto/src/lib.rs");
        let has_allow = source.text.lines().any(|line| {
            let line = line.trim_start();
            line.starts_with("#[allow(") || line.starts_with("#![allow(")
        });
        let advice = "use `#[expect(lint, reason = \"…\")]`";
        (has_allow && !is_generated).then(|| advice.to_owned())
    });
}

#[test]
fn lines_have_no_trailing_whitespace() {
    check(&sources(&["rs", "proto", "toml"]), |source| {
        let at = source.text.lines().position(|line| line.ends_with([' ', '\t']))?;
        Some(format!("line {} ends with whitespace", at + 1))
    });
}

#[test]
fn lines_fit_in_100_columns() {
    check(&sources(&["rs", "proto", "py", "c", "h", "js"]), |source| {
        let at = source.text.lines().position(|line| line.chars().count() > COLUMNS_MAX)?;
        Some(format!("line {} has more than {COLUMNS_MAX} columns", at + 1))
    });
}

#[test]
fn core_has_only_allowed_dependencies() {
    let found = dependencies("manyhands-core");
    let is_foreign = |name: &&String| !CORE_DEPENDENCIES.contains(&name.as_str());
    let foreign: Vec<&String> = found.iter().filter(is_foreign).collect();
    assert!(foreign.is_empty(), "the core must not depend on {foreign:?}");
}

#[test]
fn coordinator_and_worker_do_not_depend_on_each_other() {
    for (one, other) in [("coordinator", "worker"), ("worker", "coordinator")] {
        let found = dependencies(&format!("manyhands-{one}"));
        let foreign = found.iter().find(|name| name.starts_with(&format!("manyhands-{other}")));
        assert_eq!(foreign, None, "{one} must not depend on {other}");
    }
}

/// The layers of the engine, from the top.
const LAYERS: [&str; 6] = ["commands", "workflow", "trust", "work", "unit", "state"];

#[test]
fn engine_layers_use_only_lower_layers() {
    let layer = |name: &str| LAYERS.iter().position(|layer| *layer == name);
    let is_in_engine = |source: &Source| source.path.starts_with("core/src/engine");
    let files: Vec<Source> = sources(&["rs"]).into_iter().filter(is_in_engine).collect();
    check(&files, |source| {
        let inside = source.path.strip_prefix("core/src/engine").ok()?;
        let own = layer(inside.iter().next()?.to_str()?)?;
        let mut used = source.text.split("crate::engine::").skip(1);
        used.find_map(|rest| layer(rest.split("::").next()?).filter(|used| *used < own))
            .map(|above| format!("uses `{}`, which is above it", LAYERS[above]))
    });
}

/// Sibling modules, each with its descendants, must not form a cycle; nor must a module and its
/// children. Declaring or re-exporting a child is not a use of it, but naming its items or calling
/// its methods is. Tests are exempt.
#[test]
fn no_crate_has_import_cycles() {
    let files = sources(&["rs"]);
    let is_root = |path: &&PathBuf| path.ends_with("lib.rs") || path.ends_with("main.rs");
    let roots = files.iter().map(|source| &source.path).filter(is_root);
    let mut cycles = Vec::new();
    for folder in roots.filter_map(|root| root.parent()) {
        let found = modules(&files, folder).cycles().into_iter();
        cycles.extend(found.map(|(at, uses)| format!("{} [{at}] {uses:?}", folder.display())));
    }
    assert!(cycles.is_empty(), "\n{}", cycles.join("\n").replace('"', ""));
}

/// The modules of the crate whose root is in `folder`, without its tests.
fn modules(files: &[Source], folder: &Path) -> Modules {
    let mut modules = Modules::default();
    let is_test = |name: &OsStr| name == "tests" || name == "conformance";
    for source in files {
        let Ok(inside) = source.path.with_extension("").strip_prefix(folder).map(Path::to_owned)
        else {
            continue;
        };
        if !source.path.with_extension("").iter().any(is_test) {
            let names = inside.iter().map(|name| name.to_str().unwrap().to_owned());
            modules.add(names.filter(|name| name != "lib").collect(), &source.text);
        }
    }
    modules
}

/// The paths in `compat.rs` are for other people's code. Inside the core they would also hide an
/// import cycle from the test above.
#[test]
fn the_core_is_imported_by_its_current_paths() {
    let lib = fs::read_to_string(root().join("core/src/lib.rs")).unwrap();
    check(&sources(&["rs"]), |source| {
        let is_inside = source.path.starts_with("core/src");
        let name = if is_inside { "crate" } else { "manyhands_core" };
        // A macro is exported at the root, wherever it is defined.
        let is_old =
            |it: &&str| *it != "store_conformance" && !lib.contains(&format!("pub mod {it};"));
        let prefix = format!("{name}::");
        let paths = source.text.split(&prefix).skip(1);
        let mut modules =
            paths.filter_map(|path| path.split(|c: char| !c.is_alphanumeric() && c != '_').next());
        let old =
            modules.find(is_old).filter(|_| !source.path.ends_with("core/tests/compat.rs"))?;
        Some(format!("`{prefix}{old}` is not a module of `core/src/lib.rs`"))
    });
}

#[test]
fn architecture_table_lists_the_top_level_folders_and_crates() {
    let listed = listed_folders();
    let files = sources(&["rs", "toml", "md"]);
    let top_level = files.iter().filter_map(|it| it.path.parent()?.iter().next().map(Path::new));
    assert!(top_level.clone().collect::<BTreeSet<_>>().len() <= TOP_LEVEL_FOLDERS_MAX);
    let manifests = files.iter().filter(|it| it.path.ends_with("Cargo.toml"));
    let crates = manifests.filter_map(|it| it.path.parent());
    let crates = crates.filter(|it| *it != Path::new("") && !it.starts_with("tasks"));
    let missing: BTreeSet<_> = top_level.chain(crates).filter(|it| !listed.contains(*it)).collect();
    let stale: Vec<_> = listed.iter().filter(|folder| !root().join(folder).is_dir()).collect();
    assert!(missing.is_empty() && stale.is_empty(), "missing: {missing:?}, stale: {stale:?}");
}

/// Fails with the problem that `complain` finds in each file, if any.
fn check(sources: &[Source], complain: impl Fn(&Source) -> Option<String>) {
    assert!(!sources.is_empty(), "no sources were found");
    let complaint =
        |source: &Source| Some(format!("{}: {}", source.path.display(), complain(source)?));
    let complaints: Vec<String> = sources.iter().filter_map(complaint).collect();
    assert!(complaints.is_empty(), "\n{}", complaints.join("\n"));
}

fn root() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).parent().unwrap().to_path_buf()
}

/// Every file with one of these extensions that belongs to the repository.
fn sources(extensions: &[&str]) -> Vec<Source> {
    let mut found = Vec::new();
    collect(&root(), extensions, &mut found);
    found.sort_by(|a, b| a.path.cmp(&b.path));
    found
}

/// The folders in the layout table of ARCHITECTURE.md.
fn listed_folders() -> BTreeSet<PathBuf> {
    let page = fs::read_to_string(root().join("ARCHITECTURE.md")).unwrap();
    let cells = page.lines().filter_map(|row| row.strip_prefix("| `")?.split_once("/` |"));
    cells.map(|(folder, _)| folder.into()).collect()
}

/// Whether a top-level folder is the repository's, unlike `vendor` or a user's jobs. An archive of
/// the sources has no Git index, so the layout table counts too.
fn is_ours(name: &str) -> bool {
    let is_tracked = || {
        let git = Command::new("git").args(["ls-files", "--", name]).current_dir(root()).output();
        git.is_ok_and(|output| !output.stdout.is_empty())
    };
    listed_folders().iter().any(|folder| folder.starts_with(name)) || is_tracked()
}

fn collect(folder: &Path, extensions: &[&str], found: &mut Vec<Source>) {
    for entry in fs::read_dir(folder).unwrap() {
        let path = entry.unwrap().path();
        let name = path.file_name().and_then(|name| name.to_str()).unwrap_or_default();
        if path.is_dir() {
            let is_foreign =
                name.starts_with('.') || name == "target" || (folder == root() && !is_ours(name));
            if !is_foreign {
                collect(&path, extensions, found);
            }
            continue;
        }
        let extension =
            path.extension().and_then(|extension| extension.to_str()).unwrap_or_default();
        if extensions.contains(&extension) {
            let text = fs::read_to_string(&path).unwrap();
            let path = path.strip_prefix(root()).unwrap().to_path_buf();
            found.push(Source { path, text });
        }
    }
}

/// The names of a package's transitive dependencies.
fn dependencies(package: &str) -> BTreeSet<String> {
    let cargo = env::var("CARGO").unwrap_or_else(|_| "cargo".to_owned());
    let output = Command::new(cargo)
        .args(["tree", "--edges", "normal,build", "--prefix", "none"])
        .args(["--format", "{p}", "--package", package])
        .current_dir(root())
        .output()
        .unwrap();
    let message = String::from_utf8_lossy(&output.stderr);
    assert!(output.status.success(), "cargo tree failed: {message}");
    let listing = String::from_utf8(output.stdout).unwrap();
    listing.lines().filter_map(|line| line.split(' ').next()).map(str::to_owned).collect()
}
