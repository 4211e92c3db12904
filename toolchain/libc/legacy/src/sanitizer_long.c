/* The handlers of `manyhands cc -m32 --sanitize` for arithmetic. They report only what differs from
 * x86-64 Linux: an overflow of `int`, for example, is the same there. */
#include <stdbool.h>
#include <string.h>

#include "sanitizer.h"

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
    manyhands_finding(check,
                      "%lld %s %lld overflows %s, which has 32 bits here and 64 on Linux",
                      value_of(check->type, left), sign, value_of(check->type, right),
                      check->type->name);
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
    manyhands_finding(check,
                      "shifting %lld by %lld overflows %s, which has 32 bits here and 64 on Linux",
                      value_of(check->type, left), value_of(check->other, right),
                      check->type->name);
}

OURS void __ubsan_handle_implicit_conversion(struct check *check, uintptr_t from, uintptr_t to) {
    if (check->location.column == REPORTED || !is_long(check->other)) return;
    manyhands_finding(check,
                      "%lld does not fit %s, which has 32 bits here and 64 on Linux",
                      value_of(check->type, from), check->other->name);
}

OURS void __ubsan_handle_float_cast_overflow(struct check *check, uintptr_t from) {
    long double value;
    switch (check->type->info) {
    case 32: value = (union { uintptr_t bits; float number; }){from}.number; break;
    case 64: value = *(const double *)from; break;
    default: value = *(const long double *)from;
    }
    manyhands_finding(check,
                      "%Lg is out of the range of %s; the result would differ on x86", value,
                      check->other->name);
}
