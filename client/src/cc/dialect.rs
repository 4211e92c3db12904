//! Makes clang accept the C and C++ that GCC 12 accepts, and resolve undefined behaviour as GCC
//! usually does.

use std::ffi::OsString;
use std::path::Path;

use thiserror::Error;

use super::arguments::Language;
use super::foreign::{is_among, is_unavailable_instruction_set};

/// Diagnostics that are errors in clang, and at most warnings in GCC 12.
const WARNINGS: &str = "\
    implicit-function-declaration implicit-int int-conversion incompatible-pointer-types \
    incompatible-function-pointer-types return-type return-mismatch c++11-narrowing \
    c++11-narrowing-const-reference reserved-user-defined-literal dynamic-exception-spec \
    missing-template-arg-list-after-template-kw enum-constexpr-conversion \
    elaborated-enum-class non-pod-varargs";

/// The warnings that [`super::diagnostics`] acts on. They stay enabled under `-w`.
const NEEDED_WARNINGS: &str =
    "-Wformat -Wincompatible-pointer-types -Wimplicit-function-declaration -Wmain-return-type";

/// Options with the first clang that has them. The build's own options come later and win.
const DEFAULTS: [(u32, &str); 6] = [
    (0, NEEDED_WARNINGS),
    (0, "-Wno-unknown-warning-option"),
    (0, "-fno-strict-aliasing"),
    // Falling off the end of a function whose result nobody uses.
    (0, "-fno-strict-return"),
    // x86-64 has no FMA by default, but clang would fold constants as if it had.
    (0, "-ffp-contract=off"),
    // Clang deletes code that depends on an uninitialised scalar. Arrays would cost time.
    (18, "-ftrivial-auto-var-init=zero -ftrivial-auto-var-init-max-size=8"),
];

/// The first clang whose default is `gnu++17`, as GCC 12's is.
const CLANG_WITH_CXX17: u32 = 16;

/// An option whose effect cannot be reproduced.
#[derive(Debug, Clone, PartialEq, Eq, Error)]
#[error("`{0}` is not supported on the grid")]
pub struct Unsupported(String);

/// Whether the arguments are those of a feature test by Autoconf, CMake or Meson.
#[must_use]
pub fn is_feature_test(given: &[OsString]) -> bool {
    given.iter().any(|argument| {
        let stem = Path::new(argument).file_stem().unwrap_or_default().to_string_lossy();
        is_among("conftest testfile", &stem) || argument.to_string_lossy().contains("cmTC_")
    })
}

/// How the native program's arithmetic differs from ours because of these options.
#[must_use]
pub fn caveats(given: &[OsString]) -> Vec<String> {
    let caveat = |option: &str| {
        let reason = match option {
            "-march=x86-64" | "-march=x86-64-v2" => return None,
            _ if is_among("-m32 -mfpmath=387* -mfpmath=both", option) => "x87 excess precision",
            _ if is_among("-march=* -mfma* -mavx512*", option) => "fused multiply-add",
            _ if is_among("-Ofast -ffast-math -funsafe-math-optimizations", option) => {
                "another order of operations"
            }
            _ => return None,
        };
        Some(format!(
            "with `{option}` the native program may use {reason}, so the last digits of \
             floating-point results may differ"
        ))
    };
    if is_feature_test(given) {
        return Vec::new();
    }
    given.iter().filter_map(|it| caveat(it.to_str()?)).collect()
}

/// The build's arguments, with the defaults before them and without what only GCC tolerates.
///
/// # Errors
/// [`Unsupported`].
pub fn as_gcc(
    language: Language,
    clang_version: u32,
    given: &[OsString],
) -> Result<Vec<OsString>, Unsupported> {
    let texts = || given.iter().filter_map(|it| it.to_str());
    let has = |patterns| texts().any(|it| is_among(patterns, it));
    let is_test = is_feature_test(given);
    // Failing a feature test makes the build choose its portable code.
    if let Some(option) = texts().find(|it| is_test && is_unavailable_instruction_set(it)) {
        return Err(Unsupported(option.to_owned()));
    }
    // Clang would ignore it and compute other numbers.
    if let Some(option) = texts().find(|it| *it == "-fsingle-precision-constant") {
        return Err(Unsupported(option.to_owned()));
    }
    let is_c = |it: &str| Path::new(it).extension().is_some_and(|ending| ending == "c");
    // GCC ignores a standard of the other language.
    let other_standard = match language {
        _ if has("-x*") => "",
        Language::Cxx => "-std=c8* -std=c9* -std=c1* -std=gnu8* -std=gnu9* -std=gnu1*",
        Language::C if texts().any(is_c) => "-std=c++* -std=gnu++*",
        Language::C => "",
    };
    let mut made: Vec<OsString> = vec!["--start-no-unused-arguments".into()];
    let defaults = DEFAULTS.iter().filter(|(since, _)| clang_version >= *since);
    made.extend(defaults.flat_map(|(_, options)| options.split(' ')).map(OsString::from));
    made.extend(WARNINGS.split_whitespace().map(|name| format!("-Wno-error={name}").into()));
    // The sanitizer is there to report overflow.
    made.extend((!has("-fsanitize=* --sanitize -ftrapv")).then(|| "-fwrapv".into()));
    if language == Language::Cxx && clang_version < CLANG_WITH_CXX17 && !has("-x*") {
        made.push("-std=gnu++17".into());
    }
    made.push("--end-no-unused-arguments".into());
    let is_dropped = |option: &str| {
        // Clang warns of other things than GCC, and some of its warnings are needed.
        let hides_or_fails = "-Werror -pedantic-errors -w -Wno-format -Wformat=0 \
            -Wno-incompatible-pointer-types -Wno-implicit-function-declaration -Wno-implicit";
        // WebAssembly has no common symbols: see `common_symbols`.
        option == "-fcommon"
            || is_among(other_standard, option)
            || !is_test && is_among(hides_or_fails, option)
    };
    made.extend(given.iter().filter(|it| !it.to_str().is_some_and(is_dropped)).cloned());
    // Libtool asks `g++ -v` whether there is a compiler. Our linker options must not start a link.
    if has("-v") && texts().all(|it| it.len() > 1 && it.starts_with('-')) && !has("-l*") {
        made.push("-fsyntax-only".into());
    }
    if has("-w") && !is_test {
        made.push("-Wno-everything".into());
        made.extend(NEEDED_WARNINGS.split(' ').map(OsString::from));
    }
    Ok(made)
}

#[cfg(test)]
mod tests {
    use super::*;

    /// What follows the defaults.
    fn kept(language: Language, line: &str) -> Result<String, Unsupported> {
        let given: Vec<OsString> = line.split(' ').map(OsString::from).collect();
        let made = as_gcc(language, 22, &given)?.join(" ".as_ref()).into_string().unwrap();
        Ok(made.split_once("--end-no-unused-arguments ").unwrap().1.to_owned())
    }

    #[test]
    fn feature_tests_see_real_failures() {
        assert_eq!(kept(Language::C, "-Werror -mavx2 a.c").unwrap(), "-mavx2 a.c");
        assert_eq!(kept(Language::C, "-Werror conftest.c").unwrap(), "-Werror conftest.c");
        assert!(kept(Language::C, "-mavx2 conftest.c").is_err());
        assert!(kept(Language::C, "-mpopcnt -o CMakeFiles/cmTC_1.dir/src.c.o src.c").is_err());
    }

    #[test]
    fn options_that_change_native_rounding_have_a_caveat() {
        let count = |option: &str| caveats(&[option.into()]).len();
        assert_eq!(["-march=native", "-mfpmath=387", "-Ofast"].map(count), [1; 3]);
        assert_eq!(["-march=x86-64", "-mfpmath=sse", "-mavx2"].map(count), [0; 3]);
    }

    #[test]
    fn option_that_clang_would_wrongly_ignore_is_refused() {
        assert!(kept(Language::C, "-fsingle-precision-constant a.c").is_err());
    }

    #[test]
    fn standard_of_the_other_language_is_ignored() {
        assert_eq!(kept(Language::C, "-std=c++11 a.c").unwrap(), "a.c");
        assert_eq!(kept(Language::C, "-std=c++11 a.cc").unwrap(), "-std=c++11 a.cc");
        assert_eq!(kept(Language::Cxx, "-std=gnu99 -std=c++11 a.c").unwrap(), "-std=c++11 a.c");
        assert_eq!(kept(Language::Cxx, "-std=c99 -x c a.c").unwrap(), "-std=c99 -x c a.c");
    }
}
