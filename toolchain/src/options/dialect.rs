//! Makes clang accept the C and C++ that GCC 12 accepts, and resolve undefined behaviour as GCC
//! usually does.

use std::ffi::OsString;
use std::path::Path;

use thiserror::Error;

use crate::options::abi::Abi;
use crate::options::arguments::Language;
use crate::options::gcc_options::{instruction_sets, matches_any};

/// Diagnostics that are errors in clang, and at most warnings in GCC 12.
const WARNINGS: &str = "\
    implicit-function-declaration implicit-int int-conversion incompatible-pointer-types \
    incompatible-function-pointer-types return-type return-mismatch c++11-narrowing \
    c++11-narrowing-const-reference reserved-user-defined-literal dynamic-exception-spec \
    missing-template-arg-list-after-template-kw enum-constexpr-conversion \
    elaborated-enum-class non-pod-varargs parentheses";

/// The warnings that [`crate::source::diagnostics`] acts on. They stay enabled under `-w`.
const NEEDED_WARNINGS: &str =
    "-Wmain-return-type -Wunknown-attributes -Wincompatible-pointer-types";

/// The further warnings that it acts on with `-m32`, and the options that would hide them.
const NEEDED_WARNINGS_32: &str = "-Wformat -Wimplicit-function-declaration";
const HIDING_OPTIONS_32: &str =
    "-Wno-format -Wformat=0 -Wno-implicit-function-declaration -Wno-implicit";

/// Default options, each with its minimum clang version. The build's own options override them.
const DEFAULTS: [(u32, &str); 6] = [
    (0, NEEDED_WARNINGS),
    (0, "-Wno-unknown-warning-option"),
    (0, "-fno-strict-aliasing"),
    // Allows falling off the end of a function whose result is unused.
    (0, "-fno-strict-return"),
    // x86-64 has no FMA by default, but clang would fold constants as if it had.
    (0, "-ffp-contract=off"),
    // Clang deletes code that depends on an uninitialised scalar. Zeroing arrays too would be slow.
    (18, "-ftrivial-auto-var-init=zero -ftrivial-auto-var-init-max-size=8"),
];

/// The first clang whose default is `gnu++17`, as GCC 12's is.
const CLANG_WITH_CXX17: u32 = 16;

/// An option whose effect cannot be reproduced.
#[derive(Debug, Clone, PartialEq, Eq, Error)]
#[error("the compiler option `{0}` is not supported on the grid; remove it")]
pub struct Unsupported(pub(crate) String);

/// Whether the arguments are those of a feature test by Autoconf, CMake or Meson.
#[must_use]
pub fn is_feature_test(args: &[OsString]) -> bool {
    args.iter().any(|argument| {
        let stem = Path::new(argument).file_stem().unwrap_or_default().to_string_lossy();
        matches_any("conftest testfile", &stem) || argument.to_string_lossy().contains("cmTC_")
    })
}

/// Warnings about options that make a native program's arithmetic differ from the grid's.
#[must_use]
pub fn caveats(args: &[OsString]) -> Vec<String> {
    let caveat = |option: &str| {
        let reason = match option {
            _ if instruction_sets::is_before_fma(option) => return None,
            _ if matches_any("-m32 -mfpmath=387* -mfpmath=both", option) => "x87 excess precision",
            _ if matches_any("-march=* -mfma* -mavx512*", option) => "fused multiply-add",
            _ if matches_any("-Ofast -ffast-math -funsafe-math-optimizations", option) => {
                "a different order of operations"
            }
            _ => return None,
        };
        Some(format!(
            "with `{option}` the native program may use {reason}, so the last digits of \
             floating-point results may differ"
        ))
    };
    if is_feature_test(args) {
        return Vec::new();
    }
    let options = args.iter().filter_map(|it| it.to_str());
    options.flat_map(|it| [caveat(it), instruction_sets::caveat(it)]).flatten().collect()
}

/// Prepends GCC-compatible defaults to the arguments of a 32-bit build, and drops those that only
/// GCC tolerates.
///
/// # Errors
/// [`Unsupported`].
pub fn as_gcc(
    language: Language,
    clang_version: u32,
    args: &[OsString],
) -> Result<Vec<OsString>, Unsupported> {
    as_gcc_for(Abi::Ilp32, language, clang_version, args)
}

/// Like [`as_gcc`], for either ABI.
///
/// # Errors
/// [`Unsupported`].
#[doc(hidden)]
pub fn as_gcc_for(
    abi: Abi,
    language: Language,
    clang_version: u32,
    args: &[OsString],
) -> Result<Vec<OsString>, Unsupported> {
    let texts = || args.iter().filter_map(|it| it.to_str());
    let has = |patterns| texts().any(|it| matches_any(patterns, it));
    let is_test = is_feature_test(args);
    // Failing a feature test makes the build choose its portable code.
    if let Some(option) = texts().find(|it| is_test && instruction_sets::is_hidden(it)) {
        return Err(Unsupported(option.to_owned()));
    }
    // Clang would ignore this option and compute different results.
    if let Some(option) = texts().find(|it| *it == "-fsingle-precision-constant") {
        return Err(Unsupported(option.to_owned()));
    }
    let is_c = |it: &str| Path::new(it).extension().is_some_and(|extension| extension == "c");
    // GCC ignores a standard of the other language.
    let other_standard = match language {
        _ if has("-x*") => "",
        Language::Cxx => "-std=c8* -std=c9* -std=c1* -std=gnu8* -std=gnu9* -std=gnu1*",
        Language::C if texts().any(is_c) => "-std=c++* -std=gnu++*",
        Language::C => "",
    };
    let mut clang_args: Vec<OsString> = vec!["--start-no-unused-arguments".into()];
    let defaults = DEFAULTS.iter().filter(|(since, _)| clang_version >= *since);
    clang_args.extend(defaults.flat_map(|(_, options)| options.split(' ')).map(OsString::from));
    clang_args.extend(WARNINGS.split_whitespace().map(|name| format!("-Wno-error={name}").into()));
    // No `-fwrapv` if the build wants overflows reported.
    clang_args.extend((!has("-fsanitize=* --sanitize -ftrapv")).then(|| "-fwrapv".into()));
    // `diagnostics` corrects some of these errors, and must see all of them.
    clang_args.extend(has("-fpermissive").then(|| "-ferror-limit=0".into()));
    if language == Language::Cxx && clang_version < CLANG_WITH_CXX17 && !has("-x*") {
        clang_args.push("-std=gnu++17".into());
    }
    clang_args.push("--end-no-unused-arguments".into());
    let is_dropped = |option: &str| {
        // Clang's warnings differ from GCC's, and `diagnostics` relies on some of them.
        let hides_or_fails = "-Werror -pedantic-errors -w -Wno-incompatible-pointer-types";
        // WebAssembly has no common symbols: see `common_symbols`.
        option == "-fcommon"
            // Meson's probes would fail on those of our own warnings that this clang lacks.
            || option == "-Werror=unknown-warning-option"
            || matches_any(other_standard, option)
            || !is_test && matches_any(hides_or_fails, option)
            || !is_test && abi == Abi::Ilp32 && matches_any(HIDING_OPTIONS_32, option)
    };
    clang_args.extend(args.iter().filter(|it| !it.to_str().is_some_and(is_dropped)).cloned());
    // Libtool probes the compiler with `g++ -v`. Our linker options must not trigger a link.
    if has("-v") && texts().all(|it| it.len() > 1 && it.starts_with('-')) && !has("-l*") {
        clang_args.push("-fsyntax-only".into());
    }
    if has("-w") && !is_test {
        clang_args.push("-Wno-everything".into());
        let needed =
            [NEEDED_WARNINGS].into_iter().chain((abi == Abi::Ilp32).then_some(NEEDED_WARNINGS_32));
        clang_args.extend(needed.flat_map(|it| it.split(' ')).map(OsString::from));
    }
    Ok(clang_args)
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Translates `line`, and returns the arguments after the defaults.
    fn translate(language: Language, line: &str) -> Result<String, Unsupported> {
        let args: Vec<OsString> = line.split(' ').map(OsString::from).collect();
        let clang_args = as_gcc(language, 22, &args)?.join(" ".as_ref()).into_string().unwrap();
        Ok(clang_args.split_once("--end-no-unused-arguments ").unwrap().1.to_owned())
    }

    #[test]
    fn feature_tests_see_real_failures() {
        assert_eq!(translate(Language::C, "-Werror -mavx2 a.c").unwrap(), "-mavx2 a.c");
        assert_eq!(translate(Language::C, "-Werror conftest.c").unwrap(), "-Werror conftest.c");
        assert!(translate(Language::C, "-mavx2 conftest.c").is_ok());
        assert!(translate(Language::C, "-mfma conftest.c").is_err());
        assert!(translate(Language::C, "-mbmi2 -o CMakeFiles/cmTC_1.dir/src.c.o src.c").is_err());
    }

    #[test]
    fn options_that_change_native_rounding_have_a_caveat() {
        let count = |option: &str| caveats(&[option.into()]).len();
        assert_eq!(["-march=native", "-mfpmath=387", "-Ofast"].map(count), [1; 3]);
        assert_eq!(["-march=x86-64", "-mfpmath=sse", "-mavx2"].map(count), [0; 3]);
    }

    #[test]
    fn option_that_clang_would_wrongly_ignore_is_refused() {
        assert!(translate(Language::C, "-fsingle-precision-constant a.c").is_err());
    }

    #[test]
    fn standard_of_the_other_language_is_ignored() {
        assert_eq!(translate(Language::C, "-std=c++11 a.c").unwrap(), "a.c");
        assert_eq!(translate(Language::C, "-std=c++11 a.cc").unwrap(), "-std=c++11 a.cc");
        assert_eq!(
            translate(Language::Cxx, "-std=gnu99 -std=c++11 a.c").unwrap(),
            "-std=c++11 a.c"
        );
        assert_eq!(translate(Language::Cxx, "-std=c99 -x c a.c").unwrap(), "-std=c99 -x c a.c");
    }
}
