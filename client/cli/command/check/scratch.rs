//! A temporary folder that replaces the sandbox's file system during a native run.

use std::collections::BTreeMap;
use std::fs::{self, File, Metadata};
use std::io::{self, Read as _, Write as _};
use std::path::{Path, PathBuf};
use std::time::{Duration, SystemTime};

use bytes::Bytes;
use manyhands_worker::sandbox::{Input, Unit};
use tempfile::TempDir;

use super::compare::is_binary;

/// The folders below the sandbox's `/`, which is also the working folder.
const FOLDERS: [&str; 4] = ["in", "out", "tmp", "home"];

/// Where the program starts if a file of the job has the name of one of [`FOLDERS`].
const SEPARATE_WORKING_FOLDER: &str = ".work";

/// The modification time of the inputs. A file that still has it is not an output.
const INPUT_TIME: Duration = Duration::from_secs(1_577_836_800);

/// Outputs by their names in the sandbox: `out/PATH` and [`STDOUT`].
pub(super) type Outputs = BTreeMap<String, Bytes>;
pub(super) const STDOUT: &str = "stdout";

/// Converts an output's name in the sandbox to its name in the job file.
pub(super) fn output_name(output: &str) -> &str {
    output.strip_prefix("out/").unwrap_or(output)
}

/// Whether the sandbox's working folder has a subfolder of this name.
pub(super) fn is_folder_name(name: &str) -> bool {
    name == "dev" || FOLDERS.contains(&name)
}

/// Holds copies of a unit's inputs. It is deleted when dropped.
pub(super) struct Scratch {
    /// Contains `root` and the files for standard input and output.
    folder: TempDir,
    root: PathBuf,
    working_folder: PathBuf,
}

/// What the native program has written.
#[derive(Default)]
pub(super) struct DiskUsage {
    pub(super) stdout_bytes: u64,
    pub(super) file_bytes: u64,
    pub(super) files: u64,
}

impl Scratch {
    pub(super) fn new(unit: &Unit, outputs: &[String]) -> io::Result<Self> {
        let folder = tempfile::Builder::new().prefix("manyhands-native-").tempdir()?;
        // Canonical, so that it is what `getcwd` returns.
        let base = if cfg!(unix) { folder.path().canonicalize()? } else { folder.path().into() };
        let root = base.join("root");
        for name in FOLDERS {
            fs::create_dir_all(root.join(name))?;
        }
        let mut names = unit.inputs.iter().map(Input::path).chain(outputs.iter().map(|it| &**it));
        let is_separate = names.any(|name| FOLDERS.contains(&name));
        let working_folder =
            if is_separate { root.join(SEPARATE_WORKING_FOLDER) } else { root.clone() };
        fs::create_dir_all(&working_folder)?;
        for input in &unit.inputs {
            write_input(&root.join("in").join(input.path()), input.bytes())?;
            if !is_in_standard_folder(input.path()) {
                write_input(&root.join(input.path()), input.bytes())?;
            }
            if is_separate {
                write_input(&working_folder.join(input.path()), input.bytes())?;
            }
        }
        fs::write(folder.path().join("stdin"), &unit.stdin)?;
        Ok(Self { folder, root, working_folder })
    }

    pub(super) fn working_folder(&self) -> &Path {
        &self.working_folder
    }

    /// Writes a file into the working folder. It is no output unless the program changes it.
    pub(super) fn add_input(&self, name: &str, bytes: &[u8]) -> io::Result<()> {
        write_input(&self.working_folder.join(name), bytes)
    }

    pub(super) fn stdin(&self) -> io::Result<File> {
        File::open(self.folder.path().join("stdin"))
    }

    pub(super) fn stdout(&self) -> io::Result<File> {
        File::options().create(true).append(true).open(self.folder.path().join(STDOUT))
    }

    /// Redirects absolute paths in an argument or a variable into this folder. This applies to
    /// paths in the sandbox, paths that satisfy `is_output`, and paths that exist only on this
    /// machine. Other text that starts with a slash may not be a path, and is unchanged.
    pub(super) fn map(&self, text: &str, is_output: impl Fn(&str) -> bool) -> String {
        map_paths(text, &self.root.to_string_lossy(), |path| {
            let first = path.split('/').next().unwrap_or_default();
            let exists = [&self.root, Path::new("/")].iter().any(|it| it.join(first).exists());
            !matches!(first, "" | "dev") && (exists || is_output(path))
        })
    }

    /// Undoes [`Self::map`] in text, so that printed paths match those of the sandbox run.
    pub(super) fn unmap(&self, bytes: Vec<u8>) -> Bytes {
        let root = self.root.to_string_lossy();
        let mut matches = memchr::memmem::find_iter(&bytes, root.as_bytes()).peekable();
        if matches.peek().is_none() || is_binary(&bytes) {
            return bytes.into();
        }
        let (mut text, mut copied) = (Vec::with_capacity(bytes.len()), 0);
        for at in matches {
            text.extend_from_slice(&bytes[copied..at]);
            copied = at + root.len();
            if bytes.get(copied) != Some(&b'/') {
                text.push(b'/');
            }
        }
        text.extend_from_slice(&bytes[copied..]);
        text.into()
    }

    /// Measures the folder, and stops counting after `files_max` files.
    pub(super) fn usage(&self, files_max: u64) -> DiskUsage {
        let stdout = self.folder.path().join(STDOUT).metadata();
        let mut usage =
            DiskUsage { stdout_bytes: stdout.map_or(0, |it| it.len()), ..DiskUsage::default() };
        for (_, metadata) in self.written_files() {
            usage.files += 1;
            usage.file_bytes += metadata.len();
            if usage.files > files_max {
                break;
            }
        }
        usage
    }

    /// Reads standard output and the output files. Returns `None` if they exceed `bytes_max`.
    pub(super) fn outputs(
        &self,
        is_output: impl Fn(&str) -> bool,
        bytes_max: u64,
    ) -> io::Result<Option<Outputs>> {
        let mut paths = BTreeMap::new();
        // A link to a file counts as that file, as in the sandbox.
        for (path, _) in self.written_files().filter(|(path, _)| path.is_file()) {
            let parts = path.strip_prefix(&self.root).unwrap_or(&path).iter();
            let name = parts.map(|part| part.to_string_lossy()).collect::<Vec<_>>().join("/");
            if let Some(("out" | SEPARATE_WORKING_FOLDER, name)) = name.split_once('/') {
                paths.insert(name.to_owned(), path);
            } else if !is_in_standard_folder(&name) {
                paths.entry(name).or_insert(path);
            }
        }
        paths.retain(|name, _| is_output(name));
        let files = paths.into_iter().map(|(name, path)| (format!("out/{name}"), path));
        let (mut outputs, mut bytes_left) = (Outputs::new(), bytes_max);
        for (name, path) in files.chain([(STDOUT.to_owned(), self.folder.path().join(STDOUT))]) {
            let mut bytes = Vec::new();
            File::open(path)?.take(bytes_left + 1).read_to_end(&mut bytes)?;
            let Some(left) = bytes_left.checked_sub(bytes.len() as u64) else { return Ok(None) };
            bytes_left = left;
            outputs.insert(name, self.unmap(bytes));
        }
        Ok(Some(outputs))
    }

    /// Lists all files except unchanged inputs. Follows no links, and skips files that a running
    /// program deletes meanwhile.
    fn written_files(&self) -> impl Iterator<Item = (PathBuf, Metadata)> {
        let mut open: Vec<fs::ReadDir> = fs::read_dir(&self.root).into_iter().collect();
        std::iter::from_fn(move || {
            loop {
                let Some(Ok(entry)) = open.last_mut()?.next() else {
                    open.pop();
                    continue;
                };
                let Ok(metadata) = entry.metadata() else { continue };
                if metadata.is_dir() {
                    open.extend(fs::read_dir(entry.path()));
                } else if metadata.modified().ok() != Some(SystemTime::UNIX_EPOCH + INPUT_TIME) {
                    return Some((entry.path(), metadata));
                }
            }
        })
    }
}

fn write_input(path: &Path, bytes: &[u8]) -> io::Result<()> {
    path.parent().map_or(Ok(()), fs::create_dir_all)?;
    let mut file = File::create(path)?;
    file.write_all(bytes)?;
    file.set_modified(SystemTime::UNIX_EPOCH + INPUT_TIME)
}

fn is_in_standard_folder(path: &str) -> bool {
    path.split('/').next().is_some_and(|first| FOLDERS.contains(&first))
}

/// Prefixes `root` to each absolute path in `text` for which `accepts` is true. `accepts` gets the
/// path without its leading slash.
fn map_paths(text: &str, root: &str, accepts: impl Fn(&str) -> bool) -> String {
    const SEPARATORS: [char; 8] = ['=', ':', ',', ';', '@', ' ', '"', '\''];
    let mut mapped = String::new();
    for word in text.split_inclusive(SEPARATORS) {
        let (before, path) = word.split_at(word.find('/').unwrap_or(word.len()));
        // A path may be attached to an option, as in `-o/out/result`.
        let starts_path = before.is_empty() || before.starts_with('-');
        let below_root = path.trim_end_matches(SEPARATORS).strip_prefix('/');
        let is_mapped = starts_path && below_root.is_some_and(&accepts);
        mapped.extend([before, if is_mapped { root } else { "" }, path]);
    }
    mapped
}

#[cfg(test)]
mod tests {
    use super::{is_in_standard_folder, map_paths};

    #[test]
    fn paths_are_found_in_options_and_lists() {
        for (text, mapped) in [
            ("/in/a.txt", "R/in/a.txt"),
            ("--to=/out", "--to=R/out"),
            ("-o/out/x", "-oR/out/x"),
            ("/in/a,/in/b:/tmp", "R/in/a,R/in/b:R/tmp"),
            ("/in/in/out", "R/in/in/out"),
        ] {
            assert_eq!(map_paths(text, "R", is_in_standard_folder), mapped);
        }
        for text in ["", "/", "/input/a", "data/in/a", "./out/a", "http://in/a", "1/2", "/dev/null"]
        {
            assert_eq!(map_paths(text, "R", is_in_standard_folder), text);
        }
    }
}
