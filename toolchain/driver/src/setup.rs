//! The options of `manyhands cc` that set up or run a build instead of compiling.

use std::env;
use std::ffi::OsString;
use std::io::{self, Write as _};
use std::process::ExitCode;

use manyhands_console::failure::Failure;
use manyhands_toolchain::environment::Environment;
use manyhands_toolchain::library::Store;
use manyhands_toolchain::sanitizer;

use super::compiler::{Compiler, cache};
use super::{build, install};

pub(super) const HELP: &str = "--help";

/// A setup option with its arguments.
#[derive(Debug, PartialEq, Eq)]
#[expect(unnameable_types, reason = "callers only pass it on")]
pub enum Setup {
    PrintEnv { sanitize: bool },
    Run { sanitize: bool, command: Vec<OsString> },
    Install(Vec<OsString>),
}

impl Setup {
    /// The option must come first, or after `--sanitize`: other arguments are clang's.
    pub(super) fn parse(arguments: &[OsString]) -> Option<Self> {
        let sanitize = arguments.first()? == sanitizer::OPTION;
        let (option, rest) = arguments[usize::from(sanitize)..].split_first()?;
        match option.to_str()? {
            "--print-env" if rest.is_empty() => Some(Self::PrintEnv { sanitize }),
            // A `--help` after the command's name belongs to that command.
            "--run" if rest != [HELP] => Some(Self::Run { sanitize, command: rest.to_vec() }),
            "--install" | "--from" if !rest.contains(&HELP.into()) => {
                let others = arguments.iter().filter(|it| *it != "--install");
                Some(Self::Install(others.cloned().collect()))
            }
            _ => None,
        }
    }

    pub(super) fn run(self) -> Result<ExitCode, Failure> {
        // This also builds the sysroot, before a parallel build needs it.
        let (compiler, cache) = (Compiler::find(&[])?, cache()?);
        let tools = &compiler.tools;
        let environment =
            Environment { program: env::current_exe()?, folder: cache.join("environment") };
        match self {
            Self::PrintEnv { sanitize } => {
                if sanitize {
                    writeln!(io::stdout(), "export {}=1", sanitizer::VARIABLE)?;
                }
                io::stdout().write_all(environment.write(tools)?.as_bytes())?;
                Ok(ExitCode::SUCCESS)
            }
            Self::Run { sanitize, command } => {
                let mut variables = environment.with_wrappers(tools)?;
                variables.extend(sanitize.then(|| (sanitizer::VARIABLE, "1".to_owned())));
                build::run(&command, variables)
            }
            Self::Install(arguments) => {
                let variables = environment.with_wrappers(tools)?;
                install::install(&arguments, &compiler, &Store::of(tools, &cache), &variables)
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn words(line: &str) -> Vec<OsString> {
        line.split(' ').map(OsString::from).collect()
    }

    #[test]
    fn arguments_after_run_belong_to_the_command() {
        let expected = Setup::Run { sanitize: true, command: words("./configure --help") };
        assert_eq!(Setup::parse(&words("--sanitize --run ./configure --help")), Some(expected));
        for line in ["--run --help", "--sanitize", "a.c --run", "--install zlib --help"] {
            assert_eq!(Setup::parse(&words(line)), None, "{line}");
        }
    }
}
