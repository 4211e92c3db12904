//! The x86 instruction sets whose intrinsics are emulated, and the options that select them.
//!
//! Feature tests find only the sets that are emulated quickly, so that a build prefers its own
//! fallback to the others. `libc/include/x86/cpu_model.h` gives the same answers.

use std::collections::BTreeSet;

use super::ignored::matches_any;

/// The name of a set in GCC's options, its macro, and the sets that it implies.
type Set = (&'static str, &'static str, &'static str);

/// Each set follows those that it implies. SSE and SSE2 are always on.
const SETS: [Set; 12] = [
    ("mmx", "MMX", ""),
    ("popcnt", "POPCNT", ""),
    ("lzcnt", "LZCNT", ""),
    ("bmi", "BMI", ""),
    ("bmi2", "BMI2", ""),
    ("sse3", "SSE3", ""),
    ("ssse3", "SSSE3", "sse3"),
    ("sse4.1", "SSE4_1", "ssse3"),
    ("sse4.2", "SSE4_2", "sse4.1 popcnt"),
    ("avx", "AVX", "sse4.2"),
    ("avx2", "AVX2", "avx"),
    ("fma", "FMA", "avx"),
];

/// The sets whose exact emulation is slower than a program's code without them.
const SLOW: &str = "mmx bmi2 fma";

/// The sets that are not emulated.
const MISSING: &str = "sse4a avx5* avxv* fma4 xop f16c aes pclmul sha";

/// Other names after `-m`, and the sets that they select. The first match applies.
const ALIASES: [(&str, &str); 9] = [
    ("sse sse2 aes pclmul sha arch=x86-64 arch=k8 arch=opteron arch=athlon* arch=i686", ""),
    ("sse4a arch=nocona arch=prescott arch=amdfam10", "sse3"),
    ("arch=core2", "ssse3"),
    ("sse4 arch=x86-64-v2 arch=nehalem arch=westmere arch=corei7", "sse4.2"),
    ("fma4 xop f16c arch=sandybridge arch=ivybridge arch=corei7-avx arch=bdver*", "avx"),
    ("avx5* avxv*", "avx2"),
    ("abm", "lzcnt popcnt"),
    ("arch=*", "avx2 bmi lzcnt"),
    ("adx", ""),
];

/// The sets that `option` selects, without implied ones. `None` if it is no such option.
fn selected(option: &str) -> Option<&str> {
    let name = option.strip_prefix("-m")?;
    let alias = ALIASES.iter().find(|(names, _)| matches_any(names, name));
    alias.map(|(_, sets)| *sets).or_else(|| SETS.iter().any(|set| set.0 == name).then_some(name))
}

/// Whether `option` turns on instruction sets. Clang must get [`definitions`] instead.
pub(super) fn is_selection(option: &str) -> bool {
    selected(option).is_some()
}

/// Whether a feature test with `option` must fail.
pub(crate) fn is_hidden(option: &str) -> bool {
    option.strip_prefix("-m").is_some_and(|it| matches_any(SLOW, it) || matches_any(MISSING, it))
}

/// Whether `option` names a processor that has no fused multiply-add.
pub(crate) fn is_before_fma(option: &str) -> bool {
    option.starts_with("-march=")
        && !option.contains("bdver")
        && selected(option).is_some_and(|sets| !sets.contains("avx2"))
}

/// A warning if `option` makes a program choose intrinsics that are slow here.
pub(crate) fn caveat(option: &str) -> Option<String> {
    matches_any("-mbmi2 -mfma", option).then(|| {
        format!(
            "the intrinsics of `{option}` are emulated exactly, but slowly; the program is \
             probably faster without that option"
        )
    })
}

/// The sets that are on after `options`, which may turn some off with `-mno-`.
fn enabled<'a>(options: impl Iterator<Item = &'a str>) -> BTreeSet<&'a str> {
    let mut enabled = BTreeSet::new();
    for option in options {
        if let Some(name) = option.strip_prefix("-mno-") {
            enabled.remove(name);
            // A set needs the first of those that it implies.
            for (set, _, implied) in SETS {
                if implied.split_whitespace().take(1).any(|it| !enabled.contains(it)) {
                    enabled.remove(set);
                }
            }
        } else if let Some(sets) = selected(option) {
            enabled.extend(sets.split_whitespace());
            for (set, _, implied) in SETS.into_iter().rev() {
                if enabled.contains(set) {
                    enabled.extend(implied.split_whitespace());
                }
            }
        }
    }
    enabled
}

/// Clang's options that define the macros of the sets that `options` select.
pub(super) fn definitions<'a>(options: impl Iterator<Item = &'a str>) -> Vec<String> {
    let enabled = enabled(options);
    let sets = SETS.iter().filter(|(name, ..)| enabled.contains(name));
    sets.map(|(_, name, _)| format!("-D__{name}__=1")).collect()
}

/// Clang's options that define GCC's built-in functions for asking the processor.
pub(crate) fn builtins() -> [String; 3] {
    let fast = SETS.iter().map(|set| set.0).filter(|name| !matches_any(SLOW, name));
    let names = fast.collect::<Vec<_>>().join(" ");
    [
        "-D__builtin_cpu_init()=((void)0)".to_owned(),
        "-D__builtin_cpu_is(name)=!__builtin_strcmp(name,\"intel\")".to_owned(),
        format!(
            "-D__builtin_cpu_supports(name)=\
             !!__builtin_strstr(\" x86-64 cmov sse sse2 {names} \",\" \" name \" \")"
        ),
    ]
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_old_processors_lack_fma() {
        let lacks = |name| is_before_fma(&format!("-march={name}"));
        assert_eq!(["x86-64", "x86-64-v2", "core2", "sandybridge"].map(lacks), [true; 4]);
        assert_eq!(["native", "haswell", "x86-64-v3", "bdver2"].map(lacks), [false; 4]);
    }

    #[test]
    fn options_select_sets_and_those_that_they_imply() {
        let sse4 = "sse3 sse4.1 sse4.2 ssse3";
        for (options, expected) in [
            ("-march=x86-64 -msse2 -maes -O2", String::new()),
            ("-mssse3 -mbmi2", "bmi2 sse3 ssse3".to_owned()),
            ("-mfma", format!("avx fma popcnt {sse4}")),
            ("-march=native", format!("avx avx2 bmi lzcnt popcnt {sse4}")),
            ("-mavx512f -mfma -mno-avx -mno-popcnt", sse4.to_owned()),
        ] {
            let sets: Vec<&str> = enabled(options.split(' ')).into_iter().collect();
            assert_eq!(sets.join(" "), expected, "{options}");
        }
    }
}
