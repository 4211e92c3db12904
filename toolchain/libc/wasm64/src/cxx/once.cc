// `pthread_once` for C++ programs. After an exception, `std::call_once` must try again.
#include <pthread.h>

extern "C" int manyhands_once(pthread_once_t *once, void (*initialise)());

int pthread_once(pthread_once_t *once, void (*initialise)()) {
    try {
        return manyhands_once(once, initialise);
    } catch (...) {
        *once = PTHREAD_ONCE_INIT;
        throw;
    }
}
