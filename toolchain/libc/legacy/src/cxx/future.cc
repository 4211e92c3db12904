// Futures, shared mutexes and the algorithm of `std::barrier`.
#define _LIBCPP_BUILDING_LIBRARY
#include "config.h"

#if IS_KNOWN_LIBCXX && defined(MANYHANDS_HAS_THREADS)
#include "libcxx/barrier.cpp"
#include "libcxx/future.cpp"
#include "libcxx/shared_mutex.cpp"
#include "thread_exit.h"

void std::__thread_struct::__make_ready_at_thread_exit(__assoc_sub_state *state) {
    __thread_struct_imp::push(__p_, [=] {
        state->__make_ready();
        state->__release_shared();
    });
    state->__add_shared();
}
#endif
