//! `manyhands cc`, `c++` and `f77`: compile programs for the grid.
//!
//! Builds call them as they would call any compiler, so their arguments are clang's, and never read as ours.

mod build;
mod clang;
mod compiler;
mod download;
mod install;
mod journal;
mod libcxx;
mod output;
mod overrides;
mod setup;
mod trial;

use std::ffi::OsString;
use std::path::{Path, PathBuf};
use std::process::ExitCode;
use std::{env, fs};

use clap::Args;
use manyhands::cc::arguments::{FILE_BY_FILE, Language, Plan, Refused, module, plan};
use manyhands::cc::dialect::{self, Unsupported};
use manyhands::cc::fortran::{self, FortranError, blocks};
use manyhands::cc::response_file;
use manyhands::cc::sanitizer;
use manyhands::cc::sysroot::SysrootError;
use manyhands::cc::tools::{Missing, Surroundings};

use self::compiler::Compiler;
use self::output::Output;
use self::setup::HELP;
use crate::failure::Failure;

/// Compile a C program for the grid; `c++` is the same for C++, `f77` for Fortran 77
#[derive(Debug, Args)]
#[command(
    visible_aliases = ["c++", "f77"],
    after_help = "Example: manyhands cc -o program.wasm program.c -lm\n\
        For a build: manyhands cc --run make"
)]
pub(crate) struct Cc {
    /// Run a build command, such as `make`, with this compiler in the place of gcc and g++
    #[arg(long, value_name = "COMMAND", num_args = 1..)]
    run: Vec<OsString>,
    /// Build and install libraries for all later builds: zlib, gmp, gsl, fftw, libc++
    #[arg(long, value_name = "LIBRARY", num_args = 1..)]
    install: Vec<String>,
    /// With --install: use this source archive instead of downloading it
    #[arg(long, value_name = "ARCHIVE")]
    from: Vec<PathBuf>,
    /// Print CC, CXX, AR and what else `configure`, CMake and Meson need, for a shell to `eval`
    #[arg(long)]
    print_env: bool,
    /// Build so that `check` reports overflows of `long`, bad float casts and null dereferences
    #[arg(long)]
    sanitize: bool,
    /// What clang is to do
    #[arg(value_name = "ARGS", trailing_var_arg = true, allow_hyphen_values = true)]
    arguments: Vec<OsString>,
}

/// A call by a build, which knows nothing of our command line.
#[derive(Debug, PartialEq, Eq)]
pub(crate) enum Call {
    /// As a compiler.
    Compile(Language, Vec<OsString>),
    /// As a compiler of Fortran.
    Fortran(Vec<OsString>),
    /// To set up or run a build.
    Setup(setup::Setup),
    /// To learn what the command is, which needs no clang.
    Help,
    /// To run what was compiled in order to be tried out.
    Try(Vec<OsString>),
}

impl Call {
    /// The call, if `command_line` is one: by the name of the program, or of the command.
    pub(crate) fn of(command_line: &[OsString]) -> Option<Self> {
        let (program, rest) = command_line.split_first()?;
        let name = Path::new(program).file_stem()?.to_str()?;
        let (name, arguments) = match name.strip_prefix("manyhands-") {
            Some(name) => (name, rest),
            None => rest.split_first().and_then(|(name, rest)| Some((name.to_str()?, rest)))?,
        };
        let given = arguments.to_vec();
        if matches!(name, "cc" | "c++" | "f77")
            && let Some(setup) = setup::Setup::of(arguments)
        {
            return Some(Self::Setup(setup));
        }
        match name {
            // The one question that is about the command itself.
            "cc" | "c++" | "f77" if arguments.iter().any(|it| it == HELP) => Some(Self::Help),
            "cc" => Some(Self::Compile(Language::C, given)),
            "c++" => Some(Self::Compile(Language::Cxx, given)),
            "f77" => Some(Self::Fortran(given)),
            trial::RUN => Some(Self::Try(given)),
            _ => None,
        }
    }

    /// Does it; ends as clang or the program does. `cli` builds the parser that prints the help.
    pub(crate) fn run(self, cli: fn() -> clap::Command) -> Result<ExitCode, Failure> {
        match self {
            Self::Compile(language, arguments) => compile(language, &arguments),
            Self::Fortran(arguments) => compile_fortran(&arguments),
            Self::Setup(setup) => setup.run(),
            Self::Help => {
                cli().get_matches_from(["manyhands", "cc", HELP]);
                Ok(ExitCode::SUCCESS)
            }
            Self::Try(arguments) => trial::run_trial(&arguments),
        }
    }
}

fn compile(language: Language, given: &[OsString]) -> Result<ExitCode, Failure> {
    let compiler = Compiler::find(given)?;
    let sanitize = env::var_os(sanitizer::VARIABLE).filter(|it| it == "1");
    let given = &[given, sanitize.map(|_| sanitizer::OPTION.into()).as_slice()].concat();
    let given = &response_file::expanded(given);
    clang::warn_of_options(given, module(given).is_some());
    let is_common = given.iter().rfind(|it| *it == "-fcommon" || *it == "-fno-common");
    let is_common = is_common.is_some_and(|it| it == "-fcommon");
    let given = &dialect::as_gcc(language, compiler.tools.version, given)?;
    let plan = plan(language, given, compiler.target())?;
    let mut arguments = compiler.arguments(&plan)?;
    if is_common && language == Language::C {
        arguments.extend(clang::weak_globals(compiler.clang(), &arguments)?);
    }
    let output = Output::of(given)?;
    arguments.extend(output.iter().flat_map(Output::options));
    finish(output, &plan, clang::run(&compiler, &arguments)?)
}

fn compile_fortran(given: &[OsString]) -> Result<ExitCode, Failure> {
    let (compiler, scratch) = (Compiler::find(given)?, tempfile::tempdir()?);
    let with = (&compiler.tools, compiler.target());
    let mut given = fortran::in_c(given, &Surroundings::detect(), with, scratch.path())?;
    // Files do not agree on the types of what they share, such as common blocks.
    given.push(FILE_BY_FILE.into());
    let plan = plan(Language::C, &given, compiler.target())?;
    let (mut arguments, output) = (compiler.arguments(&plan)?, Output::of(&given)?);
    arguments.extend(output.iter().flat_map(Output::options));
    let mut code = clang::run(&compiler, &arguments)?;
    if let Some(output) =
        output.as_ref().filter(|_| plan.program.is_some() && code == ExitCode::SUCCESS)
        && let Some(widest) = blocks::widest(&fs::read(output.staged())?)
    {
        let first = scratch.path().join("blocks.c");
        fs::write(&first, widest)?;
        code = clang::run(&compiler, &[vec![first.into()], arguments].concat())?;
    }
    finish(output, &plan, code)
}

fn finish(output: Option<Output<'_>>, plan: &Plan, code: ExitCode) -> Result<ExitCode, Failure> {
    if let Some(output) = output.filter(|_| code == ExitCode::SUCCESS) {
        output.finish(plan)?;
    }
    Ok(code)
}

impl From<Unsupported> for Failure {
    fn from(error: Unsupported) -> Self {
        Self::failed(error.to_string())
    }
}

impl From<Missing> for Failure {
    fn from(error: Missing) -> Self {
        Self::failed(error.to_string())
    }
}

impl From<SysrootError> for Failure {
    fn from(error: SysrootError) -> Self {
        Self::failed(error.to_string())
    }
}

impl From<FortranError> for Failure {
    fn from(error: FortranError) -> Self {
        Self::failed(error.to_string())
    }
}

impl From<Refused> for Failure {
    fn from(refused: Refused) -> Self {
        Self::failed(refused.to_string())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn call(line: &str) -> Option<Call> {
        Call::of(&line.split(' ').map(OsString::from).collect::<Vec<_>>())
    }

    #[test]
    fn a_compiler_is_called_by_command_or_by_name() {
        let compiled = |language, arguments: &str| {
            Some(Call::Compile(language, arguments.split(' ').map(OsString::from).collect()))
        };
        assert_eq!(call("manyhands cc -c a.c"), compiled(Language::C, "-c a.c"));
        assert_eq!(call("/usr/bin/manyhands c++ --version"), compiled(Language::Cxx, "--version"));
        assert_eq!(call("/opt/manyhands-c++ -v"), compiled(Language::Cxx, "-v"));
        assert_eq!(call("manyhands cc-run ./conftest"), Some(Call::Try(vec!["./conftest".into()])));
        assert_eq!(call("manyhands check job.toml"), None);
        assert_eq!(call("manyhands cc --help"), Some(Call::Help));
        assert_eq!(call("manyhands f77 a.f --help"), Some(Call::Help));
        assert_eq!(call("manyhands"), None);
    }
}
