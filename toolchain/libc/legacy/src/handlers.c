/* The personality routine: finds an exception's handler in the tables that clang emits.
 *
 * The tables follow the Itanium C++ ABI, except that landing pads have indices, not addresses. */
#ifdef __wasm_exception_handling__
#include <stdint.h>

#include "exceptions.h"
#include "ours.h"

/* Compiled code sets the first two fields before calling the routine, and then reads the third. */
OURS _Thread_local struct {
    size_t landing;
    const uint8_t *table;
    size_t selected;
} __wasm_lpad_context;

enum { DW_EH_PE_omit = 0xff };

/* Reads an unsigned LEB128 number. */
static size_t read_uleb128(const uint8_t **cursor) {
    size_t number = 0;
    unsigned shift = 0;
    uint8_t byte;
    do {
        byte = *(*cursor)++;
        number |= (size_t)(byte & 0x7f) << shift;
        shift += 7;
    } while (byte & 0x80);
    return number;
}
static long read_sleb128(const uint8_t **cursor) {
    const uint8_t *begin = *cursor;
    size_t number = read_uleb128(cursor);
    unsigned bits = 7 * (unsigned)(*cursor - begin);
    if (bits < 8 * sizeof number && (*cursor)[-1] & 0x40) number |= ~(size_t)0 << bits;
    return (long)number;
}

/* Whether the exception violates a function's dynamic exception specification. */
static int violates_spec(const struct thrown *thrown, const struct type *const *types,
                          const uint8_t *spec) {
    for (size_t number; (number = read_uleb128(&spec)) != 0;) {
        void *object = object_of((struct thrown *)thrown);
        if (manyhands_takes(types[-(long)number], thrown->type, &object)) return 0;
    }
    return 1;
}

/* Stores the number of the matching handler, or 0, in `__wasm_lpad_context.selected`. */
OURS int _Unwind_CallPersonality(struct thrown *thrown) {
    const uint8_t *cursor = __wasm_lpad_context.table;
    __wasm_lpad_context.selected = 0;
    thrown->caught = object_of(thrown);
    if (*cursor++ != DW_EH_PE_omit) manyhands_give_up("unsupported C++ exception table format", "");
    const struct type *const *types = NULL;
    if (*cursor++ != DW_EH_PE_omit) {
        size_t length = read_uleb128(&cursor);
        types = (const struct type *const *)(cursor + length);
    }
    cursor++;
    size_t length = read_uleb128(&cursor);
    const uint8_t *actions = cursor + length;
    size_t action = 0;
    while (cursor < actions) {
        size_t landing = read_uleb128(&cursor);
        action = read_uleb128(&cursor);
        if (landing == __wasm_lpad_context.landing) break;
        action = 0;
    }
    if (action == 0) return 0;
    for (cursor = actions + action - 1;;) {
        long number = read_sleb128(&cursor);
        const uint8_t *link = cursor;
        long next = read_sleb128(&cursor);
        const struct type *target = number > 0 ? types[-number] : NULL;
        void *object = object_of(thrown);
        int is_match = number > 0
            ? target == NULL || manyhands_takes(target, thrown->type, &object)
            : number < 0 && violates_spec(thrown, types, (const uint8_t *)types - number - 1);
        if (is_match) {
            thrown->caught = object;
            __wasm_lpad_context.selected = (size_t)number;
            return 1;
        }
        if (next == 0) return 0;
        cursor = link + next;
    }
}

/* Compiled code refers to this symbol, but never calls it. */
OURS int __gxx_wasm_personality_v0(int version) { return version; }

/* The WebAssembly tag of C++ exceptions. Its payload is the address of the exception's header. */
__asm__(".weak __cpp_exception\n"
        ".tagtype __cpp_exception i32\n"
        "__cpp_exception:\n");
#endif
