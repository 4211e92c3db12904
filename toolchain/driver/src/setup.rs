//! The options of `manyhands cc` that set up or run a build instead of compiling.

mod build;
mod install;

use std::env;
use std::ffi::OsString;
use std::io::{self, Write as _};
use std::process::ExitCode;

use manyhands_console::failure::Failure;
use manyhands_toolchain::abi::M32_VARIABLE;
use manyhands_toolchain::environment::Environment;
use manyhands_toolchain::library::Store;
use manyhands_toolchain::sanitizer;

use self::install::Request;
use crate::compiler::{Compiler, cache};

pub(crate) const HELP: &str = "--help";

/// The options that may precede a setup option, with the variables that apply them to a build.
const MODIFIERS: [(&str, &str); 2] =
    [(sanitizer::OPTION, sanitizer::VARIABLE), ("-m32", M32_VARIABLE)];

/// A setup option with its arguments.
#[derive(Debug, PartialEq, Eq)]
#[expect(unnameable_types, reason = "callers only pass it on")]
pub struct Setup {
    /// The [`MODIFIERS`] that precede the option.
    modifiers: Vec<OsString>,
    action: Action,
}

#[derive(Debug, PartialEq, Eq)]
enum Action {
    PrintEnv,
    Run(Vec<OsString>),
    Install(Vec<OsString>),
}

impl Setup {
    /// Only modifiers may precede the option: other arguments are clang's.
    pub(crate) fn parse(arguments: &[OsString]) -> Option<Self> {
        let is_modifier = |it: &OsString| MODIFIERS.iter().any(|(option, _)| it == option);
        let (modifiers, arguments) =
            arguments.split_at(arguments.iter().position(|it| !is_modifier(it))?);
        let (option, rest) = arguments.split_first()?;
        let action = match option.to_str()? {
            "--print-env" if rest.is_empty() => Action::PrintEnv,
            // A `--help` after the command's name belongs to that command.
            "--run" if rest != [HELP] => Action::Run(rest.to_vec()),
            "--install" | "--from" if !rest.contains(&HELP.into()) => {
                Action::Install(arguments.iter().filter(|it| *it != "--install").cloned().collect())
            }
            _ => return None,
        };
        Some(Self { modifiers: modifiers.to_vec(), action })
    }

    pub(crate) fn run(self) -> Result<ExitCode, Failure> {
        let request = match &self.action {
            Action::Install(arguments) => Request::parse(arguments)?,
            Action::PrintEnv | Action::Run(_) => Request::default(),
        };
        let is_install = matches!(self.action, Action::Install(_));
        request.install_compiler(&cache()?)?;
        if is_install && !request.has_libraries() {
            return Ok(ExitCode::SUCCESS);
        }
        let mut options = self.modifiers.clone();
        // Only 32-bit programs use libc++.
        options.extend(request.is_only_libcxx().then(|| "-m32".into()));
        // This also installs the sysroot, before a parallel build needs it.
        let (compiler, cache) = (Compiler::find_with(&options, request.release_files())?, cache()?);
        // The recipes must know the ABI even if it is only a fallback.
        options.extend((is_install && compiler.is_fallback).then(|| "-m32".into()));
        let tools = &compiler.tools;
        let environment =
            Environment { program: env::current_exe()?, folder: cache.join("environment") };
        let modifiers = MODIFIERS.iter().filter(|(option, _)| options.contains(&option.into()));
        let variables = || {
            let mut variables = environment.with_wrappers(tools)?;
            variables.extend(modifiers.clone().map(|(_, name)| (*name, "1".to_owned())));
            io::Result::Ok(variables)
        };
        match &self.action {
            Action::PrintEnv => {
                for (_, name) in modifiers {
                    writeln!(io::stdout(), "export {name}=1")?;
                }
                io::stdout().write_all(environment.write(tools)?.as_bytes())?;
                Ok(ExitCode::SUCCESS)
            }
            Action::Run(command) => build::run(command, variables()?),
            Action::Install(_) => {
                request.install(&compiler, &Store::of(tools, &cache), &variables()?)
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
        let expected = Setup {
            modifiers: words("--sanitize -m32"),
            action: Action::Run(words("./configure --help")),
        };
        assert_eq!(
            Setup::parse(&words("--sanitize -m32 --run ./configure --help")),
            Some(expected)
        );
        for line in ["--run --help", "--sanitize", "a.c --run", "--install zlib --help"] {
            assert_eq!(Setup::parse(&words(line)), None, "{line}");
        }
    }
}
