//! The 64-bit platform, and its limits towards `-m32`.

use crate::Folder;

const JOB: &str = "name = \"job\"\nmodule = \"program.wasm\"\n";

pub(crate) fn mixed_objects_are_refused_with_advice() -> Result<(), String> {
    let folder = Folder::new()?;
    folder.write("part.c", "int part(void) { return 0; }");
    folder.write("main.c", "int part(void);\nint main(void) { return part(); }");
    for (part, main) in [("-m32", "-m64"), ("-m64", "-m32")] {
        for lto in ["-flto", "-fno-lto"] {
            let build = format!("$M cc {part} {lto} -c part.c; $M cc {main} main.c part.o");
            folder.expect(&build, 1, "32-bit and 64-bit object files cannot be linked together");
        }
    }
    Ok(())
}

pub(crate) fn m32_applies_to_a_whole_build() -> Result<(), String> {
    let folder = Folder::new()?;
    folder.write("a.c", "int main(void) { return sizeof(long); }");
    folder.expect("$M cc --run gcc a.c; $M cc-run a.out", 8, "");
    folder.expect("$M cc -m32 --run gcc a.c; $M cc-run a.out", 4, "");
    folder.expect("eval \"$($M cc -m32 --print-env)\"; $CC a.c -o b; $M cc-run b", 4, "");
    Ok(())
}

pub(crate) fn options_of_earlier_builds_keep_working() -> Result<(), String> {
    let folder = Folder::new()?;
    folder.write(
        "a.c",
        r#"#include <fcntl.h>
        int main(void) { return open("a", O_CREAT | O_WRONLY) < 0 || open("a", O_RDONLY) < 0; }"#,
    );
    folder.expect("$M cc -nodefaultlibs a.c -lc -lgcc; $M cc-run a.out", 0, "");
    folder.expect("$M cc -MJ entry.json -c a.c; cat entry.json", 0, r#""file": "a.c""#);
    folder.write("a.cc", "#include <vector>\nint main() { return std::vector<int>(3).size(); }");
    folder.expect("$M c++ -stdlib=libc++ a.cc -lc++ -lc++abi -o b; $M cc-run b", 3, "is ignored");
    Ok(())
}

pub(crate) fn linux_is_a_macro_unless_the_standard_is_strict() -> Result<(), String> {
    let folder = Folder::new()?;
    for (option, text) in [("", "[1 1]"), ("-std=gnu99", "[1 1]"), ("-std=c99", "[linux unix]")] {
        folder.expect(&format!("echo '[linux unix]' | $M cc {option} -E -P -"), 0, text);
    }
    Ok(())
}

pub(crate) fn address_of_a_va_list_parameter_works_or_is_refused() -> Result<(), String> {
    let folder = Folder::new()?;
    folder.write(
        "a.c",
        "#include <stdarg.h>
        #define ADDRESS(list) (&list)
        static int next(va_list *list) { return va_arg(*list, int); }
        static int two(va_list list) {
            int first = next(ADDRESS(list));
            return 10 * first + next(&list);
        }
        static int three(int n, ...) {
            va_list list;
            va_start(list, n);
            return n = next(ADDRESS(list)), 100 * n + two(list);
        }
        int main(void) { return three(0, 1, 2, 3); }\n",
    );
    folder.expect("$M cc -w a.c; $M cc-run a.out", 123, "");
    folder.expect("sed -i 's/(&list)$/( \\&list)/' a.c; $M cc a.c", 1, "Use `va_copy`");
    Ok(())
}

pub(crate) fn va_list_works_in_every_standard() -> Result<(), String> {
    let folder = Folder::new()?;
    folder.write(
        "a.c",
        "#include <stdarg.h>
        static int next(va_list list) { return va_arg(list, int); }
        static int second(int n, ...) {
            va_list list;
            va_start(list, n);
            return next(list), next(list);
        }
        int main(void) { return second(0, 1, 2); }\n",
    );
    for standard in ["c89", "c23", "c++98 -xc++"] {
        let build = format!("$M cc -std={standard} -pedantic -Wall a.c; $M cc-run a.out");
        assert_eq!(folder.shell(&build), (2, String::new()));
    }
    Ok(())
}

pub(crate) fn step_program_needs_no_change() -> Result<(), String> {
    let folder = Folder::new()?;
    folder.write("manyhands.h", include_str!("../../../tasks/c/manyhands.h"));
    folder.write(
        "steps.c",
        r#"#include "manyhands.h"
        static long left, product = 1;
        static int start(int count, char **values) { return left = atol(values[count - 1]), 0; }
        static int step(void) {
            product *= left--;
            manyhands_progress(1, 2);
            return left > 0 ? MANYHANDS_MORE : (printf("%ld\n", product), MANYHANDS_DONE);
        }
        MANYHANDS_STEP_PROGRAM(start, step)"#,
    );
    folder.write("job.toml", &format!("{JOB}args = [\"first\", \"20\"]"));
    assert_eq!(folder.shell("$M cc -mexec-model=reactor steps.c -o program.wasm").1, "");
    folder.expect("$M check job.toml", 0, "2432902008176640000");
    Ok(())
}

/// GCC 12, the reference of the differential tests, lacks these parts.
pub(crate) fn whole_cxx_library_is_there() -> Result<(), String> {
    let folder = Folder::new()?;
    folder.write(
        "program.cc",
        r#"#include <chrono>
        #include <format>
        #include <print>
        int main() {
            using namespace std::chrono;
            zoned_time oslo("Europe/Oslo", sys_days(2020y / July / 1));
            std::println("{} {:%F %R}", std::format("{:>6.2f}|{:#x}|{}", 3.14159, 255, 0.1), oslo);
        }"#,
    );
    folder.manyhands("c++ -std=c++23 -O0 program.cc -o program");
    assert_eq!(folder.manyhands("cc-run program"), "  3.14|0xff|0.1 2020-07-01 02:00\n");
    Ok(())
}

pub(crate) fn check_names_calls_that_depend_on_argument_order() -> Result<(), String> {
    let folder = Folder::new()?;
    folder.write(
        "other.cc",
        "int draw(long &state) { return (state = state * 5 + 1) % 7; }
        int peek(const long &state) { return state % 7; }",
    );
    folder.write(
        "main.cc",
        r#"#include <cstdio>
        #include <iostream>
        #include <random>
        #include <vector>
        int draw(long &), peek(const long &);
        static void shared(int, int) {}
        static void separate(int, int) {}
        static void by_reference(const double &, const double &) {}
        int main() {
            long one = 1, other = 2;
            std::vector<int> numbers(2);
            std::mt19937 engine;
            std::normal_distribution<> normal;
            shared(draw(one), 1 + draw(one));
            by_reference(normal(engine), normal(engine));
            separate(draw(one), draw(other));
            separate(peek(one) + numbers[0], peek(one) + numbers.at(1));
            std::cout << draw(one) << draw(one);
        }"#,
    );
    folder.write("job.toml", JOB);
    folder.expect("$M c++ -fno-lto -c other.cc; $M c++ main.cc other.o -o program.wasm", 0, "");
    let report: serde_json::Value =
        serde_json::from_str(&folder.manyhands("check job.toml --json")).unwrap();
    let expected = [
        "`by_reference` in `main` (main.cc), by `operator`",
        "`shared` in `main` (main.cc), by `draw`",
    ];
    assert_eq!(report["argument_order"], serde_json::json!(expected));
    folder.expect("$M check job.toml", 0, expected[1]);
    Ok(())
}

pub(crate) fn check_warns_if_results_depend_on_the_heap() -> Result<(), String> {
    let folder = Folder::new()?;
    folder.write(
        "a.c",
        r#"#include <stdio.h>
        #include <stdlib.h>
        int main(int count, char **values) {
            long *volatile block = calloc(1, 8);
            block = realloc(block, 800);
            switch (*values[1]) {
            case 'c': return printf("%ld", block[0]) < 0;
            case 'u': return printf("%ld", block[99]) < 0;
            case 'f': return block[99] != 0;
            case 's':
                ((volatile long *)block)[99] = 1;
                free(block);
                block = malloc(800);
                return printf("%d", block[99] != 0) < 0;
            case 'o':
                for (int i = 0; i < 20; i++) {
                    char *volatile old = malloc(100), *volatile next = malloc(100);
                    free(old);
                    printf("%d", (char *)malloc(100) < next);
                }
            }
        }"#,
    );
    folder.manyhands("cc a.c -o program.wasm");
    for (case, text) in [
        ("correct", "✓ two runs gave identical results"),
        ("uninitialised", "`stdout` changes if new heap blocks"),
        ("failure", "the program fails if new heap blocks"),
        ("stale", "`stdout` changes if new heap blocks"),
        ("order", "`stdout` changes if new heap blocks"),
    ] {
        folder.write("job.toml", &format!("{JOB}args = [{case:?}]"));
        folder.expect("$M check job.toml", 0, text);
    }
    folder.expect("$M check job.toml --native true", 1, "the warning about the heap may explain");
    Ok(())
}

pub(crate) fn sysroot_is_installed_from_its_release_file() -> Result<(), String> {
    let folder = Folder::new()?;
    folder.write("a.c", "int main(void) { return sizeof(long); }");
    let script = concat!(env!("CARGO_MANIFEST_DIR"), "/../deploy/packages/sysroot.sh");
    folder.expect(&format!("mkdir bin; '{script}' $M bin"), 0, "");
    let fresh =
        |cache: &str| format!("export XDG_CACHE_HOME=$PWD/{cache} MANYHANDS_SOURCES=/dev/null");

    let other_release = "mkdir other; echo 0 >other/ID; tar -czf other.tar.gz other";
    let install = format!("{}; $M cc --install sysroot --from", fresh("supplied"));
    folder.expect(
        &format!("{other_release}; {install} other.tar.gz"),
        2,
        "not the sysroot of this",
    );
    folder.expect(
        &format!("{install} bin/*.tar.gz; $M cc a.c; $M cc-run a.out"),
        8,
        "is installed",
    );

    // The file is found beside the executable.
    let unpacked = "ln $M bin/manyhands || cp $M bin/manyhands";
    let build = format!("{unpacked}; {}; bin/manyhands cc a.c -o b; $M cc-run b", fresh("shipped"));
    folder.expect(&build, 8, "");
    Ok(())
}
