//! Corrected copies of the sources, and further options, with which clang accepts what GCC does.

use std::collections::btree_map::Entry;
use std::collections::{BTreeMap, BTreeSet};
use std::ffi::OsString;
use std::fs;
use std::io::{self, Write as _};
use std::path::PathBuf;
use std::process::Command;

use manyhands_toolchain::common_symbols;
use manyhands_toolchain::diagnostics::Findings;
use manyhands_toolchain::diagnostics::linker::{preempted_objects, true_signatures};
use manyhands_toolchain::internal::interposed;
use tempfile::TempDir;

/// An adapter for a `main` with three parameters, since the startup code passes only two. It is
/// valid as both C and C++.
const MAIN_ADAPTER: &str = r#"
extern char **environment __asm__("environ");
int own_main(int, char **, char **) __asm__("main");
int adapter(int, char **) __asm__("__main_argc_argv");
int adapter(int count, char **arguments) { return own_main(count, arguments, environment); }
"#;

/// The corrections for all runs of clang so far.
pub(crate) struct Corrections {
    scratch: TempDir,
    /// The corrected text of each file.
    sources: BTreeMap<String, Vec<u8>>,
    /// Groups of options.
    options: Vec<Vec<OsString>>,
    /// The objects that must precede the archives.
    early_objects: BTreeSet<OsString>,
    /// The objects of shared libraries that the program replaces, each with one of the symbols.
    replaced_objects: BTreeMap<OsString, String>,
    /// The search path of the installed libraries.
    libraries: Vec<OsString>,
}

impl Corrections {
    pub(crate) fn new(libraries: Vec<OsString>) -> io::Result<Self> {
        Ok(Self {
            scratch: tempfile::tempdir()?,
            sources: BTreeMap::new(),
            options: Vec::new(),
            early_objects: BTreeSet::new(),
            replaced_objects: BTreeMap::new(),
            libraries,
        })
    }

    /// Adds the corrections for a run with the earlier ones. Returns whether any is new.
    pub(crate) fn add(&mut self, findings: &Findings) -> io::Result<bool> {
        let mut is_changed = false;
        let mut fixes: Vec<_> = findings.fixes.iter().rev().collect();
        // A template gets one fix per instantiation. Apply one; any remaining mismatch is reported.
        fixes.dedup_by(|one, other| one.is_at_same_place(other));
        for group in fixes.chunk_by(|one, other| one.file == other.file) {
            let apply = |source: &mut Vec<u8>| group.iter().for_each(|fix| _ = fix.apply(source));
            is_changed |= self.edit(&group[0].file, apply);
        }
        for (file, rewrite) in &findings.rewrites {
            is_changed |= self.edit(file, |source| *source = rewrite.apply(source));
        }
        for header in &findings.headers {
            is_changed |= self.add_options(include_options(header).into());
        }
        for option in &findings.options {
            is_changed |= self.add_options(vec![option.into()]);
        }
        if !findings.prototypes.is_empty() {
            let prototypes: Vec<&str> = findings.prototypes.iter().copied().collect();
            let text = format!("#ifndef __cplusplus\n{}\n#endif\n", prototypes.join("\n"));
            is_changed |= self.add_options(include_options(cached_header(&text)?).into());
        }
        if findings.has_main_with_environment {
            let adapter = self.scratch.path().join("main-adapter.c");
            fs::write(&adapter, MAIN_ADAPTER)?;
            is_changed |= self.add_options(vec![adapter.into()]);
        }
        Ok(is_changed)
    }

    /// Declares the functions that the linker's `diagnostics` name. Returns whether that is new.
    pub(crate) fn add_signatures(&mut self, diagnostics: &str) -> io::Result<bool> {
        let Some(assembly) = true_signatures(diagnostics) else { return Ok(false) };
        let path = self.scratch.path().join("signatures.s");
        if !path.exists() {
            fs::write(&path, assembly)?;
        }
        // The assembler would call the user's preprocessor options unused.
        Ok(self.add_options(vec![path.into(), "-Qunused-arguments".into()]))
    }

    /// Moves objects before the archives that define their symbols. Returns whether that is new.
    pub(crate) fn add_link_order(&mut self, diagnostics: &str, arguments: &[OsString]) -> bool {
        let known = self.early_objects.len();
        let objects = preempted_objects(diagnostics).map(OsString::from);
        self.early_objects.extend(objects.filter(|it| arguments.contains(it)));
        self.early_objects.len() > known
    }

    /// Prefers the program's definitions to those of shared libraries. Returns whether that is new.
    pub(crate) fn add_replacements(&mut self, diagnostics: &str, arguments: &[OsString]) -> bool {
        let known = self.replaced_objects.len();
        let objects = interposed(diagnostics).map(|(symbol, it)| (it.into(), symbol.to_owned()));
        self.replaced_objects.extend(objects.filter(|(it, _)| arguments.contains(it)));
        self.replaced_objects.len() > known
    }

    /// A warning if the program has replaced more of a shared library than its `main`.
    pub(super) fn replacement_warning(&self) -> Option<String> {
        let mut symbols = self.replaced_objects.values();
        let symbol = symbols.find(|it| !it.starts_with("__main_") && *it != "main")?;
        Some(format!(
            "both the program and a shared library define `{symbol}`, so the library's file with \
             it is left out. On Linux, a library with hidden symbols would use its own definition"
        ))
    }

    /// Returns whether the search path has changed.
    pub(crate) fn set_libraries(&mut self, libraries: Vec<OsString>) -> bool {
        std::mem::replace(&mut self.libraries, libraries) != self.libraries
    }

    /// Returns whether they are new.
    pub(crate) fn add_options(&mut self, options: Vec<OsString>) -> bool {
        let is_new = !self.options.contains(&options);
        self.options.extend(is_new.then_some(options));
        is_new
    }

    /// Returns whether the text has changed. A file that cannot be read stays as it is.
    fn edit(&mut self, file: &str, edit: impl FnOnce(&mut Vec<u8>)) -> bool {
        let source = match self.sources.entry(file.to_owned()) {
            Entry::Occupied(entry) => entry.into_mut(),
            Entry::Vacant(entry) => {
                let Ok(source) = fs::read(file) else { return false };
                entry.insert(source)
            }
        };
        let before = source.clone();
        edit(source);
        *source != before
    }

    /// The files whose copies differ, each with the numbers of those lines.
    pub(super) fn edited_lines(&self) -> impl Iterator<Item = (&str, Vec<usize>)> {
        self.sources.iter().filter_map(|(file, copy)| {
            let original = fs::read(file).ok()?;
            let pairs = original.split(|it| *it == b'\n').zip(copy.split(|it| *it == b'\n'));
            let lines = (1..).zip(pairs).filter(|(_, (old, new))| old != new).map(|(line, _)| line);
            Some((file.as_str(), lines.collect::<Vec<_>>())).filter(|(_, lines)| !lines.is_empty())
        })
    }

    /// Writes the copies, and returns the corrected `arguments`.
    pub(crate) fn apply(&self, arguments: &[OsString]) -> io::Result<Vec<OsString>> {
        let mut options: Vec<OsString> = Vec::new();
        for (number, (file, source)) in self.sources.iter().enumerate() {
            let copy = self.scratch.path().join(number.to_string());
            fs::write(&copy, source)?;
            let mapping = format!("{file};{}", copy.display());
            options.extend(["-Xclang", "-remap-file", "-Xclang", &mapping].map(OsString::from));
        }
        let kept = arguments.iter().filter(|it| !self.replaced_objects.contains_key(*it));
        let (early, rest) = kept.cloned().partition(|it| self.early_objects.contains(it));
        // If such an object has more that is needed, the link fails for its duplicates.
        let lazy = |object: &OsString| {
            ["-Wl,--error-limit=0,--start-lib".into(), object.clone(), "-Wl,--end-lib".into()]
        };
        let lazy = self.replaced_objects.keys().flat_map(lazy).collect();
        Ok([options, self.options.concat(), early, rest, lazy, self.libraries.clone()].concat())
    }
}

/// Options that emulate `-fcommon` for the compilation with these `arguments`.
pub(crate) fn weak_globals(
    mut clang: Command,
    arguments: &[OsString],
) -> io::Result<Vec<OsString>> {
    // If this compilation fails, it yields no IR; the real compilation then reports the errors.
    let ir = clang.args(arguments).args(common_symbols::PRINT_IR.split(' ')).output()?.stdout;
    let text = common_symbols::header(&String::from_utf8_lossy(&ir));
    if text.is_empty() {
        return Ok(Vec::new());
    }
    Ok(include_options(cached_header(&text)?).into())
}

/// The options that include `header` before each source file.
fn include_options(header: impl Into<OsString>) -> [OsString; 4] {
    ["-Xclang".into(), "-include".into(), "-Xclang".into(), header.into()]
}

/// Writes a header to the cache. It must outlive this run, because dependency files refer to it.
fn cached_header(text: &str) -> io::Result<PathBuf> {
    let cache = manyhands_toolchain::internal::cache().map_err(io::Error::other)?;
    let path = cache.join(format!("header-{}.h", &blake3::hash(text.as_bytes()).to_hex()[..16]));
    if !path.is_file() {
        let mut staged = tempfile::NamedTempFile::new_in(cache)?;
        staged.write_all(text.as_bytes())?;
        staged.persist(&path)?;
    }
    Ok(path)
}
