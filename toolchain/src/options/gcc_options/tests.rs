//! Tests of the translation of options.

use std::ffi::OsString;

use super::translate_options;
use crate::options::abi::Abi;

fn check(cases: &[(&str, &str)]) {
    for (args, expected) in cases {
        let args: Vec<OsString> = args.split(' ').map(OsString::from).collect();
        assert_eq!(translate_options(&args, Abi::Ilp32).join(" ".as_ref()), *expected, "{args:?}");
    }
}

#[test]
fn only_emulated_instruction_sets_define_macros() {
    check(&[
        ("-march=x86-64 -msse2", ""),
        ("-mssse3 a.c", "-D__SSE3__=1 -D__SSSE3__=1 a.c"),
        ("-mtune=native -maes -mbmi2 -m64", "-D__BMI2__=1"),
        ("-mlong-double-64", "-mlong-double-64"),
    ]);
}

#[test]
fn gcc_switches_are_dropped_unless_they_change_the_language() {
    check(&[
        ("-fPIC -pthread -pg -fipa-pta -fno-tree-pre -flto=8 -flto=auto", ""),
        ("--param max-inline-insns-auto=9 a.c", "a.c"),
        ("-fno-tree-vectorize -flto=thin", "-fno-tree-vectorize -flto=thin"),
        ("-funsigned-char -fshort-enums", "-funsigned-char -fshort-enums"),
        ("-fopenmp=libgomp -fopenmp-simd", "-fopenmp -fopenmp-simd"),
        ("-Ofast", "-O3 -ffast-math -fhonor-infinities -fhonor-nans"),
    ]);
}

#[test]
fn elf_linker_options_are_dropped_with_their_values() {
    check(&[
        ("-Wl,--as-needed", ""),
        ("-Wl,-rpath,/usr/lib,--gc-sections", "-Wl,--gc-sections"),
        ("-Wl,-rpath=/usr/lib -Wl,--version-script=a.map", ""),
        ("-Wl,-rpath -Wl,/usr/lib -lm", "-lm"),
        ("-Xlinker -rpath -Xlinker /a -z now -lm", "-lm"),
        ("-Wl,-z,relro,-z,stack-size=65536", "-Wl,-z,stack-size=65536"),
        ("-Wl,-Bstatic,--whole-archive -la -Wl,-Bdynamic", "-Wl,--whole-archive -la"),
    ]);
}

#[test]
fn host_folders_do_not_leak_in() {
    check(&[
        ("-I/usr/include/ -isystem /usr/include -L /usr/lib/x86_64-linux-gnu", ""),
        ("-Ia -I b -I- -Ic", "-iquotea -iquoteb -Ic"),
        ("-I/usr/include/hdf5/serial -L/usr/lib/x86_64-linux-gnu/hdf5/serial/lib", ""),
        ("-I/usr/include/eigen3 -L lib", "-I/usr/include/eigen3 -Llib"),
        ("/usr/lib/x86_64-linux-gnu/libz.so lib/libz.a", "-lz lib/libz.a"),
    ]);
}

#[test]
fn standard_libraries_follow_our_overrides() {
    check(&[
        ("-lstdc++ -lc -lgcc -la", "-la -lmanyhands-posix -lc++ -lc++abi"),
        ("-nostdlib -lc a.o", "-nostdlib a.o -lc"),
    ]);
}
