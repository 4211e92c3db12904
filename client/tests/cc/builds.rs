//! Builds that were written for GCC on x86-64 Linux.

use manyhands_test_support::trial::{needs_programs, pinned_source};

use crate::Folder;

const MAKEFILE: &str = "\
CC = gcc
FLAGS = -O2 -Wall -Werror -mavx2 -mpopcnt -fipa-pta -flto=auto -I/usr/include
installed: program
\tsize program
\tstrip program
\tinstall -s program installed
program: main.cc libanswer.a
\tg++ $(FLAGS) main.cc -L. -L/usr/lib/x86_64-linux-gnu -Wl,-Bstatic -lanswer -lrt -static -o $@
libanswer.a: answer.o
\tld -r answer.o -o all.o
\tar rc $@ all.o
\tranlib $@
answer.o: answer.c answer.h
\t$(CC) $(FLAGS) -I- -I. -c answer.c
answer.h: generate.c
\t$(CC_FOR_BUILD) generate.c -o generate
\t./generate | cpp -P -DBASE=34 >$@
";

pub(crate) fn makefile_that_names_gcc_builds() -> Result<(), String> {
    let folder = Folder::new()?;
    needs_programs("make cc")?;
    folder.write("Makefile", MAKEFILE);
    folder.write(
        "generate.c",
        r#"#include <stdio.h>
        int main(void) { printf("enum { ANSWER = BASE + %zu };\n", sizeof(long)); }"#,
    );
    folder.write("answer.c", "#include \"answer.h\"\nint answer(void) { return ANSWER; }");
    folder.write(
        "main.cc",
        "#include <iostream>\nextern \"C\" int answer();\nint main() { std::cout << answer(); }",
    );
    // Autoconf's `AC_CHECK_PROG` finds only names without a folder.
    folder.expect("$M cc --run sh -c 'echo $CC $AR $RANLIB $STRIP'", 0, "gcc ar ranlib strip");
    folder.expect("$M cc --run g++ -v", 0, "clang version");
    // Nested, as when a script that uses `--run` is itself run that way.
    folder.expect("$M cc --run $M cc --run make", 0, "");
    assert_eq!(folder.manyhands("cc-run installed"), "42");
    folder.expect("$M cc --sanitize --run sh -c 'echo $MANYHANDS_CC_SANITIZE; exit 7'", 7, "1\n");
    Ok(())
}

pub(crate) fn tentative_definitions_are_merged() -> Result<(), String> {
    let folder = Folder::new()?;
    folder.write("a.c", r#"int n, m; void set(); int main() { set(); printf("%d %d", n, m); }"#);
    folder.write("b.c", "int n, m; void set() { m = 7; }");
    folder.write("c.c", "int n = 42;");
    folder.expect("for f in a b c; do $M cc -fcommon -c $f.c; done; $M cc a.o b.o c.o", 0, "");
    assert_eq!(folder.manyhands("cc-run a.out"), "42 7");
    folder.expect("$M cc a.c b.c", 1, "-fcommon");
    Ok(())
}

pub(crate) fn calls_without_a_prototype_are_adapted_across_files() -> Result<(), String> {
    let folder = Folder::new()?;
    folder.write(
        "other.c",
        r#"#include <stdarg.h>
        #include <stdio.h>
        void say(const char *format, ...) {
            va_list values;
            va_start(values, format);
            vprintf(format, values);
        }
        long twice(long number, long *absent) { return absent ? 0 : 2 * number; }"#,
    );
    folder.write("main.c", r#"int main() { say("%d %d %g %s", twice(21, 0), 7, 0.5, "end"); }"#);
    for options in ["-O2", "-O2 -s", "-O2 -fno-lto", "-O0"] {
        let script = format!("$M cc -w {options} main.c other.c; $M cc-run a.out");
        assert_eq!(folder.shell(&script), (0, "42 7 0.5 end".to_owned()), "{options}");
    }
    // The first argument must not be taken for the address of the result.
    folder.write("pair.c", "struct pair { int a, b; } pair(int *a) { return (struct pair){}; }");
    folder.write("main.c", "int main() { int a[2]; pair(a); }");
    folder.expect("$M cc -w main.c pair.c; $M cc-run a.out", 1, "trapped");
    // Nor a variadic argument for the address of all of them.
    folder.write("main.c", r#"void say(), (*volatile f)() = say; int main() { f("%d", 7); }"#);
    folder.expect("$M cc -w main.c other.c; $M cc-run a.out", 1, "of another type");
    // `configure` finds functions by linking such a call.
    folder.write("probe.c", "char absent();\nint main() { return absent(); }");
    folder.expect("$M cc probe.c", 1, "undefined symbol: absent");
    Ok(())
}

pub(crate) fn own_shared_libraries_are_linked_statically() -> Result<(), String> {
    let folder = Folder::new()?;
    folder.write("base.c", "int base = 40;");
    folder.write("middle.c", "extern int base;\nint answer(void) { return base; }");
    // Nothing refers to this file, so an archive would leave it out.
    folder.write(
        "registration.cc",
        r#"#include <string>
        extern "C" int base;
        static int registered = base += std::stoi("2");"#,
    );
    folder.write("main.c", "int answer(void);\nint main(void) { return answer(); }");
    let build = "mkdir lib; $M cc -shared -fPIC base.c -o lib/libbase.so
        $M cc -c middle.c
        $M c++ -shared -s -Wl,-soname,libmiddle.so.1 middle.o registration.cc -L lib -lbase \
            -o libmiddle.so.1
        ln -s libmiddle.so.1 libmiddle.so";
    // The second build finds its own outputs.
    folder.expect(&format!("{build}; rm -r lib libmiddle.so; {build}"), 0, "");
    for libraries in ["-L. -lmiddle", "libmiddle.so.1 -L. -l:libmiddle.so lib/libbase.so"] {
        folder.expect(&format!("$M cc main.c {libraries}; $M cc-run a.out"), 42, "");
    }
    Ok(())
}

pub(crate) fn shared_libraries_keep_archives_and_constructor_order() -> Result<(), String> {
    let folder = Folder::new()?;
    needs_programs("g++")?;
    folder.write(
        "part.cc",
        r#"extern "C" int puts(const char *);
        extern thread_local int calls;
        static int start() try { throw NAME; } catch (const char *name) { return puts(name); }
        static int started = start() + calls++;"#,
    );
    folder.write("main.cc", "thread_local int calls;\nint main() { return calls; }");
    let build = r#"rm -f *.a *.so
        for n in base first second whole thin unused own; do
            g++ -fPIC -DNAME=\"$n\" -c part.cc -o $n.o
        done
        ar rc whole.a whole.o; ar rcT thin.a thin.o; ar rc unused.a unused.o
        link="g++ -Wl,--no-as-needed,-rpath,. -L."
        $link -shared base.o -o libbase.so
        $link -shared first.o -lbase unused.a -o libfirst.so
        $link -shared second.o -lbase -Wl,--whole-archive whole.a thin.a \
            -Wl,--no-whole-archive -o libsecond.so
        rm whole.a unused.a
        $link main.cc own.o -lfirst -lsecond"#;
    folder.write("build.sh", build);
    let (code, grid) = folder.shell("$M cc --run sh -e build.sh; $M cc-run a.out");
    assert_eq!((code, grid.as_str()), (6, "base\nsecond\nwhole\nthin\nfirst\nown\n"));
    assert_eq!(folder.shell("sh -e build.sh; ./a.out"), (code, grid));
    Ok(())
}

pub(crate) fn cmake_project_with_own_compiler_and_shared_library_builds() -> Result<(), String> {
    let folder = Folder::new()?;
    needs_programs("cmake make")?;
    folder.write(
        "CMakeLists.txt",
        "cmake_minimum_required(VERSION 3.13)
        project(answer C)
        set(CMAKE_C_COMPILER gcc)
        add_library(answer SHARED answer.c)
        set_target_properties(answer PROPERTIES VERSION 1.2 SOVERSION 1)
        add_executable(program main.c)
        target_link_libraries(program answer)
        install(TARGETS answer program)",
    );
    folder.write("answer.c", "int answer(void) { return 42; }");
    folder.write("main.c", "int answer(void);\nint main(void) { return answer(); }");
    let build = "cmake -DCMAKE_INSTALL_PREFIX=prefix . && make install";
    folder.expect(&format!("$M cc --run sh -c '{build}'; $M cc-run prefix/bin/program"), 42, "");
    Ok(())
}

pub(crate) fn meson_probes_find_the_platform() -> Result<(), String> {
    let folder = Folder::new()?;
    needs_programs("meson ninja")?;
    folder.write(
        "meson.build",
        "project('probes', 'c')
        cc = meson.get_compiler('c')
        assert(cc.has_header('unistd.h') and not cc.has_header('absent.h'))
        assert(cc.has_function('strdup') and not cc.has_function('absent'))
        assert(cc.run('int main(void) { return 7; }').returncode() == 7)
        executable('program', 'main.c', c_args: '-DSIZE=@0@'.format(cc.sizeof('long')),
                   dependencies: dependency('openmp'))",
    );
    folder.write("main.c", "int main(void) { return SIZE; }");
    let setup = "meson setup --cross-file $($M cc --print-env | sed -n '$s/.* //p') build";
    folder.expect(&format!("{setup}; ninja -C build; $M cc-run build/program"), 8, "");
    let script = "$M cc --run sh -c 'meson setup other && meson compile -C other'";
    folder.expect(&format!("{script}; $M cc-run other/program"), 8, "");
    Ok(())
}

pub(crate) fn stale_native_objects_are_reported() -> Result<(), String> {
    let folder = Folder::new()?;
    needs_programs("make gcc")?;
    folder.write("Makefile", "program: program.o\n\tgcc program.o -o program\n");
    folder.write("program.c", "int main(void) { return 0; }");
    folder.expect("make && $M cc --run make", 0, "nothing was compiled");
    folder.expect("rm program && $M cc --run make", 2, "make clean");
    Ok(())
}

pub(crate) fn installed_wasm_opt_is_not_run() -> Result<(), String> {
    let folder = Folder::new()?;
    folder.write("wasm-opt", "#!/bin/sh\nexit 1\n");
    folder.write("program.c", "int main(void) { return 0; }");
    folder.expect("chmod +x wasm-opt && PATH=$PWD:$PATH $M cc -O2 program.c", 0, "");
    Ok(())
}

pub(crate) fn build_tools_get_inputs_and_keep_outputs() -> Result<(), String> {
    let folder = Folder::new()?;
    folder.write(
        "tool.c",
        r#"#include <stdio.h>
        #include <sys/stat.h>
        int main(int count, char **arguments) {
            mkdir("made", 0777);
            fputc(fgetc(fopen(arguments[1], "r")), fopen("made/file", "w"));
            putchar(getchar());
            return fgetc(fopen("settings", "r")) - '0';
        }"#,
    );
    folder.write("named", "a");
    folder.write("settings", "3");
    folder.write("redirected", "b");
    let script = "MANYHANDS_CC_TRIAL=1 $M cc tool.c -o tool
        ./tool named <redirected || echo $? $(cat made/file)";
    assert_eq!(folder.shell(script), (0, "b3 a\n".to_owned()));
    let build = "$M cc --run sh -c 'gcc tool.c -o tool && ./tool named <redirected'";
    folder.expect(&format!("{build} || exit 9"), 9, "MANYHANDS_CC_TRIAL=1");
    folder.expect(&format!("MANYHANDS_CC_TRIAL=1 {build} || head -c 4 tool"), 0, "b\0asm");
    // The tool's machine code is cached until the build ends.
    folder.share_sysroot();
    let script = "export XDG_CACHE_HOME=$PWD/cache MANYHANDS_CC_TRIAL=1
        echo 0 >settings
        $M cc --run sh -ec 'gcc tool.c -o tool; ./tool named <redirected
            find cache/manyhands/cc/programs -type f | grep -q .'
        ls -A cache/manyhands/cc/programs";
    assert_eq!(folder.shell(script), (0, "b".to_owned()));
    Ok(())
}

pub(crate) fn legacy_code_that_gcc_accepts_compiles() -> Result<(), String> {
    let folder = Folder::new()?;
    folder.write(
        "old.c",
        r#"static count = 2;
        nothing() { return; }
        chained(a, b) { return a > b > 0; }
        main() {
            char *pointer = 0L + count;
            int *other = &pointer;
            srand(time(0));
            nothing();
            printf("%d\n", *other);
            exit(0);
        }"#,
    );
    folder.manyhands("cc -std=c++11 -fcommon old.c -o old");
    assert_eq!(folder.manyhands("cc-run old"), "2\n");
    for main in ["void main(int n, char **a)", "int main(int n, char **a, char **environment)"] {
        folder.write("main.c", &format!("{main} {{ puts(a[n - 1]); }}"));
        folder.manyhands("cc -std=gnu89 -w main.c -o main");
        assert_eq!(folder.manyhands("cc-run main last"), "last\n");
    }
    folder.write(
        "old.cc",
        r#"#include <algorithm>
        #include <cinttypes>
        #include <cstdio>
        #include <memory>
        int show(int64_t number) throw(int) { printf("%"PRId64, number); }
        int main(int count, char **) {
            char narrow[] = {count, 200};
            std::auto_ptr<int> owned(new int(4));
            std::random_shuffle(narrow, narrow + 1);
            show(*owned);
            show(narrow[0]);
        }"#,
    );
    folder.manyhands("c++ -fpermissive -Wall -Werror -Wlogical-op old.cc -o old");
    assert_eq!(folder.manyhands("cc-run old"), "41");
    Ok(())
}

pub(crate) fn code_that_clang_rejects_is_corrected_or_explained() -> Result<(), String> {
    let folder = Folder::new()?;
    folder.write(
        "base.h",
        "template <class T> struct Base { int one(T) { return 1; } };
        template <class T> struct Sum : Base<T> { int two(T t) { return one(t) + one(t); } };",
    );
    folder.write("sum.cc", "#include \"base.h\"\nint main() { return Sum<int>().two(0); }");
    folder.expect("$M c++ -fpermissive sum.cc; $M cc-run a.out", 2, "");
    for unused in ["length = other.length", "other.misspelled()"] {
        let source = format!(
            "#include <string>
            template <class T> struct Text {{
                const int length = 3;
                void copy(const Text &other) {{ {unused}; }}
            }};
            int main() {{ return Text<std::string>().length; }}"
        );
        folder.write("unused.cc", &source);
        folder.expect("$M c++ unused.cc; $M cc-run a.out", 3, "");
    }
    folder.write("built.h", "#define BUILT \"at \"__TIME__\n");
    folder.write(
        "date.cc",
        r#"#include "built.h"
        int main() { return sizeof("on "__DATE__" "__TIME__) + sizeof(BUILT); }"#,
    );
    folder.expect("$M c++ date.cc; $M cc-run a.out", 24 + 12, "");
    folder.write(
        "jump.cc",
        "#include <csetjmp>
        int main() { jmp_buf at; try { throw 1; } catch (int) { setjmp(at); } }",
    );
    folder.expect("! $M c++ jump.cc", 0, "move it into a function of its own");
    folder.write("order.c", r#"struct __attribute__((scalar_storage_order("big-endian"))) s {};"#);
    folder.expect("$M cc -w -c order.c", 1, "wrong byte order");
    Ok(())
}

pub(crate) fn code_that_assumes_a_64_bit_long_is_fixed_or_reported() -> Result<(), String> {
    let folder = Folder::new()?;
    folder.write("show.h", r#"static void show(int64_t n) { printf("%d|%ld\n", 1, n); }"#);
    folder.write(
        "formats.c",
        r#"#include <stdint.h>
        #include <stdio.h>
        #include "show.h"
        int main(void) {
            int64_t big = -1;
            sscanf("5000000000", "%ld", &big);
            printf("%12ld|%llu|%ld|", big, sizeof(char), (uint64_t)-1);
            show(big);
        }"#,
    );
    let notes = ["./show.h, to read line 1", "formats.c, to read lines 6, 7"]
        .map(|it| format!("manyhands cc: note: compiled an edited copy of {it} as GCC does\n"));
    for (abi, output) in [("-m64", String::new()), ("-m32", notes.concat())] {
        assert_eq!(folder.shell(&format!("$M cc {abi} -w formats.c -o formats")), (0, output));
        assert_eq!(folder.manyhands("cc-run formats"), "  5000000000|1|-1|1|5000000000\n");
    }
    let in_macro = "#define SHOW(n) printf(\"%ld\", n)\nint main(void) { SHOW(1LL); }";
    folder.write("macro.c", &format!("#include <stdio.h>\n{in_macro}"));
    folder.expect("$M cc -m32 --run sh -c 'gcc -w -c macro.c 2>/dev/null'", 0, "wrong numbers");
    folder.write("pointer.c", "#include <time.h>\nint main(void) { long now; time(&now); }");
    folder.expect("$M cc -m32 -w -c pointer.c", 1, "pointer to `long`");
    folder.expect("test -e pointer.o", 1, "");
    assert_eq!(folder.shell("$M cc -w -c macro.c pointer.c"), (0, String::new()));
    Ok(())
}

pub(crate) fn zlib_is_found_once_installed() -> Result<(), String> {
    let folder = Folder::new()?;
    needs_programs("make")?;
    let archive = pinned_source("zlib")?;
    folder.write(
        "program.c",
        r#"#include <stdio.h>
        #include <zlib.h>
        int main(void) {
            char line[9];
            gzFile file = gzopen("/tmp/a.gz", "w");
            gzprintf(file, "%d", 42);
            gzclose(file);
            printf("%s %lx", gzgets(gzopen("/tmp/a.gz", "r"), line, 9), crc32(0, (Bytef *)"a", 1));
        }"#,
    );
    folder.share_sysroot();
    let manyhands = |line: &str| format!("XDG_CACHE_HOME=$PWD/cache $M {line}");
    folder.expect(&manyhands("cc program.c -lz"), 1, "`manyhands cc --install zlib`");
    let install = manyhands(&format!("cc --install zlib --from '{archive}'"));
    let broken_make = "mkdir broken; ln -s /bin/false broken/make; PATH=$PWD/broken:$PATH";
    folder.expect(&format!("{broken_make} {install}"), 1, "the build of zlib failed");
    folder.expect(&install, 0, "is installed");
    folder.expect(&manyhands("cc program.c -lz"), 0, "");
    assert_eq!(folder.manyhands("cc-run a.out"), "42 e8b7be43");
    needs_programs("cmake")?;
    folder.write(
        "CMakeLists.txt",
        "cmake_minimum_required(VERSION 3.18)
        project(program C)
        find_library(USUAL z REQUIRED)
        set(CMAKE_FIND_LIBRARY_SUFFIXES ${CMAKE_SHARED_LIBRARY_SUFFIX})
        find_library(SHARED ${NAME} REQUIRED)
        add_executable(program program.c)
        target_link_libraries(program ${SHARED})",
    );
    let (code, output) = folder.shell(&manyhands("cc --run cmake -DNAME=absent ."));
    assert!(code == 1 && !output.contains("hint"), "{output}");
    folder.expect(&manyhands("cc --run sh -c 'cmake -DNAME=z . && make'"), 0, "");
    folder.expect("grep USUAL: CMakeCache.txt", 0, "libz.a");
    assert_eq!(folder.manyhands("cc-run program"), "42 e8b7be43");
    Ok(())
}

pub(crate) fn program_replaces_definitions_of_its_shared_library() -> Result<(), String> {
    let folder = Folder::new()?;
    folder.write("part.c", "int part(void) { return 20; }");
    for parameters in ["void", "int count, char **arguments"] {
        folder.write(
            "main.c",
            &format!("int part(void); int main({parameters}) {{ return part() + N; }}"),
        );
        let build =
            "$M cc -shared -DN=1 main.c part.c -o libpart.so; $M cc -DN=2 main.c libpart.so";
        assert_eq!(folder.shell(&format!("{build}; $M cc-run a.out")), (22, String::new()));
    }
    // There are more duplicates than the linker lists by default.
    let build = r#"for n in $(seq 90); do echo "int f$n(void) { return N; }" >f$n.c; done
        echo 'int f1(void), f90(void); int part(void) { return f1() + f90(); }' >part.c
        cat f*.c >all.c; $M cc -shared -DN=1 part.c f*.c -o libpart.so
        $M cc -DN=2 main.c all.c libpart.so; $M cc-run a.out"#;
    folder.expect(build, 6, "both the program and a shared library define `f");
    let partial = "cat part.c all.c >both.c; $M cc -shared -DN=1 both.c -o libpart.so";
    folder.expect(&format!("{partial}; $M cc -DN=2 main.c f1.c libpart.so"), 1, "duplicate symbol");
    Ok(())
}
