//! `manyhands cc`, `c++`, `fc` and `f77`: compile programs for the grid.
//!
//! Build systems call these like any compiler, so `clap` does not parse their arguments.

mod cc;
mod compiler;
mod download;
mod fc;
pub mod internal;
mod ir_passes;
mod journal;
mod legacy;
mod link;
mod messages;
mod setup;
mod trial;

use std::env;
use std::ffi::OsString;
use std::path::{Path, PathBuf};
use std::process::ExitCode;

use clap::Args;
use manyhands_console::failure::Failure;
use manyhands_toolchain::abi::CLANG_SUBCOMMAND;
use manyhands_toolchain::arguments::{Language, module};
use manyhands_toolchain::shared_library::{self, Link};
use manyhands_toolchain::{gfortran, response_file, sanitizer};

use self::cc::invocation::compile_with;
use self::compiler::Compiler;
pub use self::fc::Dialect;
use self::link::output;
use self::setup::HELP;

/// Compile a C program for the grid (use `c++` for C++ and `fc` for Fortran)
#[derive(Debug, Args)]
#[command(
    visible_aliases = ["c++", "fc", "f77"],
    after_help = "Example: manyhands cc -o program.wasm program.c -lm\n\
        For a build: manyhands cc --run make"
)]
pub struct Cc {
    /// Run a build command, such as `make`, with this compiler instead of gcc, g++ and gfortran
    #[arg(long, value_name = "COMMAND", num_args = 1..)]
    run: Vec<OsString>,
    /// Install the compiler or libraries for all later builds, without root: compiler, sysroot,
    /// zlib, bzip2, xz, gmp, mpfr, gsl, fftw, eigen, boost, openblas, lapack, hdf5, netcdf,
    /// netcdf-fortran, htslib, libc++
    #[arg(long, value_name = "LIBRARY", num_args = 1..)]
    install: Vec<String>,
    /// With --install: use this archive instead of downloading it
    #[arg(long, value_name = "ARCHIVE")]
    from: Vec<PathBuf>,
    /// Print CC, CXX, AR and other variables for `configure`, CMake and Meson, as shell commands
    #[arg(long)]
    print_env: bool,
    /// Make `manyhands check` report null and wild pointers, and with -m32 overflows of `long`
    #[arg(long)]
    sanitize: bool,
    /// Arguments for clang; -m32 selects 32-bit pointers and `long`
    #[arg(value_name = "ARGS", trailing_var_arg = true, allow_hyphen_values = true)]
    arguments: Vec<OsString>,
}

/// An invocation that bypasses the `clap` parser, because its arguments are a compiler's.
#[derive(Debug, PartialEq, Eq)]
pub enum Call {
    /// Compile C or C++.
    Compile(Language, Vec<OsString>),
    /// Compile Fortran.
    Fortran(Dialect, Vec<OsString>),
    /// Set up or run a build.
    Setup(setup::Setup),
    /// Print the help, which works without clang.
    Help,
    /// Run a test program that a build has compiled.
    Try(Vec<OsString>),
    /// Run clang for a 64-bit program.
    Clang(Vec<OsString>),
}

impl Call {
    /// Recognises a compiler invocation by its subcommand, or by a name such as `manyhands-cc`.
    pub fn parse(command_line: &[OsString]) -> Option<Self> {
        let (program, rest) = command_line.split_first()?;
        // We call ourselves this way, whatever the executable's name.
        if let Some(arguments) = rest.strip_prefix(&[CLANG_SUBCOMMAND.into()]) {
            return Some(Self::Clang(arguments.to_vec()));
        }
        let name = Path::new(program).file_stem()?.to_str()?;
        let (name, arguments) = match name.strip_prefix("manyhands-") {
            Some(name) => (name, rest),
            None => rest.split_first().and_then(|(name, rest)| Some((name.to_str()?, rest)))?,
        };
        let args = arguments.to_vec();
        let is_compiler = matches!(name, "cc" | "c++" | "fc" | "f77");
        if is_compiler && let Some(setup) = setup::Setup::parse(arguments) {
            return Some(Self::Setup(setup));
        }
        match name {
            // Handle `--help` here; all other options go to clang.
            _ if is_compiler && arguments.iter().any(|it| it == HELP) => Some(Self::Help),
            "cc" => Some(Self::Compile(Language::C, args)),
            "c++" => Some(Self::Compile(Language::Cxx, args)),
            "fc" => Some(Self::Fortran(Dialect::Gfortran, args)),
            "f77" => Some(Self::Fortran(Dialect::F77, args)),
            trial::RUN => Some(Self::Try(args)),
            _ => None,
        }
    }

    /// Returns the exit code of clang or the program. `cli` builds the parser that prints the help.
    pub fn run(self, cli: fn() -> clap::Command) -> Result<ExitCode, Failure> {
        match self {
            Self::Compile(language, arguments) => compile(language, &arguments),
            Self::Fortran(dialect, arguments) => {
                with_shared_libraries(Language::C, &arguments, |args| fc::compile(dialect, args))
            }
            Self::Setup(setup) => setup.run(),
            Self::Help => {
                cli().get_matches_from(["manyhands", "cc", HELP]);
                Ok(ExitCode::SUCCESS)
            }
            Self::Try(arguments) => trial::run_trial(&arguments),
            Self::Clang(arguments) => ir_passes::run(&arguments),
        }
    }
}

fn compile(language: Language, args: &[OsString]) -> Result<ExitCode, Failure> {
    let sanitize = env::var_os(sanitizer::VARIABLE).filter(|it| it == "1");
    let args = &[args, sanitize.map(|_| sanitizer::OPTION.into()).as_slice()].concat();
    with_shared_libraries(language, args, |args| {
        // gcc compiles Fortran too.
        if language == Language::C && gfortran::has_sources(args) {
            return fc::compile(Dialect::Gfortran, args);
        }
        compile_with(&Compiler::find(args)?, language, args)
    })
}

/// Calls `compile` with arguments that neither link nor use a shared library.
fn with_shared_libraries(
    language: Language,
    args: &[OsString],
    compile: impl Fn(&[OsString]) -> Result<ExitCode, Failure>,
) -> Result<ExitCode, Failure> {
    let args = &response_file::expanded(args);
    output::protect_sources(args)?;
    if module(args).is_some() {
        let scratch = tempfile::tempdir()?;
        return compile(&shared_library::resolve(args, scratch.path())?);
    }
    if !shared_library::is_link(args) {
        return compile(args);
    }
    let scratch = tempfile::tempdir()?;
    let link = Link::parse(language, args, scratch.path())?;
    for arguments in &link.compilations {
        let code = compile(arguments)?;
        if code != ExitCode::SUCCESS {
            return Ok(code);
        }
    }
    output::replace(&link.output, &link.bundle()?, &env::current_exe()?)
        .map_err(|error| download::files::cannot_write(&link.output, error))?;
    Ok(ExitCode::SUCCESS)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn call(line: &str) -> Option<Call> {
        Call::parse(&line.split(' ').map(OsString::from).collect::<Vec<_>>())
    }

    #[test]
    fn compiler_is_recognised_by_subcommand_or_program_name() {
        let compiled = |language, arguments: &str| {
            Some(Call::Compile(language, arguments.split(' ').map(OsString::from).collect()))
        };
        assert_eq!(call("manyhands cc -c a.c"), compiled(Language::C, "-c a.c"));
        assert_eq!(call("/usr/bin/manyhands c++ --version"), compiled(Language::Cxx, "--version"));
        assert_eq!(call("/opt/manyhands-c++ -v"), compiled(Language::Cxx, "-v"));
        assert_eq!(call("manyhands cc-run ./conftest"), Some(Call::Try(vec!["./conftest".into()])));
        assert_eq!(call("manyhands-cc cc-clang clang"), Some(Call::Clang(vec!["clang".into()])));
        assert_eq!(call("manyhands check job.toml"), None);
        assert_eq!(call("manyhands cc --help"), Some(Call::Help));
        assert_eq!(call("manyhands f77 a.f --help"), Some(Call::Help));
        assert_eq!(call("manyhands"), None);
    }
}
