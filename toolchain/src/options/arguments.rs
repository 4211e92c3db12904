//! Translates a build's compiler arguments into clang's: adds the options for WASI, and drops those
//! that apply only to other platforms.

use std::ffi::OsString;
use std::path::{Path, PathBuf};

use manyhands_passes::{memory32, serial};
use thiserror::Error;

use crate::options::abi::Abi;
pub use crate::options::exceptions::Exceptions;
use crate::options::gcc_options::{instruction_sets, matches_any, translate_options};
use crate::options::invocation::{Invocation, Product};
use crate::options::sanitizer;
use crate::options::stack;

/// The default language of the inputs, which also selects the standard library to link.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Language {
    /// C.
    C,
    /// C++.
    Cxx,
}

/// The compilation target.
#[derive(Debug, Clone, Copy)]
pub struct Target<'a> {
    /// Clang's target triple.
    pub triple: &'a str,
    /// The sysroot's folder.
    pub sysroot: &'a Path,
    /// How exceptions are handled.
    pub exceptions: Exceptions,
    /// Whether linked programs must be runnable on this machine, for builds that execute them.
    pub is_trial: bool,
}

/// A planned invocation of clang.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Plan {
    /// The arguments for clang.
    pub arguments: Vec<OsString>,
    /// The output path, if a program is linked with our libraries.
    pub program: Option<PathBuf>,
    /// Whether the program must be runnable on this machine.
    pub is_trial: bool,
}

/// An unsupported request from a build.
#[derive(Debug, Clone, PartialEq, Eq, Error)]
pub enum Refused {
    /// The sandbox cannot load shared libraries. The driver emulates them before it plans a link.
    #[error(
        "`-shared` is not supported: grid programs are linked statically; configure the build \
         with `--disable-shared`, or `-DBUILD_SHARED_LIBS=OFF` for CMake"
    )]
    Shared,
}

/// Macros that programs expect on Unix.
const DEFINITIONS: [&str; 4] = [
    "-D__unix__=1",
    "-D__unix=1",
    // Programs for x86-64 may assume SSE2: see `toolchain/libc/include/x86`.
    "-D__SSE__=1",
    "-D__SSE2__=1",
];

/// The options for 64-bit Linux.
const OPTIONS_64: [&str; 5] = [
    "-D__linux__=1",
    "-D__linux=1",
    "-D__gnu_linux__=1",
    "-DBOOST_COMPILER_CONFIG=<manyhands-boost.h>",
    "-stdlib=libstdc++",
];

/// The version of OpenMP that GCC 12 claims. Older Mesons do not know clang's.
const GCC_OPENMP: [&str; 2] = ["-U_OPENMP", "-D_OPENMP=201511"];

/// Older spellings, which GCC defines unless it follows a standard strictly.
const GNU_MACROS: [&str; 2] = ["-Dlinux=1", "-Dunix=1"];

/// Macros that enable wasi-libc's emulations.
const OPTIONS_32: [&str; 4] = [
    "-D_WASI_EMULATED_SIGNAL",
    "-D_WASI_EMULATED_PROCESS_CLOCKS",
    "-D_WASI_EMULATED_MMAN",
    "-D_WASI_EMULATED_GETPID",
];

/// Header folders that override those of clang and of the C++ library.
pub(crate) const OVERRIDE_HEADERS: [&str; 3] = ["include/x86", "include/cxx", "include/openmp"];

/// The sysroot's response file with a `--wrap` option for each function that we intercept.
#[doc(hidden)]
pub const WRAPPERS: &str = "wrappers.rsp";

/// Our library (`toolchain/libc`) comes first, so that it overrides the C library.
const LIBRARIES_32: [&str; 6] = [
    "-lmanyhands-posix",
    "-lwasi-emulated-signal",
    "-lwasi-emulated-process-clocks",
    "-lwasi-emulated-mman",
    "-lwasi-emulated-getpid",
    "-lc-printscan-long-double",
];

/// Options for link-time optimisation.
const LTO_OPTIONS: [&str; 5] = [
    "-flto",
    // Runtime unrolling needs registers, which are scarce in the sandbox.
    "-mllvm",
    "-unroll-runtime=false",
    "-Wl,-mllvm,-unroll-runtime=false,--lto-O3",
    // With LTO the linker generates the code, and clang does not pass it the exception options.
    "-Wl,-mllvm,-wasm-enable-eh,-mllvm,-wasm-enable-sjlj,-mllvm,-wasm-use-legacy-eh=false,\
     -mllvm,-exception-model=wasm",
];

/// Disables link-time optimisation.
pub const NO_LTO: &str = "-fno-lto";
/// The name in earlier releases.
pub use NO_LTO as FILE_BY_FILE;

/// Plans the clang invocation for a build's arguments.
///
/// # Errors
/// If the build asks for a shared library.
pub fn plan(language: Language, args: &[OsString], target: Target<'_>) -> Result<Plan, Refused> {
    let texts = texts(args);
    let invocation = Invocation::parse(&texts);
    if invocation.product == Product::Shared {
        return Err(Refused::Shared);
    }
    let (abi, is_sanitized) = (Abi::of(target.triple), texts.contains(&sanitizer::OPTION));
    let mut arguments = platform(language, target);
    if abi == Abi::Lp64 && !texts.iter().any(|it| matches_any("-ansi -std=c* -std=iso*", it)) {
        arguments.extend(GNU_MACROS.map(OsString::from));
    }
    let openmp = texts.iter().rfind(|it| matches_any("-fopenmp -fopenmp=* -fno-openmp", it));
    if abi == Abi::Lp64 && openmp.is_some_and(|it| *it != "-fno-openmp") {
        arguments.extend(GCC_OPENMP.map(OsString::from));
    }
    if !invocation.has_opt_level {
        arguments.push("-O2".into());
    }
    if target.exceptions == Exceptions::Caught {
        // For thread-local variables. `serial::lower` removes the atomics after linking.
        arguments.push("-matomics".into());
        arguments.extend(LTO_OPTIONS.map(OsString::from));
        // These builds inspect the compiler's output, which must not be bitcode.
        let needs_code = invocation.is_trial || texts.iter().any(|it| matches!(*it, "-S" | "-O0"));
        arguments.extend(needs_code.then(|| NO_LTO.into()));
    }
    // A relocatable object gets no startup code, because the final link adds it.
    arguments.extend(texts.contains(&"-r").then(|| "-nostdlib".into()));
    if is_sanitized {
        arguments.extend(sanitizer::checks(abi).iter().map(OsString::from));
    }
    arguments.push("--end-no-unused-arguments".into());
    arguments.extend(translate_options(args, abi).into_iter().filter(|it| it != sanitizer::OPTION));
    // The 64-bit C library needs our memory layout, even if the build links it by hand.
    let names_libc = abi == Abi::Lp64 && texts.contains(&"-lc") && !texts.contains(&"-r");
    if invocation.product != Product::Program || invocation.is_bare && !names_libc {
        return Ok(Plan { arguments, program: None, is_trial: false });
    }
    arguments.push(stack::option(&texts).into());
    arguments.push(format!("-Wl,--export-if-defined={}", serial::TLS_BASE).into());
    match abi {
        Abi::Lp64 => {
            // Our `libc.a` includes compiler-rt, which clang would look for among its own files.
            arguments.push("-nodefaultlibs".into());
            // Builds also link Fortran objects with the C compiler.
            arguments.push("-lmanyhands-fortran".into());
            arguments.push(format!("-Wl,--export-if-defined={}", memory32::CALLED_POINTER).into());
            arguments.extend((language == Language::Cxx).then(|| "-lstdc++".into()));
            arguments.push("-lc".into());
            let checked = || format!("-Wl,--export={}", memory32::BAD_ADDRESS).into();
            arguments.extend(is_sanitized.then(checked));
        }
        Abi::Ilp32 => {
            arguments.push(joined("@", &target.sysroot.join(WRAPPERS)));
            arguments.extend(LIBRARIES_32.map(OsString::from));
        }
    }
    let is_trial = invocation.is_trial || target.is_trial;
    let program = Some(invocation.output.unwrap_or("a.out").into());
    Ok(Plan { arguments, program, is_trial })
}

/// Clang's options for an exception mode.
fn exception_options(exceptions: Exceptions, language: Language) -> &'static [&'static str] {
    const NO_LEGACY_EH: &str = "-wasm-use-legacy-eh=false";
    const ENABLE_SJLJ: &str = "-wasm-enable-sjlj";
    match (exceptions, language) {
        (Exceptions::Fatal, _) => &[],
        (Exceptions::Caught, Language::C) => {
            &["-mexception-handling", "-mllvm", ENABLE_SJLJ, "-mllvm", NO_LEGACY_EH]
        }
        (Exceptions::Caught, Language::Cxx) => {
            &["-fwasm-exceptions", "-mllvm", ENABLE_SJLJ, "-mllvm", NO_LEGACY_EH]
        }
    }
}

/// The path of the module that these arguments link, with or without our libraries.
#[must_use]
pub fn module(args: &[OsString]) -> Option<PathBuf> {
    let texts = texts(args);
    let links = Invocation::parse(&texts).product == Product::Program && !texts.contains(&"-r");
    links.then(|| output(args).unwrap_or_else(|| "a.out".into()))
}

/// The file that `-o` specifies.
#[must_use]
pub fn output(args: &[OsString]) -> Option<PathBuf> {
    let separate = args.windows(2).rfind(|pair| pair[0] == "-o").map(|pair| (&pair[1]).into());
    separate.or_else(|| Invocation::parse(&texts(args)).output.map(PathBuf::from))
}

/// The input files, whatever their language, and the headers that options include.
pub fn inputs(args: &[OsString]) -> impl Iterator<Item = &Path> {
    let Invocation { inputs, headers, .. } = Invocation::parse(&texts(args));
    inputs.into_iter().chain(headers).map(|it| Path::new(&args[it]))
}

/// Converts the arguments to strings. One that is not UTF-8 can only be a file name.
pub(crate) fn texts(args: &[OsString]) -> Vec<&str> {
    args.iter().map(|it| it.to_str().unwrap_or("file")).collect()
}

/// The leading options of every invocation. The user did not pass them, so clang must not warn if
/// some are unused. The caller ends that section with `--end-no-unused-arguments`.
fn platform(language: Language, target: Target<'_>) -> Vec<OsString> {
    let mut arguments: Vec<OsString> = vec!["--start-no-unused-arguments".into()];
    if language == Language::Cxx {
        // C++17 removed `register`, but GCC accepts it with a warning.
        arguments.extend(["--driver-mode=g++", "-Wno-error=register"].map(OsString::from));
    }
    arguments.push(format!("--target={}", target.triple).into());
    arguments.push(joined("--sysroot=", target.sysroot));
    // Newer compilers deprecate the old target triple, and would warn on every call.
    arguments.extend(["-Wno-deprecated", "-Wdeprecated-declarations", "-msimd128"].map(Into::into));
    for prefix in OVERRIDE_HEADERS {
        arguments.extend(["-isystem".into(), target.sysroot.join(prefix).into_os_string()]);
    }
    let options = if Abi::of(target.triple) == Abi::Lp64 { &OPTIONS_64[..] } else { &OPTIONS_32 };
    arguments.extend(DEFINITIONS.iter().chain(options).map(OsString::from));
    arguments.extend(instruction_sets::builtins().map(OsString::from));
    arguments.extend(exception_options(target.exceptions, language).iter().map(OsString::from));
    arguments
}

/// Appends a path to an option.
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

    fn plan_line(language: Language, line: &str) -> String {
        let args: Vec<OsString> = line.split_whitespace().map(OsString::from).collect();
        let arguments = plan(language, &args, target()).unwrap().arguments;
        let arguments: Vec<&str> = arguments.iter().map(|it| it.to_str().unwrap()).collect();
        arguments.join(" ")
    }

    #[test]
    fn compiling_needs_no_libraries() {
        let command = plan_line(Language::C, "-c a.c -o a.o");
        assert!(command.contains("--target=wasm32-wasi --sysroot=/s"), "{command}");
        assert!(command.ends_with("-O2 --end-no-unused-arguments -c a.c -o a.o"), "{command}");
    }

    #[test]
    fn explicit_optimisation_level_is_respected() {
        let command = plan_line(Language::C, "-O0 -c a.c");
        assert!(!command.contains("-O2"), "{command}");
    }

    #[test]
    fn linking_adds_stack_size_and_libraries() {
        let command = plan_line(Language::Cxx, "a.o -lfoo -o a");
        assert!(command.contains("--driver-mode=g++"), "{command}");
        let (args, libraries) = command.split_once("a.o -lfoo -o a ").unwrap();
        assert!(!args.contains("-l"), "{args}");
        let prefix = "-Wl,--stack-first,-z,stack-size=8454144";
        assert!(libraries.starts_with(prefix), "{libraries}");
        // The linker uses the first library that defines a symbol.
        let ours = "@/s/wrappers.rsp -lmanyhands-posix -lwasi-emulated-signal";
        assert!(libraries.contains(ours), "{libraries}");
    }

    #[test]
    fn configure_tests_are_runnable_locally() {
        let trial = |line: &str| {
            let args: Vec<OsString> = line.split(' ').map(OsString::from).collect();
            let Plan { program, is_trial, .. } = plan(Language::C, &args, target()).unwrap();
            program.filter(|_| is_trial)
        };
        assert_eq!(trial("conftest.c -lm"), Some("a.out".into()));
        assert_eq!(trial("-o conftest conftest.c"), Some("conftest".into()));
        assert_eq!(trial("-c conftest.c"), None);
        assert_eq!(trial("-o program program.c"), None);
    }

    #[test]
    fn lto_is_on_unless_the_build_disables_it() {
        let target = Target { exceptions: Exceptions::Caught, ..target() };
        let last_lto_option = |line: &str| {
            let args: Vec<OsString> = line.split(' ').map(OsString::from).collect();
            let arguments = plan(Language::C, &args, target).unwrap().arguments;
            arguments.into_iter().rfind(|it| it.to_str().unwrap().ends_with("lto")).unwrap()
        };
        assert_eq!(["-c a.c", "a.o"].map(last_lto_option), ["-flto"; 2]);
        let others = ["-fno-lto -c a.c", "-S a.c", "-O0 a.c", "-c conftest.c"];
        assert_eq!(others.map(last_lto_option), [NO_LTO; 4]);
    }

    #[test]
    fn informational_options_do_not_link() {
        for line in ["--version", "-v", "-dumpmachine", "-E -", "-print-search-dirs"] {
            let command = plan_line(Language::C, line);
            assert!(command.ends_with(line), "{command}");
        }
    }

    #[test]
    fn bare_programs_get_no_libraries() {
        let command = plan_line(Language::C, "-nostdlib a.o");
        assert!(!command.contains("-l"), "{command}");
    }

    #[test]
    fn shared_libraries_are_refused() {
        let args = ["-shared", "a.o", "-o", "a.so"].map(OsString::from);
        assert_eq!(plan(Language::C, &args, target()), Err(Refused::Shared));
    }
}
