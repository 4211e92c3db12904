//! Runs clang and acts on its diagnostics: recompiles with corrections for code that works only on
//! x86-64, and adds advice.

use std::ffi::OsString;
use std::io::{self, BufRead as _, BufReader, IsTerminal as _, Read as _, Seek as _, Write as _};
use std::path::{Path, PathBuf};
use std::process::{Command, ExitCode, ExitStatus, Stdio};
use std::{env, fs};

use manyhands_console::failure::Failure;
use manyhands_toolchain::abi::Abi;
use manyhands_toolchain::arguments::output;
use manyhands_toolchain::boinc;
use manyhands_toolchain::diagnostics::{FIX_IT, Findings};
use manyhands_toolchain::dialect::{self, is_feature_test};
use manyhands_toolchain::internal::InstallAdvice;

use crate::cc::blas;
use crate::cc::corrections::Corrections;
use crate::cc::kernel_headers;
use crate::cc::overrides::{self, Intercepted, Trace};
use crate::compiler::{Compiler, for_linker, untested_warning};
use crate::journal::{self, Entry};
use crate::legacy::libcxx;
use crate::legacy::simde;
use crate::messages::{exit_code, note_edited_copy, remedy, warn, warn_once};

/// Buffer limit for diagnostics. Beyond it, they are printed immediately.
const BUFFER_BYTES_MAX: usize = 16 << 20;

/// A longer line is read in pieces.
const LINE_BYTES_MAX: u64 = 1 << 20;

/// A correction may reveal further errors, such as those after a missing header.
const CORRECTED_RUNS_MAX: usize = 4;

/// One run of clang.
struct Run {
    status: ExitStatus,
    findings: Findings,
    /// Standard error, buffered because a second run may replace it.
    diagnostics: Vec<u8>,
    /// Standard output, if clang linked a program.
    trace: Trace,
}

/// Runs clang with `arguments`, and returns its exit status.
pub(crate) fn run(compiler: &Compiler, arguments: &[OsString]) -> Result<ExitCode, Failure> {
    // Standard input cannot be read twice.
    let can_repeat = !arguments.iter().any(|it| it == "-");
    let intercepted = Intercepted::parse(arguments, compiler.target().sysroot)?;
    let attempt = |arguments: &[OsString]| match &intercepted {
        Some(intercepted) => Run::traced(compiler, arguments, intercepted),
        None => Run::execute(compiler.tools.clang_command()?, arguments, compiler.abi()),
    };
    let mut corrections = Corrections::new(compiler.library_options()?)?;
    let mut corrected = corrections.apply(arguments)?;
    let mut run = attempt(&corrected)?;
    for _ in 0..CORRECTED_RUNS_MAX {
        if !run.correct(compiler, arguments, &mut corrections)? || !can_repeat {
            break;
        }
        corrected = corrections.apply(arguments)?;
        run = attempt(&corrected)?;
    }
    if libcxx::is_needed(compiler, arguments, &String::from_utf8_lossy(&run.diagnostics)) {
        match libcxx::install(compiler, &[]) {
            Ok(archive) if can_repeat => {
                corrected.extend(for_linker(&archive));
                run = attempt(&corrected)?;
            }
            Ok(_) => {
                let remedy = "installed the missing parts of libc++; run the command again";
                run.findings.remedies.insert(remedy.to_owned());
            }
            Err(failure) => {
                let remedy = format!("{}; {}", failure.message(), libcxx::offline_hint());
                run.findings.remedies.insert(remedy);
            }
        }
    }
    match intercepted.as_ref().and_then(|it| it.without(&run.trace.defined, &corrected)) {
        Some(unwrapped) if can_repeat => run = attempt(&unwrapped)?,
        Some(_) => {
            let warning = "source code read from standard input cannot redefine C library \
                           functions; compile it from a file";
            run.findings.warnings.insert(warning.to_owned());
        }
        None => {}
    }
    run.findings.warnings.extend(overrides::warnings(&run.trace.defined));
    run.findings
        .warnings
        .extend(corrections.replacement_warning().filter(|_| run.status.success()));
    io::stdout().write_all(&run.trace.rest)?;
    io::stderr().write_all(&run.diagnostics)?;
    if !is_feature_test(arguments) {
        corrections.edited_lines().for_each(|(file, lines)| note_edited_copy(file, &lines));
    }
    run.advise(is_feature_test(arguments));
    if run.findings.errors.is_empty() || !run.status.success() {
        return Ok(exit_code(run.status));
    }
    // Otherwise make would consider the output of the failed command up to date.
    remove_output(arguments);
    Ok(ExitCode::FAILURE)
}

/// Makes a missing header available if we can, and returns the options that clang needs for it.
fn supply_header(
    findings: &Findings,
    sysroot: &Path,
    arguments: &[OsString],
) -> Result<Option<Vec<OsString>>, Failure> {
    let Some((file, header)) = &findings.missing_header else { return Ok(None) };
    if header.starts_with(simde::NAME) {
        return simde::install(sysroot).map(|()| Some(Vec::new()));
    }
    let options = boinc::for_missing_header(file, header, sysroot);
    Ok(options.or_else(|| kernel_headers::for_missing_header(header, arguments)))
}

/// Warns about options whose effect on a native program's results cannot be reproduced: once at the
/// end of a build under `--run`, and otherwise when linking.
pub(crate) fn warn_about_options(compiler: &Compiler, args: &[OsString], is_link: bool) {
    // Outside of a build, `-m32` is the user's choice for the grid, not that of a native build.
    let is_build = env::var_os(journal::VARIABLE).is_some();
    let native: Vec<_> = args.iter().filter(|it| is_build || *it != "-m32").cloned().collect();
    let mut caveats = dialect::caveats(&native);
    if compiler.abi() == Abi::Lp64 && args.iter().any(|it| it == "-stdlib=libc++") {
        caveats.push(
            "`-stdlib=libc++` is ignored, so random numbers and the order of ties are libstdc++'s"
                .to_owned(),
        );
    }
    if compiler.is_fallback && !is_feature_test(args) {
        caveats.push(format!(
            "`long` and pointers have 32 bits, because 64-bit programs need clang 22 or newer; \
             pass -m32, or {}",
            InstallAdvice::detect().compiler()
        ));
    }
    if compiler.abi() == Abi::Lp64 && !is_feature_test(args) {
        caveats.extend(untested_warning(&compiler.tools));
    }
    warn_once(caveats, is_link);
}

impl Run {
    /// Adds what this run lacked to `corrections`. Returns whether anything is new.
    fn correct(
        &self,
        compiler: &Compiler,
        arguments: &[OsString],
        corrections: &mut Corrections,
    ) -> Result<bool, Failure> {
        let diagnostics = String::from_utf8_lossy(&self.diagnostics);
        let options = supply_header(&self.findings, compiler.target().sysroot, arguments)?;
        let mut is_new = corrections.add(&self.findings)?;
        if options.is_none() && compiler.abi() == Abi::Lp64 {
            blas::install(compiler, arguments, &diagnostics)?;
            // A parallel job may have installed the library instead.
            is_new |=
                !self.status.success() && corrections.set_libraries(compiler.library_options()?);
            is_new |= corrections.add_signatures(&diagnostics)?;
        }
        is_new |= corrections.add_link_order(&diagnostics, arguments);
        is_new |= corrections.add_replacements(&diagnostics, arguments);
        Ok(options.is_some_and(|it| corrections.add_options(it)) || is_new)
    }

    /// Shows the findings and records them. Feature tests fail and misdeclare functions on purpose.
    fn advise(&self, is_feature_test: bool) {
        let Findings { errors, warnings, remedies, .. } = &self.findings;
        let has_succeeded = self.status.success() && errors.is_empty();
        warnings.iter().filter(|_| !is_feature_test).for_each(|it| warn(it));
        let hints = remedies.iter().filter(|_| !has_succeeded).map(|it| format!("hint: {it}"));
        errors.iter().map(|it| format!("error: {it}")).chain(hints).for_each(remedy);
        Entry::Compiled(has_succeeded || is_feature_test).record();
    }

    fn traced(
        compiler: &Compiler,
        arguments: &[OsString],
        names: &Intercepted,
    ) -> io::Result<Self> {
        let (mut file, mut output) = (tempfile::tempfile()?, Vec::new());
        let mut clang = compiler.tools.clang_command()?;
        clang.args(names.trace_options()).stdout(file.try_clone()?);
        let run = Self::execute(clang, arguments, compiler.abi())?;
        file.rewind()?;
        file.read_to_end(&mut output)?;
        Ok(Self { trace: names.read(&output), ..run })
    }

    fn execute(mut clang: Command, arguments: &[OsString], abi: Abi) -> io::Result<Self> {
        clang.args(["--start-no-unused-arguments", "-fdiagnostics-parseable-fixits"]);
        let is_plain =
            env::var_os("NO_COLOR").is_some() || env::var("TERM").is_ok_and(|it| it == "dumb");
        if io::stderr().is_terminal() && !is_plain {
            clang.arg("-fcolor-diagnostics");
        }
        clang.arg("--end-no-unused-arguments").args(arguments);
        let mut child = clang.stderr(Stdio::piped()).spawn()?;
        let mut lines = BufReader::new(child.stderr.take().ok_or(io::ErrorKind::BrokenPipe)?);
        let (mut findings, mut diagnostics) = (Findings::new(abi), Vec::new());
        let mut line = Vec::new();
        while lines.by_ref().take(LINE_BYTES_MAX).read_until(b'\n', &mut line)? > 0 {
            findings.read(&String::from_utf8_lossy(&line));
            if !line.starts_with(FIX_IT.as_bytes()) {
                diagnostics.append(&mut line);
            }
            line.clear();
            if diagnostics.len() > BUFFER_BYTES_MAX {
                io::stderr().write_all(&std::mem::take(&mut diagnostics))?;
            }
        }
        Ok(Self { status: child.wait()?, findings, diagnostics, trace: Trace::default() })
    }
}

/// Removes the file that `-o` specifies, or else clang's default outputs.
fn remove_output(arguments: &[OsString]) {
    let texts: Vec<&str> = arguments.iter().filter_map(|it| it.to_str()).collect();
    let outputs: Vec<PathBuf> = match output(arguments) {
        Some(path) => vec![path],
        None if texts.contains(&"-c") => {
            let sources = texts.iter().map(Path::new);
            let sources = sources.filter(|it| it.extension() == Some("c".as_ref()));
            let names = sources.filter_map(Path::file_name);
            names.map(|it| Path::new(it).with_extension("o")).collect()
        }
        None if texts.contains(&"-S") || texts.contains(&"-fsyntax-only") => Vec::new(),
        None => vec!["a.out".into()],
    };
    for output in outputs.iter().filter(|it| it.is_file()) {
        drop(fs::remove_file(output));
    }
}
