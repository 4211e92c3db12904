// `std::this_thread::sleep_for`, in its own object file: see `thread.cc`.
#include "config.h"

#ifdef MANYHANDS_HAS_THREADS
#include <thread>

void std::this_thread::sleep_for(const chrono::nanoseconds &time) {
    if (time.count() > 0) __libcpp_thread_sleep_for(time);
}
#endif
