//! Runs flang's front end on one source.

use std::fs;
use std::io::{self, Write as _};
use std::path::{Path, PathBuf};
use std::process::{Command, Output};

use manyhands_console::failure::Failure;
use manyhands_passes::fortran::{bounds, has_half_precision};
use manyhands_passes::internal::{may_pad, reshape_in_runtime};
use manyhands_toolchain::dialect::is_feature_test;
use manyhands_toolchain::gfortran::corrections::{self, Corrections};
use manyhands_toolchain::gfortran::statements::{self, PREPROCESS, Statement, decode, encode};
use manyhands_toolchain::gfortran::{OPENMP_HEADER, Request, Source, submodule_file};
use manyhands_toolchain::internal::{Edits, correct_modules};

use crate::download::files::cannot_write;
use crate::link::output;
use crate::messages;

/// A correction may reveal further faults.
const CORRECTED_RUNS_MAX: usize = 6;

/// No option disables this warning. A missing feature is an error anyway.
const NOISE: &[u8] = b"warning: OpenMP support for version";

const FIND_PADDING: [&str; 2] = ["-Wcommon-block-padding", "-fsyntax-only"];

/// The files that flang reads.
const NORMALISED: &str = "normalised.f";
const CORRECTED: &str = "corrected.f";
const EDITED: &str = "edited.mlir";
const HEADERS: &str = "include";

pub(super) struct Flang<'a> {
    pub(super) program: &'a Path,
    pub(super) request: &'a Request,
    pub(super) source: &'a Source,
    pub(super) scratch: PathBuf,
}

impl Flang<'_> {
    /// Compiles the source's expanded `text`. Writes the module files, and returns the IR.
    /// Returns `None` after it has shown an error.
    pub(super) fn compile(&self, text: &str, edits: Edits) -> Result<Option<String>, Failure> {
        fs::create_dir_all(self.scratch.join(HEADERS))?;
        // Its own folder cannot be in the search path: flang would load the intrinsic modules
        // twice. If the header is missing, flang reports that where a program includes it.
        let header = self.include_folder().join(OPENMP_HEADER);
        drop(fs::copy(header, self.scratch.join(HEADERS).join(OPENMP_HEADER)));
        fs::write(self.scratch.join(NORMALISED), encode(text))?;
        let Output { status, stdout, stderr } = self.run_with_corrections(edits)?;
        let mut lines = stderr.split_inclusive(|it| *it == b'\n').filter(|it| !self.is_noise(it));
        lines.try_for_each(|line| io::stderr().write_all(line))?;
        if !status.success() {
            corrections::hint(&decode(&stderr))
                .inspect(|it| messages::remedy(format!("hint: {it}")));
            return Ok(None);
        }
        // The output must not depend on a temporary path.
        let ir = String::from_utf8_lossy(&stdout)
            .replace(&format!("filename: \"{}", self.scratch.display()), "filename: \".");
        if has_half_precision(&ir) {
            let problem = "a REAL would have 16 bits, but has 32 with gfortran";
            return Err(Failure::failed(format!("{}: {problem}", self.source.path.display()))
                .hint("ask SELECTED_REAL_KIND for at least 4 digits"));
        }
        if self.request.has("-fno-align-commons") {
            self.refuse_padding()?;
        }
        self.publish_modules()?;
        Ok(Some(ir))
    }

    /// Fails if a COMMON block has padding, which flang cannot leave out.
    fn refuse_padding(&self) -> Result<(), Failure> {
        let file = if self.scratch.join(CORRECTED).exists() { CORRECTED } else { NORMALISED };
        let warnings = decode(&self.run(file, &FIND_PADDING)?.stderr);
        let Some(line) = warnings.lines().find(|it| it.contains(FIND_PADDING[0])) else {
            return Ok(());
        };
        let problem =
            line.replace("portability: ", "").replace(&format!(" [{}]", FIND_PADDING[0]), "");
        Err(Failure::failed(format!("{problem}, and `-fno-align-commons` is not supported"))
            .hint("put the block's larger types first, or remove the option"))
    }

    /// The folder with flang's intrinsic modules and its OpenMP header.
    pub(super) fn include_folder(&self) -> PathBuf {
        self.program.with_file_name("../include/flang")
    }

    /// The summary of the errors names our copy.
    fn is_noise(&self, line: &[u8]) -> bool {
        let names = |file| {
            line.trim_ascii().ends_with(self.scratch.join(file).as_os_str().as_encoded_bytes())
        };
        line.starts_with(NOISE) || [NORMALISED, CORRECTED].into_iter().any(names)
    }

    /// The statements of the compiled source, with those of its included files.
    pub(super) fn statements(&self) -> io::Result<Vec<Statement>> {
        Ok(statements::parse(&decode(&self.run(NORMALISED, &PREPROCESS)?.stdout)))
    }

    fn run(&self, file: &str, action: &[&str]) -> io::Result<Output> {
        let mut command = Command::new(self.program);
        let options = self.request.flang_options(self.source).into_iter();
        command.args(options.filter(|it| it != "-w" || action != FIND_PADDING));
        command.arg("-I").arg(self.scratch.join(HEADERS));
        command.args((file == CORRECTED).then_some("-ffixed-line-length=none"));
        command.arg("-module-dir").arg(&self.scratch).args(action);
        command.arg(self.scratch.join(file)).args(["-o", "-"]).output()
    }

    /// Also reports the corrections, together with the earlier `edits`.
    fn run_with_corrections(&self, mut edits: Edits) -> io::Result<Output> {
        let (mut output, mut statements) = (self.emit_ir(NORMALISED)?, Vec::new());
        let mut original = Vec::new();
        for attempt in 0..CORRECTED_RUNS_MAX {
            let (errors, ir) = (decode(&output.stderr), String::from_utf8_lossy(&output.stdout));
            let corrections = Corrections::find(&errors, &ir, self.request.has_gnu_intrinsics());
            if corrections.is_empty() {
                break;
            }
            if attempt == 0 {
                original = self.statements()?;
                statements.clone_from(&original);
            }
            let before = statements.clone();
            corrections.apply(&mut statements);
            if statements == before && !(attempt == 0 && corrections.has_errors()) {
                break;
            }
            fs::write(self.scratch.join(CORRECTED), encode(&statements::print(&statements)))?;
            output = self.emit_ir(CORRECTED)?;
        }
        if !is_feature_test(&[self.source.path.clone().into()]) {
            edits.add_corrected(&original, &statements);
            for (file, lines) in edits.files() {
                messages::note_edited_copy(&String::from_utf8_lossy(&encode(file)), &lines);
            }
        }
        Ok(output)
    }

    fn emit_ir(&self, file: &str) -> io::Result<Output> {
        if self.request.checks_bounds() {
            if let Some(output) = self.emit_edited_ir(file, bounds::check)? {
                return Ok(output);
            }
            let path = self.source.path.display();
            messages::warn(&format!(
                "{path}: array bounds are not checked in a file with REAL(10)"
            ));
        }
        let output = self.run(file, &["-emit-llvm"])?;
        if !may_pad(&String::from_utf8_lossy(&output.stdout)) {
            return Ok(output);
        }
        let faster = self.emit_edited_ir(file, reshape_in_runtime)?;
        Ok(faster.filter(|it| it.status.success()).unwrap_or(output))
    }

    /// Compiles `file` by way of its HLFIR. Returns `None` if `edit` does.
    fn emit_edited_ir(
        &self,
        file: &str,
        edit: fn(&str) -> Option<String>,
    ) -> io::Result<Option<Output>> {
        let first = self.run(file, &bounds::EMIT_HLFIR)?;
        if !first.status.success() {
            return Ok(Some(first));
        }
        let Some(edited) = edit(&String::from_utf8_lossy(&first.stdout)) else { return Ok(None) };
        fs::write(self.scratch.join(EDITED), edited)?;
        let second = self.run(EDITED, &["-emit-llvm"])?;
        Ok(Some(Output { stderr: [first.stderr, second.stderr].concat(), ..second }))
    }

    /// Moves the module files to their folder. An unchanged one keeps its time, as with gfortran.
    fn publish_modules(&self) -> Result<(), Failure> {
        let mut paths = Vec::new();
        for entry in fs::read_dir(&self.scratch)? {
            paths.extend(Some(entry?.path()).filter(|it| it.extension() == Some("mod".as_ref())));
        }
        let mut files = paths.iter().map(fs::read).collect::<io::Result<Vec<_>>>()?;
        correct_modules(&mut files);
        for (staged, bytes) in paths.into_iter().zip(files) {
            let name = staged.file_name().unwrap_or_default().display().to_string();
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
