// `std::call_once`. The version in a libc++ built without exceptions would never call the
// function again after an exception.
#include "config.h"

#if IS_KNOWN_LIBCXX && defined(MANYHANDS_HAS_THREADS)
#include <__mutex/once_flag.h>

// Locales use `std::call_once`, and must not link the scheduler.
#pragma weak manyhands_wait_for_change

_LIBCPP_BEGIN_NAMESPACE_STD

void __call_once(volatile once_flag::_State_type &state, void *argument, void (*function)(void *)) {
    while (state == once_flag::_Pending) {
        if (manyhands_wait_for_change == nullptr) {
            manyhands_give_up("deadlock: a recursive call of ", "std::call_once");
        }
        manyhands_wait_for_change("std::call_once", &state);
    }
    if (state == once_flag::_Complete) return;
    struct reset_unless_complete {
        volatile once_flag::_State_type &state;
        ~reset_unless_complete() {
            if (state != once_flag::_Complete) state = once_flag::_Unset;
        }
    } guard{state};
    state = once_flag::_Pending;
    function(argument);
    state = once_flag::_Complete;
}

_LIBCPP_END_NAMESPACE_STD
#endif
