// The part of exception handling that only a program with a handler needs.
//
// Every handler calls `__cxa_begin_catch`, which makes the linker load this file. The other
// functions are referenced weakly, so a program without handlers gets no exception instructions
// from this library, and ends where it throws.
#include "config.h"

#include <exception>

extern "C" {
void *manyhands_begin_catch(void *thrown) noexcept;

OURS void *__cxa_begin_catch(void *thrown) noexcept { return manyhands_begin_catch(thrown); }

#ifdef __wasm_exception_handling__
void manyhands_throw_to_handler(void *thrown) {
    constexpr int CXX_TAG = 0;
    __builtin_wasm_throw(CXX_TAG, thrown);
}

// For the outermost function of a thread, which no exception may leave.
void *manyhands_call_or_terminate(void *(*function)(void *), void *argument) {
    try {
        return function(argument);
    } catch (...) {
        std::terminate();
    }
}
#endif
}
