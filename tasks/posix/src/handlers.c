/* Finds the handler of an exception within a function, from the tables that clang writes for it.
 *
 * They are those of the Itanium C++ ABI, but that each place to land has a number instead of addresses. */
#ifdef __wasm_exception_handling__
#include <stdint.h>

#include "exceptions.h"
#include "ours.h"

/* Compiled code fills the first two before it asks, and reads the third. */
OURS _Thread_local struct {
    size_t landing;
    const uint8_t *table;
    size_t selected;
} __wasm_lpad_context;

enum { NOT_THERE = 0xff };

/* Numbers of seven bits a byte, the lowest first. */
static size_t unsigned_at(const uint8_t **at) {
    size_t number = 0;
    unsigned shift = 0;
    uint8_t byte;
    do {
        byte = *(*at)++;
        number |= (size_t)(byte & 0x7f) << shift;
        shift += 7;
    } while (byte & 0x80);
    return number;
}
static long signed_at(const uint8_t **at) {
    const uint8_t *begin = *at;
    size_t number = unsigned_at(at);
    unsigned bits = 7 * (unsigned)(*at - begin);
    if (bits < 8 * sizeof number && (*at)[-1] & 0x40) number |= ~(size_t)0 << bits;
    return (long)number;
}

/* Whether the exception is none of those that a function says it throws. */
static int breaks_promise(const struct thrown *thrown, const struct type *const *types,
                          const uint8_t *listed) {
    for (size_t number; (number = unsigned_at(&listed)) != 0;) {
        void *object = object_of((struct thrown *)thrown);
        if (manyhands_takes(types[-(long)number], thrown->type, &object)) return 0;
    }
    return 1;
}

/* Answers with the number of the handler that takes it, or 0. */
OURS int _Unwind_CallPersonality(struct thrown *thrown) {
    const uint8_t *at = __wasm_lpad_context.table;
    __wasm_lpad_context.selected = 0;
    thrown->caught = object_of(thrown);
    if (*at++ != NOT_THERE) manyhands_give_up("a table of handlers of an unknown kind", "");
    const struct type *const *types = NULL;
    if (*at++ != NOT_THERE) {
        size_t length = unsigned_at(&at);
        types = (const struct type *const *)(at + length);
    }
    at++;
    size_t length = unsigned_at(&at);
    const uint8_t *actions = at + length;
    size_t action = 0;
    while (at < actions) {
        size_t landing = unsigned_at(&at);
        action = unsigned_at(&at);
        if (landing == __wasm_lpad_context.landing) break;
        action = 0;
    }
    if (action == 0) return 0;
    for (at = actions + action - 1;;) {
        long number = signed_at(&at);
        const uint8_t *link = at;
        long next = signed_at(&at);
        const struct type *wanted = number > 0 ? types[-number] : NULL;
        void *object = object_of(thrown);
        int is_taken = number > 0
            ? wanted == NULL || manyhands_takes(wanted, thrown->type, &object)
            : number < 0 && breaks_promise(thrown, types, (const uint8_t *)types - number - 1);
        if (is_taken) {
            thrown->caught = object;
            __wasm_lpad_context.selected = (size_t)number;
            return 1;
        }
        if (next == 0) return 0;
        at = link + next;
    }
}

/* Only its name is mentioned by compiled code. */
OURS int __gxx_wasm_personality_v0(int version) { return version; }

/* What is thrown is one number, the place of the exception. */
__asm__(".weak __cpp_exception\n"
        ".tagtype __cpp_exception i32\n"
        "__cpp_exception:\n");
#endif
