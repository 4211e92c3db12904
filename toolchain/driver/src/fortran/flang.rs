//! Runs flang's front end.

use std::fs;
use std::io::{self, Write as _};
use std::path::{Path, PathBuf};
use std::process::{Command, Output, Stdio};

use manyhands_console::failure::Failure;
use manyhands_passes::fortran::{bounds, has_half_precision};
use manyhands_toolchain::dialect::is_feature_test;
use manyhands_toolchain::gfortran::corrections::{self, Corrections};
use manyhands_toolchain::gfortran::statements::{self, PREPROCESS, Statement, decode, encode};
use manyhands_toolchain::gfortran::{Request, Source, submodule_file};

use crate::download::cannot_write;
use crate::journal::Entry;
use crate::{clang, output};

/// A correction may reveal further faults.
const CORRECTED_RUNS_MAX: usize = 6;

/// No option disables this warning. A missing feature is an error anyway.
const NOISE: &[u8] = b"warning: OpenMP support for version";

pub(super) struct Flang<'a> {
    pub(super) program: PathBuf,
    pub(super) request: &'a Request,
    /// The prefixes of the installed libraries.
    pub(super) installed: Vec<PathBuf>,
}

impl Flang<'_> {
    /// A command that reads `source`, or its `corrected` copy, and writes to standard output.
    fn command(&self, source: &Source, corrected: Option<&Path>) -> Command {
        let mut command = Command::new(&self.program);
        command.args(self.request.flang_options(source, corrected.is_some()));
        let own = source.path.with_file_name(".");
        for folder in self.installed.iter().map(|it| it.join("include")).chain([own]) {
            command.arg("-I").arg(folder);
        }
        command.arg(corrected.unwrap_or(&source.path)).args(["-o", "-"]).stdin(Stdio::inherit());
        command
    }

    /// The output of `-E`. Returns `None` after it has shown an error.
    pub(super) fn preprocess(&self, source: &Source) -> io::Result<Option<Vec<u8>>> {
        self.report(self.command(source, None).arg("-E").output()?)
    }

    pub(super) fn statements(&self, source: &Source) -> io::Result<Vec<Statement>> {
        let output = self.command(source, None).args(PREPROCESS).output()?;
        Ok(statements::parse(&decode(&output.stdout)))
    }

    /// Writes the module files, and returns the IR. Returns `None` after it has shown an error.
    pub(super) fn compile(
        &self,
        source: &Source,
        scratch: &Path,
    ) -> Result<Option<Vec<u8>>, Failure> {
        let Some(ir) = self.report(self.run_with_corrections(source, scratch)?)? else {
            return Ok(None);
        };
        if has_half_precision(&String::from_utf8_lossy(&ir)) {
            let problem = "a REAL would have 16 bits, but has 32 with gfortran";
            return Err(Failure::failed(format!("{}: {problem}", source.path.display()))
                .hint("ask SELECTED_REAL_KIND for at least 4 digits"));
        }
        self.publish_modules(scratch)?;
        Ok(Some(ir))
    }

    fn run_with_corrections(&self, source: &Source, scratch: &Path) -> io::Result<Output> {
        let run = |corrected| self.emit_ir(source, corrected, scratch);
        let copy = scratch.join(source.path.file_name().unwrap_or_default());
        let (mut output, mut statements) = (run(None)?, Vec::new());
        for attempt in 0..CORRECTED_RUNS_MAX {
            let (errors, ir) = (decode(&output.stderr), String::from_utf8_lossy(&output.stdout));
            let corrections = Corrections::find(&errors, &ir, self.request.has_gnu_intrinsics());
            // Standard input cannot be read twice.
            if corrections.is_empty() || !source.path.is_file() {
                break;
            }
            if attempt == 0 {
                statements = self.statements(source)?;
            }
            let before = statements.clone();
            corrections.apply(&mut statements);
            if statements == before && !(attempt == 0 && corrections.has_errors()) {
                break;
            }
            fs::write(&copy, encode(&statements::print(&statements)))?;
            output = run(Some(&copy))?;
        }
        Ok(output)
    }

    fn emit_ir(&self, source: &Source, copy: Option<&Path>, scratch: &Path) -> io::Result<Output> {
        let run = |input, action: &[&str]| {
            self.command(source, input).arg("-module-dir").arg(scratch).args(action).output()
        };
        let path = scratch.join("checked.mlir");
        if self.request.checks_bounds() {
            let first = run(copy, &bounds::EMIT_HLFIR)?;
            if !first.status.success() {
                return Ok(first);
            }
            if let Some(checked) = bounds::check(&String::from_utf8_lossy(&first.stdout)) {
                fs::write(&path, checked)?;
                let second = run(Some(&path), &["-emit-llvm", "-xmlir"])?;
                return Ok(Output { stderr: [first.stderr, second.stderr].concat(), ..second });
            }
            let file = source.path.display();
            clang::warn(&format!("{file}: array bounds are not checked in a file with REAL(10)"));
        }
        run(copy, &["-emit-llvm"])
    }

    /// Shows the diagnostics, and returns standard output if flang has succeeded.
    fn report(&self, Output { status, stdout, stderr }: Output) -> io::Result<Option<Vec<u8>>> {
        let mut lines =
            stderr.split_inclusive(|it| *it == b'\n').filter(|it| !it.starts_with(NOISE));
        lines.try_for_each(|line| io::stderr().write_all(line))?;
        if !status.success() {
            if let Some(hint) = corrections::hint(&decode(&stderr)) {
                clang::remedy(format!("hint: {hint}"));
            }
            Entry::Compiled(is_feature_test(&self.request.rest)).record();
        }
        Ok(status.success().then_some(stdout))
    }

    /// Moves the module files to their folder. An unchanged one keeps its time, as with gfortran.
    fn publish_modules(&self, scratch: &Path) -> Result<(), Failure> {
        for entry in fs::read_dir(scratch)? {
            let (name, staged) =
                entry.map(|it| (it.file_name().display().to_string(), it.path()))?;
            if staged.extension() != Some("mod".as_ref()) {
                continue;
            }
            let bytes = fs::read(&staged)?;
            for name in submodule_file(&name, &decode(&bytes)).into_iter().chain([name]) {
                let path = self.request.module_folder.join(".").join(name);
                if !fs::read(&path).is_ok_and(|it| it == bytes) {
                    output::replace(&path, &bytes, &staged)
                        .map_err(|it| cannot_write(&path, it))?;
                }
            }
        }
        Ok(())
    }
}
