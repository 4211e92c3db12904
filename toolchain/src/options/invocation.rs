//! Parses the compiler's command line.

use std::path::Path;

/// Options that stop before linking.
const BEFORE_LINKING: [&str; 9] =
    ["-c", "-S", "-E", "-M", "-MM", "-fsyntax-only", "--precompile", "-emit-ast", "--analyze"];

/// Options whose value is the next argument, which must not be mistaken for an input.
pub(crate) const WITH_VALUE: [&str; 23] = [
    "-o",
    "--output",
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

/// The kind of output.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub(crate) enum Product {
    /// Nothing is linked: the output is an object file or text.
    #[default]
    Other,
    Program,
    Shared,
}

/// The properties of one compiler invocation.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub(crate) struct Invocation<'a> {
    pub(crate) product: Product,
    /// The positions of the input files and libraries among the arguments.
    pub(crate) inputs: Vec<usize>,
    /// The positions of the headers that `-include` and `-imacros` name.
    pub(crate) headers: Vec<usize>,
    /// The value of `-o`.
    pub(crate) output: Option<&'a str>,
    /// Whether an `-O` option is present.
    pub(crate) has_opt_level: bool,
    /// Whether the standard libraries are disabled.
    pub(crate) is_bare: bool,
    /// Whether the source is a test program of `configure`.
    pub(crate) is_trial: bool,
}

/// The file stem of Autoconf's test programs.
const AUTOCONF_TEST: &str = "conftest";

impl<'a> Invocation<'a> {
    pub(crate) fn parse(arguments: &[&'a str]) -> Self {
        let mut invocation = Self::default();
        let mut linked = Product::Program;
        let mut rest = arguments.iter().copied().enumerate();
        while let Some((position, argument)) = rest.next() {
            match argument {
                "-nostdlib" | "-nodefaultlibs" | "-r" => invocation.is_bare = true,
                "-shared" | "--shared" => linked = Product::Shared,
                "-o" | "--output" => invocation.output = rest.next().map(|(_, it)| it),
                it if it.starts_with("--output=") => {
                    invocation.output = it.strip_prefix("--output=")
                }
                it if it.starts_with("-o") => invocation.output = it.strip_prefix("-o"),
                "-include" | "-imacros" => {
                    invocation.headers.extend(rest.next().map(|(position, _)| position));
                }
                it if WITH_VALUE.contains(&it) => {
                    rest.next();
                }
                it if it.starts_with("-O") => invocation.has_opt_level = true,
                it if !it.starts_with('-') || it == "-" || it.starts_with("-l") => {
                    invocation.inputs.push(position);
                    invocation.is_trial |=
                        Path::new(it).file_stem() == Some(AUTOCONF_TEST.as_ref());
                }
                _ => {}
            }
        }
        if !invocation.inputs.is_empty() && !arguments.iter().any(|it| BEFORE_LINKING.contains(it))
        {
            invocation.product = linked;
        }
        invocation
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn arguments_determine_product_and_output() {
        let parse = |line: &'static str| Invocation::parse(&line.split(' ').collect::<Vec<_>>());
        let links = |line| parse(line).product == Product::Program;
        assert!(links("a.c"));
        assert!(links("-o a a.o -lm"));
        assert!(!links("-c a.c"));
        assert!(!links("-E -"));
        assert!(!links("--version"));
        assert!(!links("-v"));
        // The value of `-o` is not an input.
        assert!(!links("-v -o a.c"));
        assert_eq!(parse("a.c -o b -x c c.txt -MT d -lm").inputs, [0, 5, 8]);
        assert!(parse("-O0 a.c").has_opt_level);
        assert!(!parse("-o a a.c").has_opt_level);
        assert_eq!(parse("-shared -o a.so a.o").product, Product::Shared);
        assert!(parse("-nostdlib a.o").is_bare);
        assert!(parse("-o conftest -g conftest.c").is_trial);
        assert!(!parse("-o conftest a.c").is_trial);
        assert_eq!(parse("a.o -o a").output, Some("a"));
        assert_eq!(parse("a.o -oa").output, Some("a"));
        assert_eq!(["a.o --output a", "a.o --output=a"].map(|it| parse(it).output), [Some("a"); 2]);
    }
}
