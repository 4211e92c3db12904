// `std::thread`.
//
// libc++'s own files for threads and mutexes are not used, because they also refer to functions
// that wait or sleep, and linking one of these changes when threads start.
#include "config.h"

#ifdef MANYHANDS_HAS_THREADS
#include <unistd.h>

#include <exception>
#include <system_error>
#include <thread>

#include "thread_exit.h"

_LIBCPP_BEGIN_NAMESPACE_STD

thread::~thread() {
    if (joinable()) terminate();
}

void thread::join() {
    int error = joinable() ? pthread_join(__t_, nullptr) : EINVAL;
    if (error != 0) __throw_system_error(error, "thread::join failed");
    __t_ = _LIBCPP_NULL_THREAD;
}

void thread::detach() {
    int error = joinable() ? pthread_detach(__t_) : EINVAL;
    if (error != 0) __throw_system_error(error, "thread::detach failed");
    __t_ = _LIBCPP_NULL_THREAD;
}

unsigned thread::hardware_concurrency() noexcept { return sysconf(_SC_NPROCESSORS_ONLN); }

__thread_specific_ptr<__thread_struct> &__thread_local_data() {
    // Never destroyed, because threads may outlive static objects.
    static auto *data = new __thread_specific_ptr<__thread_struct>;
    return *data;
}

__thread_struct::__thread_struct() : __p_(nullptr) {}

__thread_struct::~__thread_struct() {
    while (__p_ != nullptr) {
        __thread_struct_imp *action = __p_;
        __p_ = action->next;
        action->run();
        delete action;
    }
}

_LIBCPP_END_NAMESPACE_STD
#endif
