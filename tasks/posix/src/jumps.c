/* `setjmp` and `longjmp`. */
#include <setjmp.h>

#include "ours.h"

#ifdef __wasm_exception_handling__
/* Clang makes an exception of each jump, and a handler of each place to return to. */
enum { OF_C = 1 };

OURS void __wasm_setjmp(jmp_buf here, unsigned label, void *owner) {
    here->owner = owner;
    here->label = label;
}
/* The place to go on in a call of a function, or 0 if it is another's. */
OURS unsigned __wasm_setjmp_test(jmp_buf there, void *owner) {
    return there->owner == owner ? there->label : 0;
}
OURS _Noreturn void __wasm_longjmp(jmp_buf there, int value) {
    there->arguments[0] = there;
    there->arguments[1] = (void *)(value == 0 ? 1 : value);
    __builtin_wasm_throw(OF_C, there->arguments);
}
__asm__(".weak __c_longjmp\n"
        ".tagtype __c_longjmp i32\n"
        "__c_longjmp:\n");
#else
/* Without exceptions it returns once, and who jumps ends the program. */
#undef setjmp
OURS int setjmp(jmp_buf here) { return (void)here, 0; }
OURS _Noreturn void longjmp(jmp_buf there, int value) {
    (void)there, (void)value;
    manyhands_give_up("`longjmp` needs clang 20 or newer", "");
}
#endif
