/* `setjmp` and `longjmp`. */
#include <setjmp.h>

#include "ours.h"

#ifdef __wasm_exception_handling__
/* Clang compiles `longjmp` to a throw with this tag, and each `setjmp` to a handler. */
enum { LONGJMP_TAG = 1 };

OURS void __wasm_setjmp(jmp_buf env, unsigned label, void *owner) {
    env->owner = owner;
    env->label = label;
}
/* Returns the label at which to resume, or 0 if the buffer belongs to another function call. */
OURS unsigned __wasm_setjmp_test(jmp_buf env, void *owner) {
    return env->owner == owner ? env->label : 0;
}
OURS _Noreturn void __wasm_longjmp(jmp_buf env, int value) {
    env->arguments[0] = env;
    env->arguments[1] = (void *)(long)(value == 0 ? 1 : value);
    __builtin_wasm_throw(LONGJMP_TAG, env->arguments);
}
__asm__(".weak __c_longjmp\n"
        ".tagtype __c_longjmp " POINTER_TYPE "\n"
        "__c_longjmp:\n");
#else
/* Without exception support, `setjmp` returns only once, and `longjmp` ends the program. */
#undef setjmp
OURS int setjmp(jmp_buf env) { return (void)env, 0; }
OURS _Noreturn void longjmp(jmp_buf env, int value) {
    manyhands_give_up("`longjmp` needs clang 20 or newer", "");
}
#endif
