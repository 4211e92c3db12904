//! Translates options that only GCC, x86 or ELF linkers know into those of clang for WebAssembly.

mod ignored;
mod linker;

use std::ffi::OsString;

pub(super) use ignored::is_among;
use ignored::{host_library, is_dropped};
use linker::{FOR_LINKER, joined, of_linker};

/// Instruction sets of x86 that `tasks/posix/x86` has for WebAssembly; each includes those before it.
const X86: [(&str, &str); 5] = [
    ("-msse", "-D__SSE__=1"),
    ("-msse2", "-D__SSE2__=1"),
    ("-msse3", "-D__SSE3__=1"),
    ("-mssse3", "-D__SSSE3__=1"),
    ("-msse4.1", "-D__SSE4_1__=1"),
];

/// Instruction sets that imply SSE4.1 and are not emulated, so their own macros stay undefined.
const BEYOND_SSE4_1: &str = "-msse4 -msse4.2 -msse4a -mavx* -mfma* -mf16c";

/// Our library overrides parts of the C and C++ libraries, so it must precede them.
const OVERRIDES: &str = "-lmanyhands-posix";

/// Whether `option` enables x86 instructions that are not emulated.
pub(super) fn is_unavailable_instruction_set(option: &str) -> bool {
    is_among(BEYOND_SSE4_1, option)
        || is_among("-mmmx -mpopcnt -mabm -mlzcnt -mbmi -mbmi2 -maes -mpclmul -msha -madx", option)
}

/// Clang's arguments for those of a build.
pub(super) fn translated(given: &[OsString]) -> Vec<OsString> {
    let mut made = Vec::new();
    for option in joined(given) {
        match option.to_str() {
            Some(text) => made.extend(translated_one(text).into_iter().map(OsString::from)),
            None => made.push(option),
        }
    }
    let has = |names| given.iter().filter_map(|it| it.to_str()).any(|it| is_among(names, it));
    if has("-lstdc++ -lsupc++") {
        made.extend([OVERRIDES, "-lc++", "-lc++abi"].map(OsString::from));
    }
    if has("-lc") && has("-nostdlib -nodefaultlibs") {
        made.push("-lc".into());
    }
    made
}

fn translated_one(option: &str) -> Vec<String> {
    if let Some(options) = option.strip_prefix(FOR_LINKER) {
        let kept = of_linker(options);
        return if kept.is_empty() { Vec::new() } else { vec![format!("-Wl,{}", kept.join(","))] };
    }
    let best = match option {
        "-march=x86-64" | "-march=k8" => "-msse2",
        it if it.starts_with("-march=") || is_among(BEYOND_SSE4_1, it) => "-msse4.1",
        it => it,
    };
    if let Some(last) = X86.iter().position(|(name, _)| *name == best) {
        return X86[..=last].iter().map(|(_, definition)| (*definition).to_owned()).collect();
    }
    // With any other runtime than its own, clang ignores the pragmas.
    if option.starts_with("-fopenmp=") {
        return vec!["-fopenmp".to_owned()];
    }
    if let Some(name) = host_library(option) {
        return translated_one(&format!("-l{name}"));
    }
    let replaced: &[&str] = match option {
        // With these, clang deletes code that uses an infinity or a NaN; GCC mostly keeps it.
        "-Ofast" => &["-O3", "-ffast-math", "-fno-finite-math-only"],
        "-ffast-math" => &["-ffast-math", "-fno-finite-math-only"],
        // Linked last: see `translated`.
        "-lc" | "-lstdc++" | "-lsupc++" => &[],
        // GCC searches it after the build's folders, wherever it is named.
        "-I/usr/local/include" => &["-idirafter", "/usr/local/include"],
        it if is_dropped(it) => &[],
        it => &[it],
    };
    replaced.iter().map(|it| (*it).to_owned()).collect()
}

#[cfg(test)]
mod tests;
