//! Runs clang and acts on its diagnostics: recompiles with corrections for code that works only on
//! x86-64, and adds advice.

use std::collections::BTreeMap;
use std::ffi::OsString;
use std::io::{self, BufRead as _, BufReader, IsTerminal as _, Read as _, Seek as _, Write as _};
use std::path::{Path, PathBuf};
use std::process::{Command, ExitCode, ExitStatus, Stdio};
use std::{env, fs};

use manyhands_console::failure::Failure;
use manyhands_console::terminal::Terminal;
use manyhands_toolchain::abi::Abi;
use manyhands_toolchain::arguments::output;
use manyhands_toolchain::common_symbols;
use manyhands_toolchain::diagnostics::{FIX_IT, Findings, separate_macros};
use manyhands_toolchain::dialect::{self, is_feature_test};

use super::compiler::{Compiler, for_linker};
use super::journal::{self, Entry};
use super::overrides::{self, Intercepted, Trace};
use super::{build, libcxx};

/// Buffer limit for diagnostics. Beyond it, they are printed immediately.
const BUFFER_BYTES_MAX: usize = 16 << 20;

/// A longer line is read in pieces.
const LINE_BYTES_MAX: u64 = 1 << 20;

/// An adapter for a `main` with three parameters, since the startup code passes only two. It is
/// valid as both C and C++.
const MAIN_ADAPTER: &str = r#"
extern char **environment __asm__("environ");
int own_main(int, char **, char **) __asm__("main");
int adapter(int, char **) __asm__("__main_argc_argv");
int adapter(int count, char **arguments) { return own_main(count, arguments, environment); }
"#;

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
pub(super) fn run(compiler: &Compiler, arguments: &[OsString]) -> Result<ExitCode, Failure> {
    // Standard input cannot be read twice.
    let can_repeat = !arguments.iter().any(|it| it == "-");
    let intercepted = Intercepted::parse(arguments, compiler.target().sysroot)?;
    let attempt = |arguments: &[OsString]| match &intercepted {
        Some(intercepted) => Run::traced(compiler, arguments, intercepted),
        None => Run::execute(compiler.tools.clang_command()?, arguments, compiler.abi()),
    };
    let mut run = attempt(arguments)?;
    let scratch = tempfile::tempdir()?;
    let corrections = corrections(&run.findings, scratch.path())?;
    let mut corrected = [&corrections, arguments].concat();
    if can_repeat && !corrections.is_empty() {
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
    io::stdout().write_all(&run.trace.rest)?;
    io::stderr().write_all(&run.diagnostics)?;
    run.advise(is_feature_test(arguments));
    if run.findings.errors.is_empty() || !run.status.success() {
        return Ok(build::exit_code(run.status));
    }
    // Otherwise make would consider the output of the failed command up to date.
    remove_output(arguments);
    Ok(ExitCode::FAILURE)
}

/// Warns about options whose effect on a native program's results cannot be reproduced: once at the
/// end of a build under `--run`, and otherwise when linking.
pub(super) fn warn_about_options(compiler: &Compiler, args: &[OsString], is_link: bool) {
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
        caveats.push(
            "`long` and pointers have 32 bits, because 64-bit programs need clang 22 or newer; \
             install that, or pass -m32"
                .to_owned(),
        );
    }
    for text in caveats.into_iter().map(|it| format!("warning: {it}")) {
        if !Entry::Warning(text.clone()).record() && is_link {
            show(&text);
        }
    }
}

pub(super) fn show(advice: &str) {
    Terminal::detect().note(&format!("manyhands cc: {advice}"));
}

impl Run {
    /// Shows the findings and records them. Feature tests fail and misdeclare functions on purpose.
    fn advise(&self, is_feature_test: bool) {
        let Findings { errors, warnings, remedies, .. } = &self.findings;
        let has_succeeded = self.status.success() && errors.is_empty();
        for text in warnings.iter().filter(|_| !is_feature_test).map(|it| format!("warning: {it}"))
        {
            show(&text);
            Entry::Warning(text).record();
        }
        let hints = remedies.iter().filter(|_| !has_succeeded).map(|it| format!("hint: {it}"));
        for text in errors.iter().map(|it| format!("error: {it}")).chain(hints) {
            show(&text);
            Entry::Remedy(text).record();
        }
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

/// Options that make clang read corrected copies of the sources, which are written to `scratch`.
fn corrections(findings: &Findings, scratch: &Path) -> io::Result<Vec<OsString>> {
    let mut sources = BTreeMap::new();
    let mut fixes: Vec<_> = findings.fixes.iter().rev().collect();
    // A template gets one fix per instantiation. Apply one; any remaining mismatch is reported.
    fixes.dedup_by(|one, other| one.is_at_same_place(other));
    for fix in fixes {
        let source = sources.entry(&fix.file).or_insert_with(|| fs::read(&fix.file));
        if let Ok(source) = source {
            fix.apply(source);
        }
    }
    for file in &findings.files_with_macro_suffix {
        if let Ok(source) = sources.entry(file).or_insert_with(|| fs::read(file)) {
            *source = separate_macros(source);
        }
    }
    let mut options: Vec<OsString> = Vec::new();
    for (number, (file, source)) in sources.into_iter().enumerate() {
        let (Ok(source), copy) = (source, scratch.join(number.to_string())) else { continue };
        fs::write(&copy, source)?;
        let mapping = format!("{file};{}", copy.display());
        options.extend(["-Xclang", "-remap-file", "-Xclang", &mapping].map(OsString::from));
    }
    options.extend(findings.headers.iter().flat_map(include_options));
    options.extend(findings.options.iter().map(OsString::from));
    if !findings.prototypes.is_empty() {
        let prototypes: Vec<&str> = findings.prototypes.iter().copied().collect();
        let text = format!("#ifndef __cplusplus\n{}\n#endif\n", prototypes.join("\n"));
        options.extend(include_options(cached_header(&text)?));
    }
    if findings.has_main_with_environment {
        let adapter = scratch.join("main-adapter.c");
        fs::write(&adapter, MAIN_ADAPTER)?;
        options.push(adapter.into());
    }
    Ok(options)
}

/// Options that emulate `-fcommon` for the compilation with these `arguments`.
pub(super) fn weak_globals(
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
    let cache = manyhands_toolchain::sysroot::cache().map_err(io::Error::other)?;
    let path = cache.join(format!("header-{}.h", &blake3::hash(text.as_bytes()).to_hex()[..16]));
    if !path.is_file() {
        let mut staged = tempfile::NamedTempFile::new_in(cache)?;
        staged.write_all(text.as_bytes())?;
        staged.persist(&path)?;
    }
    Ok(path)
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
