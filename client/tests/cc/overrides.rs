//! Programs that define or wrap a C library function that the toolchain also intercepts.

use crate::Folder;

const DEFINITIONS: &str = r#"
    #include <stddef.h>
    long strtol(const char *text, char **end, int base) { return 7; }
    char *strerror(int error) { return "own"; }
    size_t strftime(char *to, size_t size, const char *format, const void *time) {
        return *to = *format, 9;
    }"#;

const CALLER: &str = r#"
    #include <errno.h>
    #include <stdio.h>
    #include <stdlib.h>
    #include <string.h>
    #include <time.h>
    int main(int count, char **arguments) {
        char text[16] = "";
        int size = strftime(text, sizeof text, "day %d", &(struct tm){0});
        printf("%ld %lu ", strtol(arguments[1], NULL, 10), strtoul(arguments[1], NULL, 10));
        printf("%s %d %s %s", strerror(EDOM), size, text, strtod("x", NULL) || errno ? "" : "ok");
    }"#;

pub(crate) fn own_definition_is_called_directly() -> Result<(), String> {
    let folder = Folder::new()?;
    folder.write("own.c", DEFINITIONS);
    folder.write("main.c", CALLER);
    for abi in ["-m64", "-m32"] {
        let library =
            format!("$M cc {abi} -w -c own.c; $M cc --run -- sh -c '$AR rc libown.a own.o'");
        folder.expect(&library, 0, "");
        for inputs in ["-O0 own.c", "-O2 own.c", "-L. -lown"] {
            let script =
                format!("$M cc {abi} -w main.c {inputs} -o main >printed; test ! -s printed");
            folder.expect(&format!("{script}; $M cc-run main 21"), 0, "7 21 own 9 d ok");
        }
    }
    Ok(())
}

pub(crate) fn own_wrapper_replaces_ours_with_a_warning() -> Result<(), String> {
    let folder = Folder::new()?;
    let program = "#include <stdlib.h>
        void *__real_malloc(size_t);
        static volatile size_t last;
        void *__wrap_malloc(size_t size) { return __real_malloc(last = size); }
        int main(void) { void *volatile memory = malloc(42); return memory ? last : 0; }";
    folder.write("main.c", program);
    let build = "$M cc main.c -Wl,--wrap=malloc -o main";
    folder.expect(&format!("{build} -m32"), 0, "`__real_malloc` is wasi-libc's");
    folder.expect("$M cc-run main", 42, "");
    // The 64-bit library does not use the option itself.
    assert_eq!(folder.shell(&format!("{build}; $M cc-run main")), (42, String::new()));
    Ok(())
}
