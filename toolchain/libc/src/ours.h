/* Macros and functions shared by the whole compatibility library.
 *
 * `OURS` marks a definition as weak, so that a program or a newer C library can override it. */
#ifndef OURS_H
#define OURS_H
#include <errno.h>
#include <stddef.h>

#ifdef __cplusplus
extern "C" {
#endif

#define OURS __attribute__((__weak__))

#ifdef __wasm64__
/* The sysroot's build renames the functions of musl that we replace, so neither is needed. */
#define UNLABELLED(name)
#define LOADS_REAL(name)
#define POINTER_TYPE "i64"
#else
#define POINTER_TYPE "i32"

/* Exports a function that its header labels `manyhands_NAME` under its own name, too, for callers
 * without the header, such as `configure`. */
#define UNLABELLED(name)                                                                           \
    __typeof__(name) plain_##name __asm__(#name)                                                   \
        __attribute__((__weak__, __alias__("manyhands_" #name)))

/* Needed wherever a function other than `__wrap_NAME` reaches `__real_NAME`. The linker loads
 * libc's NAME only if some object refers to it, and otherwise silently resolves `__real_NAME` to
 * function 0. The variable itself is never linked in. */
#define LOADS_REAL(name) OURS __typeof__(name) *const manyhands_loads_##name = name
#endif

/* Whether the caller passed a variadic argument. If not, WebAssembly's list is a null pointer. */
#define HAS_ARGUMENTS(list) (*(void **)&(list) != NULL)

/* Sets `errno` and returns -1. */
static inline int refuse(int error) {
    errno = error;
    return -1;
}

/* Sets `errno` and returns NULL. */
static inline void *refuse_pointer(int error) {
    errno = error;
    return NULL;
}

/* Writes the line "manyhands: KIND: TEXT" to the unit's log, even if the program has redirected
 * standard error. `manyhands check` shows these lines. Keeps `errno`. */
void manyhands_report(const char *kind, const char *text);

/* Ends the program if the environment has MANYHANDS_STRICT=1. */
void manyhands_end_if_strict(void);

/* Reports a call whose result differs from Linux's, and ends a strict program. `text` is
 * "name: what happens instead". Use STUB, which reports each call site once. */
void manyhands_stub(const char *text);
#define STUB(text)                                                                                 \
    do {                                                                                           \
        static char is_reported;                                                                   \
        if (!is_reported) is_reported = 1, manyhands_stub(text);                                   \
    } while (0)

/* Runs a command line of everyday file commands, and returns its exit code. Returns -1, and runs
 * nothing, if the line has anything else. Only the 64-bit library has it. */
int manyhands_run_commands(const char *line);

/* An optional hook that runs when the program exits normally. */
extern void (*manyhands_at_end)(void);

/* Lets other threads run until a byte changes. Callers that must not link the scheduler declare it
 * weak. */
void manyhands_wait_for_change(const char *call, volatile void *byte);

/* 0 for the main thread. The function is defined if the program links the scheduler. */
int manyhands_thread_number(void) OURS;
static inline int thread_number(void) {
    return manyhands_thread_number != NULL ? manyhands_thread_number() : 0;
}

/* Writes a message to standard error and ends the program. */
__attribute__((__noreturn__)) void manyhands_give_up(const char *sentence, const char *subject);

#ifdef __cplusplus
}
#endif
#endif
