// The unwinder below libstdc++'s exception runtime. The engine unwinds the stack, and each function
// with a handler asks the personality routine whether to catch.
//
// Clang's tables have the format of setjmp-based exceptions, for which libstdc++ is compiled.
#include <unwind.h>

#include <cstdint>
#include <exception>

#include "../ours.h"

// Compiled code sets the first two fields before it calls the routine, and then reads the third.
struct _Unwind_Context {
    uintptr_t landing_pad;
    void *table;
    uintptr_t selector;
};

// The WebAssembly tag of C++ exceptions. Its payload is the `_Unwind_Exception`.
__asm__(".weak __cpp_exception\n"
        ".tagtype __cpp_exception i64\n"
        "__cpp_exception:\n");

extern "C" {
thread_local _Unwind_Context __wasm_lpad_context;

_Unwind_Reason_Code __gxx_personality_sj0(int version, _Unwind_Action, _Unwind_Exception_Class,
                                          _Unwind_Exception *, _Unwind_Context *);

// Compiled code refers to this symbol, but never calls it.
int __gxx_wasm_personality_v0(int version) { return version; }

_Unwind_Reason_Code _Unwind_CallPersonality(_Unwind_Exception *exception) {
    auto ask = [exception](int actions) {
        return __gxx_personality_sj0(1, _Unwind_Action(actions), exception->exception_class,
                                     exception, &__wasm_lpad_context);
    };
    __wasm_lpad_context.selector = 0;
    _Unwind_Reason_Code found = ask(_UA_SEARCH_PHASE);
    return found == _URC_HANDLER_FOUND ? ask(_UA_CLEANUP_PHASE | _UA_HANDLER_FRAME) : found;
}

// The routine subtracts 1, and counts call sites from 1.
_Unwind_Word _Unwind_GetIP(_Unwind_Context *context) { return context->landing_pad + 2; }
_Unwind_Word _Unwind_GetIPInfo(_Unwind_Context *context, int *is_exact) {
    *is_exact = 0;
    return _Unwind_GetIP(context);
}
void _Unwind_SetIP(_Unwind_Context *, _Unwind_Word) {}
void _Unwind_SetGR(_Unwind_Context *context, int index, _Unwind_Word value) {
    if (index == 1) context->selector = value;
}
void *_Unwind_GetLanguageSpecificData(_Unwind_Context *context) { return context->table; }
_Unwind_Ptr _Unwind_GetRegionStart(_Unwind_Context *) { return 0; }
_Unwind_Ptr _Unwind_GetDataRelBase(_Unwind_Context *) { return 0; }
_Unwind_Ptr _Unwind_GetTextRelBase(_Unwind_Context *) { return 0; }

void _Unwind_DeleteException(_Unwind_Exception *exception) {
    if (exception->exception_cleanup == nullptr) return;
    exception->exception_cleanup(_URC_FOREIGN_EXCEPTION_CAUGHT, exception);
}

_Unwind_Reason_Code _Unwind_SjLj_RaiseException(_Unwind_Exception *exception) {
    constexpr int CXX_TAG = 0;
    __builtin_wasm_throw(CXX_TAG, exception);
    __builtin_unreachable();
}
_Unwind_Reason_Code _Unwind_SjLj_Resume_or_Rethrow(_Unwind_Exception *exception) {
    return _Unwind_SjLj_RaiseException(exception);
}

// For the outermost function of a thread, which no exception may leave.
void *manyhands_call_or_terminate(void *(*function)(void *), void *argument) {
    try {
        return function(argument);
    } catch (...) {
        std::terminate();
    }
}
}
