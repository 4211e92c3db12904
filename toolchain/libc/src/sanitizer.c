/* The runtime of `manyhands cc --sanitize`: handlers for clang's checks of pointers. */
#include "sanitizer.h"

#include <stdarg.h>
#include <stdbool.h>
#include <stdio.h>
#include <string.h>

/* Ignores repeated findings, and those in the C++ library's headers, which are portable. */
static bool is_silent(const struct check *check) {
    const struct location *at = &check->location;
    return at->column == REPORTED || (at->file != NULL && strstr(at->file, "/include/c++/"));
}

void manyhands_finding(struct check *check, const char *format, ...) {
    struct location *at = &check->location;
    if (!is_silent(check)) {
        char text[1024];
        int length = sprintf(text, "%.400s:%u:%u: ", at->file, at->line, at->column);
        va_list values;
        va_start(values, format);
        vsnprintf(text + length, sizeof text - (size_t)length, format, values);
        va_end(values);
        manyhands_report("sanitizer", text);
        manyhands_end_if_strict();
    }
    at->column = REPORTED;
}

/* Taking the address of a member, or binding a reference, does not touch memory. */
struct access_check {
    struct location location;
    const struct type *type;
    unsigned char log_alignment, kind;
};
enum { LOAD, STORE, BIND_REFERENCE, MEMBER_ACCESS };

OURS void __ubsan_handle_type_mismatch_v1(struct access_check *access, uintptr_t pointer) {
    if (pointer != 0 || access->kind == BIND_REFERENCE || access->kind > MEMBER_ACCESS) return;
    manyhands_finding((struct check *)access, "null pointer dereference of type %s",
                      access->type->name);
}

OURS void __ubsan_handle_pointer_overflow(struct check *check, uintptr_t base, uintptr_t result) {
    if (base != 0 || result == 0) return;
    manyhands_finding(check, "null pointer used with offset %lu", result);
}

#ifdef __wasm64__
/* The pass `link/memory32.rs` adds a call before each access whose address it would wrap. */
__attribute__((__export_name__("manyhands_bad_address"))) void manyhands_bad_address(long address) {
    char text[100];
    sprintf(text, "access to the address %#lx, which is above 4 GiB", address);
    manyhands_report("sanitizer", text);
    manyhands_give_up("invalid pointer: on Linux the program would have crashed", "");
}
#endif
