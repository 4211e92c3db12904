// The calls of `ctypes`. The sandbox has no libraries to load, so they reach only functions whose
// addresses a module provides. WebAssembly cannot build a call at run time, so each supported
// signature is listed here. Others, and callbacks into Python, raise a `RuntimeError`.

#include "ffi.h"

#include <stdbool.h>
#include <stdlib.h>
#include <string.h>

#define TYPE(name, Type, kind) ffi_type ffi_type_##name = {sizeof(Type), _Alignof(Type), kind}
TYPE(void, char, FFI_TYPE_VOID);
TYPE(float, float, FFI_TYPE_FLOAT);
TYPE(double, double, FFI_TYPE_DOUBLE);
TYPE(longdouble, long double, FFI_TYPE_LONGDOUBLE);
TYPE(schar, char, FFI_TYPE_SINT8);
TYPE(sshort, short, FFI_TYPE_SINT16);
TYPE(sint32, int, FFI_TYPE_SINT32);
TYPE(sint64, long, FFI_TYPE_SINT64);
TYPE(uchar, char, FFI_TYPE_UINT8);
TYPE(ushort, short, FFI_TYPE_UINT16);
TYPE(uint32, int, FFI_TYPE_UINT32);
TYPE(uint64, long, FFI_TYPE_UINT64);
TYPE(pointer, void *, FFI_TYPE_POINTER);

typedef int i;
typedef long l;
typedef double d;

#define ARGUMENT(Type, index) *(Type *)arguments[index]

// The result and the parameters of `cast` and `memmove`, `memset`, `string_at`, the functions
// of `pythonapi`, and the real functions of `scipy.special.cython_special`.
#define SIGNATURES(ONE, TWO, THREE) \
    THREE(l, l, l, l) THREE(l, l, i, l) TWO(l, l, i) ONE(l, l) TWO(l, l, l) TWO(i, l, l) \
    TWO(d, d, i) THREE(d, d, d, i)

#define CALLER(name, Result, Parameters, ...) \
    static void name(void (*function)(void), void *result, void **arguments) { \
        *(Result *)result = ((Result(*) Parameters)function)(__VA_ARGS__); \
    }
#define CALLER1(r, a) CALLER(r##a, r, (a), ARGUMENT(a, 0))
#define CALLER2(r, a, b) CALLER(r##a##b, r, (a, b), ARGUMENT(a, 0), ARGUMENT(b, 1))
#define CALLER3(r, a, b, c) \
    CALLER(r##a##b##c, r, (a, b, c), ARGUMENT(a, 0), ARGUMENT(b, 1), ARGUMENT(c, 2))
SIGNATURES(CALLER1, CALLER2, CALLER3)

#define ENTRY1(r, a) {#r #a, {r##a}},
#define ENTRY2(r, a, b) {#r #a #b, {r##a##b}},
#define ENTRY3(r, a, b, c) {#r #a #b #c, {r##a##b##c}},
static const struct {
    char signature[5];
    ffi_cif cif;
} callers[] = {SIGNATURES(ENTRY1, ENTRY2, ENTRY3)};

void __wrap_manyhands_stub(const char *text);

// The error that ctypes raises does not say that the sandbox is the cause.
static ffi_status unsupported(void) {
    static bool is_reported;
    if (!is_reported) __wrap_manyhands_stub("a callback or foreign function of ctypes");
    is_reported = true;
    return FFI_BAD_TYPEDEF;
}

static char letter(const ffi_type *type) {
    if (type->type == FFI_TYPE_DOUBLE) return 'd';
    if (type->type < FFI_TYPE_SINT8) return '?';
    return type->size == sizeof(l) ? 'l' : type->size == sizeof(i) ? 'i' : '?';
}

ffi_status ffi_prep_cif(ffi_cif *cif, ffi_abi abi, unsigned count, ffi_type *result,
                        ffi_type **parameters) {
    char signature[sizeof callers->signature] = {letter(result)};
    if (count > sizeof signature - 2) return unsupported();
    for (unsigned index = 0; index < count; index++) {
        signature[1 + index] = letter(parameters[index]);
    }
    for (size_t index = 0; index < sizeof callers / sizeof *callers; index++) {
        if (strcmp(callers[index].signature, signature) == 0) {
            *cif = callers[index].cif;
            return FFI_OK;
        }
    }
    return unsupported();
}

void ffi_call(ffi_cif *cif, void (*function)(void), void *result, void **arguments) {
    cif->caller(function, result, arguments);
}

void *ffi_closure_alloc(size_t size, void **code) {
    return malloc(size);
}

void ffi_closure_free(void *closure) {
    free(closure);
}

ffi_status ffi_prep_closure(ffi_closure *closure, ffi_cif *cif,
                            void (*handler)(ffi_cif *, void *, void **, void *), void *context) {
    return unsupported();
}
