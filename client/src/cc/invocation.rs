//! Parses the compiler's command line.

use std::path::Path;

/// Options that stop before linking.
const BEFORE_LINKING: [&str; 9] =
    ["-c", "-S", "-E", "-M", "-MM", "-fsyntax-only", "--precompile", "-emit-ast", "--analyze"];

/// Options whose value is the next argument, so that it is not taken for an input.
const WITH_VALUE: [&str; 22] = [
    "-o",
    "-I",
    "-L",
    "-D",
    "-U",
    "-x",
    "-include",
    "-imacros",
    "-isystem",
    "-iquote",
    "-idirafter",
    "-iprefix",
    "-iwithprefix",
    "-MF",
    "-MT",
    "-MQ",
    "-Xlinker",
    "-Xclang",
    "-Xpreprocessor",
    "-Xassembler",
    "-u",
    "-z",
];

/// What is to come out.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub(super) enum Product {
    /// No program: an object, a text, an answer.
    #[default]
    Other,
    /// A program.
    Program,
    /// A shared library.
    Shared,
}

/// What one invocation of the compiler is to produce, and how.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub(super) struct Invocation<'a> {
    /// What is to come out.
    pub(super) product: Product,
    /// What it is to be called.
    pub(super) output: Option<&'a str>,
    /// How much to optimise is said.
    pub(super) says_optimisation: bool,
    /// The standard libraries are not wanted.
    pub(super) is_bare: bool,
    /// The source is one that `configure` wrote, to try something out.
    pub(super) is_trial: bool,
}

/// What every `configure` by Autoconf calls its sources.
const TRIAL: &str = "conftest";

impl<'a> Invocation<'a> {
    /// Reads the arguments of a build.
    pub(super) fn of(arguments: &[&'a str]) -> Self {
        let (mut invocation, mut linked, mut has_input) =
            (Self::default(), Product::Program, false);
        let mut rest = arguments.iter();
        while let Some(argument) = rest.next() {
            match *argument {
                "-nostdlib" | "-nodefaultlibs" | "-r" => invocation.is_bare = true,
                "-shared" | "--shared" => linked = Product::Shared,
                "-o" | "--output" => invocation.output = rest.next().copied(),
                it if it.starts_with("--output=") => {
                    invocation.output = it.strip_prefix("--output=")
                }
                it if it.starts_with("-o") => invocation.output = it.strip_prefix("-o"),
                it if WITH_VALUE.contains(&it) => {
                    rest.next();
                }
                it if it.starts_with("-O") => invocation.says_optimisation = true,
                it if !it.starts_with('-') || it == "-" || it.starts_with("-l") => {
                    has_input = true;
                    invocation.is_trial |= Path::new(it).file_stem() == Some(TRIAL.as_ref());
                }
                _ => {}
            }
        }
        if has_input && !arguments.iter().any(|it| BEFORE_LINKING.contains(it)) {
            invocation.product = linked;
        }
        invocation
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn what_is_asked_for() {
        let of = |line: &'static str| Invocation::of(&line.split(' ').collect::<Vec<_>>());
        let links = |line| of(line).product == Product::Program;
        assert!(links("a.c"));
        assert!(links("-o a a.o -lm"));
        assert!(!links("-c a.c"));
        assert!(!links("-E -"));
        assert!(!links("--version"));
        assert!(!links("-v"));
        // `-o` has a value, which is no input.
        assert!(!links("-v -o a.c"));
        assert!(of("-O0 a.c").says_optimisation);
        assert!(!of("-o a a.c").says_optimisation);
        assert_eq!(of("-shared -o a.so a.o").product, Product::Shared);
        assert!(of("-nostdlib a.o").is_bare);
        assert!(of("-o conftest -g conftest.c").is_trial);
        assert!(!of("-o conftest a.c").is_trial);
        assert_eq!(of("a.o -o a").output, Some("a"));
        assert_eq!(of("a.o -oa").output, Some("a"));
        assert_eq!(["a.o --output a", "a.o --output=a"].map(|it| of(it).output), [Some("a"); 2]);
    }
}
