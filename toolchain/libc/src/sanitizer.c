/* The runtime of `manyhands cc --sanitize`: handlers for the checks that clang inserts.
 *
 * It reports what behaves differently on x86-64 Linux, once for each place. An overflow of `int`,
 * for example, is the same there and is not reported. */
#include <stdarg.h>
#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include "ours.h"

/* The layouts are those of clang's UndefinedBehaviorSanitizer. */
struct location {
    const char *file;
    uint32_t line, column;
};

struct type {
    uint16_t kind, info;
    /* Quoted, such as "'size_t' (aka 'unsigned long')". */
    char name[];
};

struct check {
    struct location location;
    const struct type *type, *other;
    unsigned char kind;
};

enum { REPORTED = UINT32_MAX };

/* Ignores repeated findings, and those in the C++ library's headers, which are portable. */
static bool is_silent(const struct check *check) {
    const struct location *at = &check->location;
    return at->column == REPORTED || (at->file != NULL && strstr(at->file, "/include/c++/"));
}

__attribute__((__format__(printf, 2, 3))) static void report(struct check *check,
                                                             const char *format, ...) {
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

static bool is_signed(const struct type *type) { return type->info & 1; }
static unsigned width(const struct type *type) { return 1U << (type->info >> 1); }

/* Whether the type is 32 bits wide here, and 64 on Linux. */
static bool is_long(const struct type *type) {
    return width(type) == 32 && strstr(type->name, "long'") != NULL;
}

/* Values that are wider than a pointer are passed by address. */
static long long value_of(const struct type *type, uintptr_t value) {
    if (width(type) > 32) return *(const long long *)value;
    return is_signed(type) ? (long long)(int32_t)value : (long long)value;
}

static void overflow(struct check *check, uintptr_t left, const char *sign, uintptr_t right) {
    if (check->location.column == REPORTED) return;
    if (!is_long(check->type)) {
        check->location.column = REPORTED;
        return;
    }
    report(check, "%lld %s %lld overflows %s, which has 32 bits here and 64 on Linux",
           value_of(check->type, left), sign, value_of(check->type, right), check->type->name);
}

/* `size + -1` and `npos + 1` wrap around on purpose, with the same result on Linux. */
static bool is_small_negative(uintptr_t value) { return value >= (uintptr_t)-65536; }

OURS void __ubsan_handle_add_overflow(struct check *check, uintptr_t left, uintptr_t right) {
    if (!is_signed(check->type) && (is_small_negative(left) || is_small_negative(right))) return;
    overflow(check, left, "+", right);
}
OURS void __ubsan_handle_sub_overflow(struct check *check, uintptr_t left, uintptr_t right) {
    if (is_signed(check->type)) overflow(check, left, "-", right);
}
OURS void __ubsan_handle_mul_overflow(struct check *check, uintptr_t left, uintptr_t right) {
    overflow(check, left, "*", right);
}
OURS void __ubsan_handle_negate_overflow(struct check *check, uintptr_t value) {
    if (is_signed(check->type)) overflow(check, 0, "-", value);
}
OURS void __ubsan_handle_divrem_overflow(struct check *check, uintptr_t left, uintptr_t right) {
    overflow(check, left, "/", right);
}

OURS void __ubsan_handle_shift_out_of_bounds(struct check *check, uintptr_t left, uintptr_t right) {
    if (check->location.column == REPORTED || !is_long(check->type)) return;
    report(check, "shifting %lld by %lld overflows %s, which has 32 bits here and 64 on Linux",
           value_of(check->type, left), value_of(check->other, right), check->type->name);
}

OURS void __ubsan_handle_implicit_conversion(struct check *check, uintptr_t from, uintptr_t to) {
    if (check->location.column == REPORTED || !is_long(check->other)) return;
    report(check, "%lld does not fit %s, which has 32 bits here and 64 on Linux",
           value_of(check->type, from), check->other->name);
}

OURS void __ubsan_handle_float_cast_overflow(struct check *check, uintptr_t from) {
    long double value;
    switch (check->type->info) {
    case 32: value = (union { uintptr_t bits; float number; }){from}.number; break;
    case 64: value = *(const double *)from; break;
    default: value = *(const long double *)from;
    }
    report(check, "%Lg is out of the range of %s; the result would differ on x86", value,
           check->other->name);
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
    report((struct check *)access, "null pointer dereference of type %s", access->type->name);
}

OURS void __ubsan_handle_pointer_overflow(struct check *check, uintptr_t base, uintptr_t result) {
    if (base == 0 && result != 0) report(check, "null pointer used with offset %lu", result);
}

#ifdef __wasm64__
/* `toolchain/passes/src/memory32.rs` adds a call before each access whose address it would wrap. */
__attribute__((__export_name__("manyhands_bad_address"))) void manyhands_bad_address(long address) {
    char text[100];
    sprintf(text, "access to the address %#lx, which is above 4 GiB", address);
    manyhands_report("sanitizer", text);
    manyhands_give_up("invalid pointer: on Linux the program would have crashed", "");
}
#endif
