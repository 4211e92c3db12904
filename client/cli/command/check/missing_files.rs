//! Finds the files that a program looked for in the sandbox, and that exist on this machine.

use std::path::{Component, Path, PathBuf};

use manyhands_worker::sandbox::Unit;
use toml::Value;

/// The number of files that are named for one unit.
const FILES_MAX: usize = 5;

/// The folders whose files describe a machine, and should not become inputs.
const SYSTEM_FOLDERS: [&str; 5] = ["dev", "etc", "proc", "run", "sys"];

const ADD: &str = "Add this to the job file's `input`:";

/// A warning for each of the `missing` paths that a native run would find. The sandbox's working
/// folder is its root, so a path may also be relative: `job_folder` is searched for those. It is
/// given after a failure, and only then do folders count, which programs often merely probe.
pub(super) fn warnings(missing: &[String], unit: &Unit, job_folder: Option<&Path>) -> Vec<String> {
    let warning = |path: &String| {
        // Below `home` and `tmp`, the C library finds an input only at its second attempt.
        let is_input = |path: &Path| unit.inputs.iter().any(|it| Path::new(it.path()) == path);
        let inside = normalise(path).filter(|it| !is_input(it))?;
        let absolute = Path::new("/").join(path);
        let is_system = SYSTEM_FOLDERS.iter().any(|it| inside.starts_with(it));
        if absolute.is_file() && !is_system {
            return Some(describe(&absolute, &inside, "which the native program can open here"));
        }
        let beside_job = job_folder?.join(path);
        if beside_job.is_file() {
            return Some(describe(Path::new(path), &inside, "which is beside the job file"));
        }
        let folders = [(&*absolute, &*absolute), (&*beside_job, Path::new(path))];
        let (_, folder) = folders.into_iter().find(|it| !is_system && has_files(it.0))?;
        let (name, input) = (folder.display(), folder_input(folder, &inside));
        Some(format!("the sandbox lacks the folder `{name}`. {ADD} {input}"))
    };
    missing.iter().filter_map(warning).take(FILES_MAX).collect()
}

/// The path of an input that the program would get for `path`. In the root, `..` has no effect.
fn normalise(path: &str) -> Option<PathBuf> {
    let mut normal = PathBuf::new();
    for component in Path::new(path).components() {
        match component {
            Component::Normal(name) => normal.push(name),
            Component::ParentDir => _ = normal.pop(),
            Component::CurDir | Component::RootDir | Component::Prefix(_) => {}
        }
    }
    normal.file_name().is_some().then_some(normal)
}

fn has_files(folder: &Path) -> bool {
    folder.read_dir().is_ok_and(|entries| entries.flatten().any(|it| it.path().is_file()))
}

fn quoted(path: &Path) -> Value {
    Value::from(&*path.to_string_lossy())
}

/// The input that puts the files of `folder` into `inside`.
fn folder_input(folder: &Path, inside: &Path) -> String {
    let all = Path::new(&glob::Pattern::escape(&folder.to_string_lossy())).join("*");
    format!("{{ files = {}, path = {} }}", quoted(&all), quoted(inside))
}

fn describe(file: &Path, inside: &Path, place: &str) -> String {
    let input = format!("{{ file = {}, path = {} }}", quoted(file), quoted(inside));
    let text = format!("the sandbox lacks `{}`, {place}. {ADD} {input}", file.display());
    match file.parent().zip(inside.parent()).filter(|it| it.1.file_name().is_some()) {
        Some((folder, inside)) => {
            format!("{text}, or for its folder: {}", folder_input(folder, inside))
        }
        None => text,
    }
}
