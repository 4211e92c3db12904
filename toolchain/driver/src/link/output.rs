//! Turns the linker's output into the final module.
//!
//! The linker writes to a temporary folder. Otherwise a killed build would leave an incomplete
//! module, which make would consider up to date.

use std::ffi::OsString;
use std::fs;
use std::io::{self, Write as _};
use std::path::{Path, PathBuf};

use manyhands_console::failure::Failure;
use manyhands_passes::{adapters, argument_order, memory32, optimise, resumable, serial};
use manyhands_prepare::Refusal;
use manyhands_toolchain::arguments::{Plan, inputs, module, output};
use manyhands_toolchain::diagnostics::mismatch_warning;
use manyhands_toolchain::dialect::is_feature_test;
use manyhands_toolchain::short_functions;
use tempfile::{NamedTempFile, TempDir};

use crate::download::files::cannot_write;
use crate::journal;
use crate::link::debug_info;
use crate::messages;
use crate::trial;

/// The output file of a link.
pub(crate) struct Output<'a> {
    args: &'a [OsString],
    path: PathBuf,
    staging: TempDir,
}

impl<'a> Output<'a> {
    /// Returns `None` unless `args` link a regular file, which `-o /dev/null` does not.
    pub(crate) fn new(args: &'a [OsString]) -> io::Result<Option<Self>> {
        let Some(path) = module(args).filter(|it| is_regular(it)) else { return Ok(None) };
        Ok(Some(Self { args, path, staging: tempfile::tempdir()? }))
    }

    /// Where the linker writes. The file has its final name, which the module records.
    pub(crate) fn staged(&self) -> PathBuf {
        self.staging.path().join(self.path.file_name().unwrap_or_default())
    }

    /// Clang's options that redirect the output, but keep the target of a dependency file.
    pub(crate) fn options(&self) -> Vec<OsString> {
        let has = |prefixes: &[&str]| {
            let mut texts = self.args.iter().map(|it| it.to_string_lossy());
            texts.any(|text| prefixes.iter().any(|it| text.starts_with(it)))
        };
        let mut options = vec!["-o".into(), self.staged().into()];
        if has(&["-MD", "-MMD", "-Wp,-MD", "-Wp,-MMD"]) && !has(&["-MT", "-MQ"]) {
            options.extend([
                "--start-no-unused-arguments".into(),
                "-MQ".into(),
                self.path.clone().into(),
                "--end-no-unused-arguments".into(),
            ]);
        }
        options
    }

    /// Lowers and validates the linked module, and moves it to the output path.
    pub(crate) fn finish(self, plan: &Plan) -> Result<(), Failure> {
        let (staged, is_feature_test) = (self.staged(), is_feature_test(self.args));
        // `-###` links nothing.
        if !staged.is_file() {
            return Ok(());
        }
        let mut bytes = fs::read(&staged)?;
        let is_module = bytes.starts_with(b"\0asm");
        if is_module {
            let refused = |refusal| Failure::failed(format!("{}: {refusal}", self.path.display()));
            bytes = lowered(bytes, plan.program.is_some(), is_feature_test).map_err(refused)?;
            resumable::mark_for_sparse_polls(&mut bytes, short_functions::NAMES);
            if plan.is_trial {
                bytes = trial::runnable(&bytes)?;
            }
        }
        self.publish(&bytes).map_err(|error| cannot_write(&self.path, error))?;
        if is_module && !is_feature_test {
            journal::Entry::Linked(std::path::absolute(&self.path)?).record();
        }
        Ok(())
    }

    /// Copies clang's other outputs, such as a dependency file, then replaces the file atomically.
    fn publish(&self, bytes: &[u8]) -> io::Result<()> {
        for entry in fs::read_dir(&self.staging)? {
            let entry = entry?;
            if entry.path() != self.staged() {
                fs::copy(entry.path(), self.path.with_file_name(entry.file_name()))?;
            }
        }
        replace(&self.path, bytes, &self.staged())
    }
}

/// Refuses an output file that is one of the sources, as gcc does.
pub(crate) fn protect_sources(args: &[OsString]) -> Result<(), Failure> {
    let Some(target) = output(args).and_then(|it| it.canonicalize().ok()) else { return Ok(()) };
    // A partial link may update an object.
    let mut words = args.iter().filter_map(|it| it.to_str()).flat_map(|it| it.split(','));
    let is_partial = words.any(|it| it == "-r" || it == "--relocatable");
    for path in inputs(args).filter(|it| !is_partial || it.extension().is_none_or(|it| it != "o")) {
        if path.is_file() && path.canonicalize().is_ok_and(|it| it == target) {
            let problem = format!("the output would overwrite the source {}", path.display());
            return Err(Failure::failed(problem).hint("name another file after -o"));
        }
    }
    Ok(())
}

/// Replaces the file at `path` atomically. It gets the permissions of the file `model`.
pub(crate) fn replace(path: &Path, bytes: &[u8], model: &Path) -> io::Result<()> {
    if !is_regular(path) {
        return fs::write(path, bytes);
    }
    let mut file = NamedTempFile::new_in(path.parent().unwrap_or_else(|| Path::new(".")))?;
    file.write_all(bytes)?;
    // Some file systems have no permissions.
    drop(file.as_file().set_permissions(fs::metadata(model)?.permissions()));
    file.persist(path)?;
    Ok(())
}

/// Whether an output is an ordinary file, and not a device or standard output.
fn is_regular(path: &Path) -> bool {
    path.as_os_str() != "-" && (path.is_file() || !path.exists())
}

/// The 32-bit, single-threaded form of a linked module, validated and optimised. A valid module
/// that workers would refuse gets only a warning, because a later tool may change it.
fn lowered(linked: Vec<u8>, has_libc: bool, is_feature_test: bool) -> Result<Vec<u8>, Refusal> {
    let module = debug_info::to_line_table(&linked)?.unwrap_or(linked);
    let module = argument_order::resolve(&module)?.unwrap_or(module);
    let module = adapters::link(&module)?.unwrap_or(module);
    if !is_feature_test {
        for name in adapters::trapping_callees(&module)? {
            messages::warn(&mismatch_warning(name));
        }
    }
    let module = match memory32::lower(&module)? {
        Some(narrow) if has_libc => adapters::link_indirect(&narrow)?.unwrap_or(narrow),
        narrow => narrow.unwrap_or(module),
    };
    let module = serial::lower(&module)?.unwrap_or(module);
    match manyhands_prepare::validate(&module) {
        Err(invalid @ Refusal::Invalid { .. }) => return Err(invalid),
        Err(refusal) if has_libc && !is_feature_test => {
            messages::show(&format!("warning: workers will refuse this program: {refusal}"));
        }
        Ok(()) if has_libc && !is_feature_test => return optimise::optimise(&module),
        Ok(()) | Err(_) => {}
    }
    Ok(module)
}
