//! Translates options that are specific to GCC, x86 or ELF linkers into clang's options for
//! WebAssembly.

mod ignored;
pub(crate) mod instruction_sets;
mod linker;

use std::ffi::OsString;

pub(crate) use ignored::{FORTRAN_SWITCHES, host_library, is_dropped, library_name, matches_any};
use linker::filter_linker_options;
pub(crate) use linker::{FOR_LINKER, joined};

use crate::options::abi::Abi;

/// Our library overrides parts of the C and C++ libraries, so it must precede them.
const OVERRIDES: &str = "-lmanyhands-posix";

/// Translates a build's arguments into clang's.
pub(crate) fn translate_options(args: &[OsString], abi: Abi) -> Vec<OsString> {
    let macros = instruction_sets::definitions(args.iter().filter_map(|it| it.to_str()));
    let mut clang_args: Vec<OsString> = macros.into_iter().map(OsString::from).collect();
    let options = joined(args);
    // The folders before GCC's `-I-` are only for `#include "..."`.
    let quoted_end = options.iter().position(|it| it == "-I-").unwrap_or(0);
    for (index, option) in options.into_iter().enumerate() {
        match option.to_str() {
            Some("-I-") => {}
            Some(text) if index < quoted_end && text.starts_with("-I") => {
                clang_args.push(format!("-iquote{}", &text[2..]).into());
            }
            Some("-stdlib=libc++" | "-lc++abi") if abi == Abi::Lp64 => {}
            Some("-lc++") if abi == Abi::Lp64 => clang_args.push("-lstdc++".into()),
            Some(text) => clang_args.extend(translate_option(text).into_iter().map(OsString::from)),
            None => clang_args.push(option),
        }
    }
    let has = |names| args.iter().filter_map(|it| it.to_str()).any(|it| matches_any(names, it));
    if has("-lstdc++ -lsupc++") {
        let libraries: &[&str] =
            if abi == Abi::Lp64 { &["-lstdc++"] } else { &[OVERRIDES, "-lc++", "-lc++abi"] };
        clang_args.extend(libraries.iter().map(OsString::from));
    }
    if has("-lc") && has("-nostdlib -nodefaultlibs") {
        clang_args.push("-lc".into());
    }
    clang_args
}

fn translate_option(option: &str) -> Vec<String> {
    if let Some(options) = option.strip_prefix(FOR_LINKER) {
        let supported = filter_linker_options(options);
        return if supported.is_empty() {
            Vec::new()
        } else {
            vec![format!("-Wl,{}", supported.join(","))]
        };
    }
    // Clang ignores the pragmas unless it uses its own OpenMP runtime.
    if option.starts_with("-fopenmp=") {
        return vec!["-fopenmp".to_owned()];
    }
    if let Some(name) = host_library(option) {
        return translate_option(&format!("-l{name}"));
    }
    let replaced: &[&str] = match option {
        // With these options, clang deletes code that uses an infinity or a NaN; GCC mostly keeps
        // it.
        "-Ofast" => &["-O3", "-ffast-math", "-fhonor-infinities", "-fhonor-nans"],
        "-ffast-math" => &["-ffast-math", "-fhonor-infinities", "-fhonor-nans"],
        // These are linked last: see `translate_options`.
        "-lc" | "-lstdc++" | "-lsupc++" => &[],
        // GCC always searches this folder after the build's folders.
        "-I/usr/local/include" => &["-idirafter", "/usr/local/include"],
        it if is_dropped(it) || instruction_sets::is_selection(it) => &[],
        it => &[it],
    };
    replaced.iter().map(|it| (*it).to_owned()).collect()
}

#[cfg(test)]
mod tests;
