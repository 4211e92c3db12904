// `std::call_once`. After an exception, that of a libc++ without exceptions would never call the
// function again.
#include "config.h"

#if IS_KNOWN_LIBCXX && defined(MANYHANDS_HAS_THREADS)
#include <__mutex/once_flag.h>

_LIBCPP_BEGIN_NAMESPACE_STD

void __call_once(volatile once_flag::_State_type &state, void *argument, void (*function)(void *)) {
    if (state == once_flag::_Complete) return;
    // Locales use this function, so it must not link one that waits: see `thread.cc`.
    if (state == once_flag::_Pending) {
        manyhands_give_up("this program waits for a call that cannot finish: ", "std::call_once");
    }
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
