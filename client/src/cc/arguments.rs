//! From the arguments of a build to those of clang: what is missing is added, and what only means
//! something for other machines is left out.

use std::ffi::OsString;
use std::path::{Path, PathBuf};

use manyhands_prepare::serial;
use thiserror::Error;

pub use super::exceptions::Exceptions;
use super::foreign::translated;
use super::invocation::{Invocation, Product};
use super::{sanitizer, stack};

/// The language that an input without a telling name is in, and whose library is linked.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Language {
    /// C.
    C,
    /// C++.
    Cxx,
}

/// What the arguments depend on beside the build's own.
#[derive(Debug, Clone, Copy)]
pub struct Target<'a> {
    /// The name that clang knows the platform by.
    pub triple: &'a str,
    /// The folder that [`super::sysroot`] made.
    pub sysroot: &'a Path,
    /// What a `throw` does.
    pub exceptions: Exceptions,
    /// Whether this machine is to run what is linked, as a build says that tries out programs.
    pub is_trial: bool,
}

/// What is to be done.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Plan {
    /// The arguments for clang.
    pub arguments: Vec<OsString>,
    /// The program that comes out, if one is linked with our libraries.
    pub program: Option<PathBuf>,
    /// Whether this machine is to run it.
    pub is_trial: bool,
}

/// Why a build asks for something that cannot be.
#[derive(Debug, Clone, PartialEq, Eq, Error)]
pub enum Refused {
    /// There is nothing that would load one.
    #[error(
        "`-shared`: a program for the grid is one module, without shared libraries; configure the build \
         with `--disable-shared`, or `-DBUILD_SHARED_LIBS=OFF` for CMake"
    )]
    Shared,
}

/// What programs look for that know systems of this kind, and what wasi-libc offers only by name.
const DEFINITIONS: [&str; 8] = [
    "-D__unix__=1",
    "-D__unix=1",
    // Every x86-64 has it, and programs may have no other way: see `tasks/posix/include/x86`.
    "-D__SSE__=1",
    "-D__SSE2__=1",
    "-D_WASI_EMULATED_SIGNAL",
    "-D_WASI_EMULATED_PROCESS_CLOCKS",
    "-D_WASI_EMULATED_MMAN",
    "-D_WASI_EMULATED_GETPID",
];

/// Folders of headers that take the place of clang's own and of the C++ library's.
pub(super) const FIRST: [&str; 2] = ["include/x86", "include/cxx"];

/// The sysroot's response file with a `--wrap` option for each function that we intercept.
#[doc(hidden)]
pub const WRAPPERS: &str = "wrappers.rsp";

/// Ours comes before the C library, so that what is in both is ours: see `tasks/posix`.
const LIBRARIES: [&str; 6] = [
    "-lmanyhands-posix",
    "-lwasi-emulated-signal",
    "-lwasi-emulated-process-clocks",
    "-lwasi-emulated-mman",
    "-lwasi-emulated-getpid",
    "-lc-printscan-long-double",
];

/// A program is one module, and is optimised as one.
const AS_A_WHOLE: [&str; 5] = [
    "-flto",
    // A loop of unknown length that is unrolled needs registers, of which the sandbox leaves few; and calls cost more there.
    "-mllvm",
    "-unroll-runtime=false",
    "-Wl,-mllvm,-unroll-runtime=false,-mllvm,-inline-threshold=750,--lto-O3",
    // It is the linker that writes the code then, and clang tells it nothing of exceptions.
    "-Wl,-mllvm,-wasm-enable-eh,-mllvm,-wasm-enable-sjlj,-mllvm,-wasm-use-legacy-eh=false,-mllvm,-exception-model=wasm",
];

/// Has each file compiled to its end.
pub const FILE_BY_FILE: &str = "-fno-lto";

/// What is to be done for the arguments of a build.
///
/// # Errors
/// When the build asks for what no program of the grid can have.
pub fn plan(language: Language, given: &[OsString], target: Target<'_>) -> Result<Plan, Refused> {
    let texts = texts(given);
    let invocation = Invocation::of(&texts);
    if invocation.product == Product::Shared {
        return Err(Refused::Shared);
    }
    let mut made = platform(language, target);
    if !invocation.says_optimisation {
        made.push("-O2".into());
    }
    if target.exceptions == Exceptions::Caught {
        // For thread-local variables. `serial::lower` removes the atomics after linking.
        made.push("-matomics".into());
        made.extend(AS_A_WHOLE.map(OsString::from));
        // Whoever asks for these looks at what comes out.
        let is_looked_at =
            invocation.is_trial || texts.iter().any(|it| matches!(*it, "-S" | "-O0"));
        made.extend(is_looked_at.then(|| FILE_BY_FILE.into()));
    }
    // An object that is made of others gets no start code: the program's own link brings that.
    made.extend(texts.contains(&"-r").then(|| "-nostdlib".into()));
    if texts.contains(&sanitizer::OPTION) {
        made.extend(sanitizer::CHECKS.map(OsString::from));
    }
    made.push("--end-no-unused-arguments".into());
    made.extend(translated(given).into_iter().filter(|it| it != sanitizer::OPTION));
    if invocation.product != Product::Program || invocation.is_bare {
        return Ok(Plan { arguments: made, program: None, is_trial: false });
    }
    made.push(joined("@", &target.sysroot.join(WRAPPERS)));
    made.push(stack::option(&texts).into());
    made.push(format!("-Wl,--export-if-defined={}", serial::TLS_BASE).into());
    made.extend(LIBRARIES.map(OsString::from));
    let is_trial = invocation.is_trial || target.is_trial;
    Ok(Plan {
        arguments: made,
        program: Some(invocation.output.unwrap_or("a.out").into()),
        is_trial,
    })
}

/// Clang's options for this way of handling exceptions.
fn exception_options(exceptions: Exceptions, language: Language) -> &'static [&'static str] {
    const FINAL_FORM: &str = "-wasm-use-legacy-eh=false";
    const JUMPS: &str = "-wasm-enable-sjlj";
    match (exceptions, language) {
        (Exceptions::Fatal, _) => &[],
        (Exceptions::Caught, Language::C) => {
            &["-mexception-handling", "-mllvm", JUMPS, "-mllvm", FINAL_FORM]
        }
        (Exceptions::Caught, Language::Cxx) => {
            &["-fwasm-exceptions", "-mllvm", JUMPS, "-mllvm", FINAL_FORM]
        }
    }
}

/// The module that a call with these arguments links, with or without our libraries.
#[must_use]
pub fn module(given: &[OsString]) -> Option<PathBuf> {
    let texts = texts(given);
    let links = Invocation::of(&texts).product == Product::Program && !texts.contains(&"-r");
    links.then(|| output(given).unwrap_or_else(|| "a.out".into()))
}

/// The file that `-o` names.
#[must_use]
pub fn output(given: &[OsString]) -> Option<PathBuf> {
    let separate = given.windows(2).rfind(|pair| pair[0] == "-o").map(|pair| (&pair[1]).into());
    separate.or_else(|| Invocation::of(&texts(given)).output.map(PathBuf::from))
}

/// An argument that is not UTF-8 can only be the name of a file.
fn texts(given: &[OsString]) -> Vec<&str> {
    given.iter().map(|it| it.to_str().unwrap_or("file")).collect()
}

/// What every call begins with. Clang is not to complain that it needs no options for linking when it
/// compiles, since nobody gave them.
fn platform(language: Language, target: Target<'_>) -> Vec<OsString> {
    let mut made: Vec<OsString> = vec!["--start-no-unused-arguments".into()];
    if language == Language::Cxx {
        // `register` means nothing any more, and GCC takes it with a warning.
        made.extend(["--driver-mode=g++", "-Wno-error=register"].map(OsString::from));
    }
    made.push(format!("--target={}", target.triple).into());
    made.push(joined("--sysroot=", target.sysroot));
    // Newer compilers know the same platform by another name, and say so at each call.
    made.extend(["-Wno-deprecated", "-Wdeprecated-declarations", "-msimd128"].map(Into::into));
    for first in FIRST {
        made.extend(["-isystem".into(), target.sysroot.join(first).into_os_string()]);
    }
    made.extend(DEFINITIONS.map(OsString::from));
    made.extend(exception_options(target.exceptions, language).iter().map(OsString::from));
    made
}

/// An option with a path behind it.
fn joined(option: &str, path: &Path) -> OsString {
    let mut joined = OsString::from(option);
    joined.push(path);
    joined
}

#[cfg(test)]
mod tests {
    use super::*;

    fn target() -> Target<'static> {
        let sysroot = Path::new("/s");
        Target { triple: "wasm32-wasi", sysroot, exceptions: Exceptions::Fatal, is_trial: false }
    }

    fn told(language: Language, line: &str) -> String {
        let given: Vec<OsString> = line.split_whitespace().map(OsString::from).collect();
        let made = plan(language, &given, target()).unwrap().arguments;
        let made: Vec<&str> = made.iter().map(|it| it.to_str().unwrap()).collect();
        made.join(" ")
    }

    #[test]
    fn compiling_needs_no_libraries() {
        let told = told(Language::C, "-c a.c -o a.o");
        assert!(told.contains("--target=wasm32-wasi --sysroot=/s"), "{told}");
        assert!(told.ends_with("-O2 --end-no-unused-arguments -c a.c -o a.o"), "{told}");
    }

    #[test]
    fn what_the_build_says_of_optimisation_holds() {
        let told = told(Language::C, "-O0 -c a.c");
        assert!(!told.contains("-O2"), "{told}");
    }

    #[test]
    fn linking_brings_the_stack_and_the_libraries() {
        let told = told(Language::Cxx, "a.o -lfoo -o a");
        assert!(told.contains("--driver-mode=g++"), "{told}");
        let (given, libraries) = told.split_once("a.o -lfoo -o a ").unwrap();
        assert!(!given.contains("-l"), "{given}");
        let first = "@/s/wrappers.rsp -Wl,--stack-first,-z,stack-size=8454144";
        assert!(libraries.starts_with(first), "{libraries}");
        // The first library that has a name gives it.
        assert!(libraries.contains("-lmanyhands-posix -lwasi-emulated-signal"), "{libraries}");
    }

    #[test]
    fn what_configure_tries_out_is_to_run_here() {
        let trial = |line: &str| {
            let given: Vec<OsString> = line.split(' ').map(OsString::from).collect();
            let Plan { program, is_trial, .. } = plan(Language::C, &given, target()).unwrap();
            program.filter(|_| is_trial)
        };
        assert_eq!(trial("conftest.c -lm"), Some("a.out".into()));
        assert_eq!(trial("-o conftest conftest.c"), Some("conftest".into()));
        assert_eq!(trial("-c conftest.c"), None);
        assert_eq!(trial("-o program program.c"), None);
    }

    #[test]
    fn a_program_is_optimised_as_a_whole_unless_the_build_says_otherwise() {
        let target = Target { exceptions: Exceptions::Caught, ..target() };
        let last_word = |line: &str| {
            let given: Vec<OsString> = line.split(' ').map(OsString::from).collect();
            let made = plan(Language::C, &given, target).unwrap().arguments;
            made.into_iter().rfind(|it| it.to_str().unwrap().ends_with("lto")).unwrap()
        };
        assert_eq!(["-c a.c", "a.o"].map(last_word), ["-flto"; 2]);
        let others = ["-fno-lto -c a.c", "-S a.c", "-O0 a.c", "-c conftest.c"];
        assert_eq!(others.map(last_word), [FILE_BY_FILE; 4]);
    }

    #[test]
    fn questions_link_nothing() {
        for line in ["--version", "-v", "-dumpmachine", "-E -", "-print-search-dirs"] {
            let told = told(Language::C, line);
            assert!(told.ends_with(line), "{told}");
        }
    }

    #[test]
    fn bare_programs_get_no_libraries() {
        let told = told(Language::C, "-nostdlib a.o");
        assert!(!told.contains("-l"), "{told}");
    }

    #[test]
    fn there_are_no_shared_libraries() {
        let given = ["-shared", "a.o", "-o", "a.so"].map(OsString::from);
        assert_eq!(plan(Language::C, &given, target()), Err(Refused::Shared));
    }
}
