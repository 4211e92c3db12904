//! Intrinsics, and the ways in which programs ask for the processor's features.

use std::path::Path;

use manyhands_test_support::trial::needs_programs;

use crate::Folder;

/// Each instruction set: its name in `/proc/cpuinfo`, GCC's option, and GCC's headers.
const SETS: [(&str, &str, &str); 8] = [
    ("sse4_2", "-msse4.2", "mmintrin xmmintrin emmintrin pmmintrin tmmintrin smmintrin adxintrin"),
    ("popcnt", "-mpopcnt", "popcntintrin"),
    ("abm", "-mlzcnt", "lzcntintrin"),
    ("avx", "-mavx", "avxintrin"),
    ("avx2", "-mavx2", "avx2intrin"),
    ("fma", "-mfma", "fmaintrin"),
    ("bmi1", "-mbmi", "bmiintrin"),
    ("bmi2", "-mbmi2", "bmi2intrin"),
];

pub(crate) fn intrinsics_equal_the_hardware() -> Result<(), String> {
    let folder = Folder::new()?;
    needs_programs("gcc python3")?;
    let has = |name: &str| folder.shell(&format!("grep -qw {name} /proc/cpuinfo")).0 == 0;
    has(SETS[0].0).then_some(()).ok_or("the reference is an x86-64 processor")?;
    let sets = SETS.iter().filter(|set| has(set.0));
    let (options, headers): (Vec<_>, Vec<_>) = sets.map(|set| (set.1, set.2)).unzip();
    let script =
        Path::new(env!("CARGO_MANIFEST_DIR")).join("../toolchain/libc/tests/intrinsics.py");
    let generate = format!("python3 '{}' {} >a.c", script.display(), headers.join(" "));
    folder.expect(&generate, 0, "");
    let options = format!("-O1 -w -fno-strict-aliasing -ffp-contract=off {}", options.join(" "));
    folder.run("gcc", &format!("{options} a.c -lm -o native"));
    folder.manyhands(&format!("cc {options} -fno-lto a.c -o grid"));
    let expected = folder.run(folder.0.path().join("native"), "");
    let printed = folder.manyhands("cc-run grid");
    assert!(expected.lines().count() > 600 && printed.len() == expected.len(), "{printed}");
    let lines = expected.lines().zip(printed.lines());
    let different: Vec<_> = lines.filter(|(native, grid)| native != grid).collect();
    assert_eq!(different, []);
    Ok(())
}

pub(crate) fn intrinsics_compile_in_every_dialect() -> Result<(), String> {
    let folder = Folder::new()?;
    folder.write(
        "a.c",
        "#include <x86intrin.h>
        int y1, I;
        #ifdef __cplusplus
        void overloaded(__m128) {} void overloaded(__m128i) {} void overloaded(__m128d) {}
        struct Row { operator float *(); };
        template <int, int> __m128 mixed();
        inline void store(Row row) { _mm_storeu_ps(row, mixed<1, 2>()); }
        #else
        void store(void *row) { _mm_storeu_ps(row, _mm_i32gather_ps(row, _mm_set1_epi32(0), 4)); }
        #endif
        int main(void) {
            __m256 b = _mm256_set1_ps(3), a = _mm256_blend_ps(_mm256_blend_ps(b, -b, 1), -b, 2);
            return _MM_PERM_BADC == 0x4e ? (a + _mm256_fmadd_ps(a, a, a))[5] : 0;
        }\n",
    );
    for options in ["-std=c89", "-O0", "-m32", "-xc++ -std=c++98", "-xc++ -std=c++23"] {
        folder.expect(&format!("$M cc {options} a.c; $M cc-run a.out"), 15, "");
    }
    Ok(())
}

pub(crate) fn all_feature_tests_agree() -> Result<(), String> {
    let folder = Folder::new()?;
    folder.write(
        "a.c",
        r#"#include <cpuid.h>
        #include <stdio.h>
        #define ASK(leaf, r) __asm__ volatile("xchg %%ebx, %1\n\t" /* saves it */ \
            "cpuid\n\txchgl %%ebx, %k1" : "=a"(r[0]), "=&r"(r[1]), "=c"(r[2]), "=d"(r[3]) \
            : "a"(leaf), "2"(0))
        #define SHOW(name, leaf, index, bit) ASK(leaf, words); \
            __cpuid(leaf, same[0], same[1], same[2], same[3]); \
            printf("%s %d%d%d ", name, __builtin_cpu_supports(name), !!(words[index] & bit), \
                !!(same[index] & bit))
        int main(void) {
            unsigned words[4], same[4], low, high;
            __builtin_cpu_init();
            SHOW("sse2", 1, 3, bit_SSE2); SHOW("sse4.2", 1, 2, bit_SSE4_2);
            SHOW("avx", 1, 2, bit_AVX); SHOW("avx2", 7, 1, bit_AVX2); SHOW("bmi", 7, 1, bit_BMI);
            SHOW("fma", 1, 2, bit_FMA); SHOW("bmi2", 7, 1, bit_BMI2);
            asm(".byte 0x0f, 0x01, 0xd0"
                : "=a"(low), "=d"(high) : "c"(0));
            printf("%u %d\n", low, __LINE__);
        }"#,
    );
    let expected = "sse2 111 sse4.2 111 avx 111 avx2 111 bmi 111 fma 000 bmi2 000 7 18\n";
    folder.expect("$M cc a.c; $M cc-run a.out", 0, expected);
    let probe = "echo 'int a;' >conftest.c; for it in sse2 sse4.2 avx avx2 bmi fma bmi2; do
        ! $M cc -m$it -c conftest.c 2>/dev/null || printf '%s ' $it; done; echo end";
    folder.expect(probe, 0, "sse2 sse4.2 avx avx2 bmi end");
    Ok(())
}

pub(crate) fn assembly_with_one_vector_instruction_works() -> Result<(), String> {
    let folder = Folder::new()?;
    folder.write(
        "a.c",
        r#"#include <immintrin.h>
        #include <stdio.h>
        int main(void) {
            __m128 a = {1, 5, __builtin_nanf(""), 2}, b = {3, 4, 7, -2};
            __m256d c = {1, 2, 3, 4}, d = {8, 1, 8, 1}, e;
            asm("minps %[b], %[a]" : [a] "+x"(a) : [b] "x"(b));
            asm("subps %1, %0\n\t" : "+x"(b) : "x"(a));
            asm("vmaxpd %2, %1, %0" : "=x"(e) : "x"(c), "x"(d));
            asm("vfmadd231pd %1, %2, %0" : "+x"(e) : "x"(c), "x"(d));
            asm volatile("" : "+x"(e));
            for (int i = 0; i < 4; i++) printf("%g %g %g,", a[i], b[i], e[i]);
        }"#,
    );
    for language in ["c", "c++"] {
        let script = format!("$M cc -mavx -x{language} a.c; $M cc-run a.out");
        folder.expect(&script, 0, "1 2 16,4 0 4,7 0 32,-2 0 8,");
    }
    Ok(())
}

pub(crate) fn files_are_embedded_by_assembly() -> Result<(), String> {
    let folder = Folder::new()?;
    folder.write(
        "a.c",
        r#"#include <stdio.h>
        __asm__(".section .rodata\n.global start\n.type start, @object\n.balign 64\n"
                "start:\n.incbin \"net\"\nend: .byte 0\n\t.balign 4\n"
                ".global size\nsize:\n.int end - start\n.previous");
        extern const char start[];
        extern const int size;
        int main(void) { printf("%s %d %ld.", start, size, (long)start % 64); }"#,
    );
    folder.expect("mkdir b; printf weights >b/net", 0, "");
    for options in ["-O0", "-O2"] {
        let script = format!("(cd b; $M cc {options} -c ../a.c); $M cc b/a.o; $M cc-run a.out");
        folder.expect(&script, 0, "weights 7 0.");
    }
    Ok(())
}

pub(crate) fn code_for_the_kernel_compiles() -> Result<(), String> {
    let folder = Folder::new()?;
    Path::new("/usr/include/linux").is_dir().then_some(()).ok_or("linux-libc-dev is missing")?;
    let source = r#"#include <aio.h>
        #include <linux/futex.h>
        #include <linux/perf_event.h>
        #include <mqueue.h>
        #include <termio.h>
        int main(int count, char **arguments) {
            if (count > 1) return mq_open("/a", 0) + aio_read(0) + PERF_TYPE_SOFTWARE;
            return FUTEX_REQUEUE;
        }"#;
    folder.write("a.c", source);
    folder.expect("$M cc a.c; $M cc-run a.out", 3, "");
    folder.expect("cp a.c conftest.c; $M cc -c conftest.c", 1, "'linux/futex.h' file not found");
    Ok(())
}

pub(crate) fn constants_outside_of_an_enumeration_compile() -> Result<(), String> {
    let folder = Folder::new()?;
    folder.write(
        "a.cc",
        "#define CAST(type, value) static_cast<type>(value)
        enum Phase { solid, liquid };
        template <Phase at> struct Rung { static const int value = at; };
        template <class T> struct Above { typedef Rung<CAST(T, liquid + 1)> type; };
        int main() {
            return Above<Phase>::type::value + Rung<Phase(4)>::value + Rung<(Phase)8>::value;
        }\n",
    );
    folder.expect("$M c++ a.cc; $M cc-run a.out", 14, "");
    Ok(())
}

pub(crate) fn queries_name_files_that_exist() -> Result<(), String> {
    let folder = Folder::new()?;
    let queries =
        "sysroot libgcc-file-name file-name=libstdc++.so file-name=libgomp.a prog-name=ar";
    folder.expect(&format!("for it in {queries}; do ls -d \"$($M cc -print-$it)\"; done"), 0, "");
    Ok(())
}
