//! `manyhands cc --run`: runs a build with our wrappers instead of the host's compilers.

use std::collections::{BTreeSet, VecDeque};
use std::env;
use std::ffi::OsString;
use std::fs::{self, File};
use std::io::{self, Read as _};
use std::path::{Path, PathBuf};
use std::process::{Command, ExitCode};

use manyhands_console::failure::Failure;
use manyhands_console::terminal::Terminal;
use manyhands_toolchain::environment::Variable;

use crate::compiler::TRIAL;
use crate::journal::{self, Entry};
use crate::messages::exit_code;
use crate::trial;

/// The maximum number of warnings and hints that are repeated when the build ends.
const ADVICE_MAX: usize = 20;

/// The maximum number of folder entries to examine when searching for native files.
const ENTRIES_MAX: usize = 20_000;

/// Runs `command` with `variables`, and returns its exit status.
pub(crate) fn run(command: &[OsString], variables: Vec<Variable>) -> Result<ExitCode, Failure> {
    let command = command.strip_prefix(&["--".into()]).unwrap_or(command);
    let Some((program, arguments)) = command.split_first() else {
        return Err(Failure::bad_input("--run needs a command")
            .hint("for example: manyhands cc --run make"));
    };
    let journal = tempfile::NamedTempFile::new()?;
    let mut build = Command::new(program);
    let status =
        build.args(arguments).envs(variables).env(journal::VARIABLE, journal.path()).status();
    let status = status
        .map_err(|error| Failure::failed(format!("cannot run {}: {error}", program.display())))?;
    drop(trial::code_cache(journal.path()).map(fs::remove_dir_all));
    let entries = journal::read(journal.as_file())?;
    for entry in &entries {
        if let Entry::Linked(program) = entry {
            trial::strip_shebang(program)?;
        }
    }
    for line in advice(&entries, status.success()) {
        Terminal::detect().note(&format!("manyhands cc: {line}"));
    }
    Ok(exit_code(status))
}

/// The notes, warnings and hints to print when the build has finished.
fn advice(entries: &BTreeSet<Entry>, has_succeeded: bool) -> Vec<String> {
    let texts = entries.iter().filter_map(|entry| match entry {
        Entry::Warning(text) => Some(text.clone()),
        Entry::Remedy(text) if !has_succeeded => Some(text.clone()),
        _ => None,
    });
    // Remedies sort last, so truncating from the front preserves them.
    let mut lines: Vec<String> = texts.collect();
    if let Some(more @ 1..) = lines.len().checked_sub(ADVICE_MAX) {
        lines.splice(..more, [format!("{more} more warnings are in the build's output")]);
    }
    let notes = entries.iter().filter_map(|entry| match entry {
        Entry::EditedCopy(text) => Some(text.clone()),
        _ => None,
    });
    lines.splice(..0, notes);
    let is_own = |program: &Path| !program.iter().any(|it| it == "CMakeFiles");
    let has_linked = entries.iter().any(|it| matches!(it, Entry::Linked(it) if is_own(it)));
    let is_trial = env::var_os(TRIAL).is_some();
    if !has_succeeded && has_linked && !is_trial && !entries.contains(&Entry::Compiled(false)) {
        lines.push(format!(
            "hint: if the build runs a program that it has just compiled, delete that program and \
             build again with {TRIAL}=1"
        ));
    }
    if entries.is_empty()
        && let Some(native) = native_file(Path::new("."))
    {
        lines.push(format!(
            "warning: nothing was compiled, and {} is a native binary. If it is from an earlier \
             build, run `make clean` or build in a fresh copy of the source",
            native.display()
        ));
    }
    lines
}

/// Searches `root` for an ELF file, examining at most [`ENTRIES_MAX`] entries.
fn native_file(root: &Path) -> Option<PathBuf> {
    let (mut folders, mut budget) = (VecDeque::from([root.to_owned()]), ENTRIES_MAX);
    while let Some(folder) = folders.pop_front() {
        for entry in fs::read_dir(folder).into_iter().flatten().flatten() {
            budget = budget.checked_sub(1)?;
            let (path, kind) = (entry.path(), entry.file_type().ok()?);
            if kind.is_dir() && !entry.file_name().to_string_lossy().starts_with('.') {
                folders.push_back(path);
            } else if kind.is_file() && is_elf(&path).unwrap_or(false) {
                return Some(path);
            }
        }
    }
    None
}

fn is_elf(path: &Path) -> io::Result<bool> {
    let mut magic = [0; 4];
    File::open(path)?.read_exact(&mut magic)?;
    Ok(magic == *b"\x7fELF")
}
