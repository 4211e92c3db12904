// `std::mutex` and `std::recursive_mutex`.
#include "config.h"

#ifdef MANYHANDS_HAS_THREADS
#include <memory>
#include <mutex>
#include <system_error>

_LIBCPP_BEGIN_NAMESPACE_STD

static void check(int error, const char *message) {
    if (error != 0) __throw_system_error(error, message);
}

#if !_LIBCPP_HAS_TRIVIAL_MUTEX_DESTRUCTION
mutex::~mutex() noexcept { pthread_mutex_destroy(&__m_); }
#endif
void mutex::lock() { check(pthread_mutex_lock(&__m_), "mutex lock failed"); }
bool mutex::try_lock() noexcept { return pthread_mutex_trylock(&__m_) == 0; }
void mutex::unlock() noexcept { pthread_mutex_unlock(&__m_); }

recursive_mutex::recursive_mutex() {
    check(__libcpp_recursive_mutex_init(&__m_), "recursive_mutex constructor failed");
}
recursive_mutex::~recursive_mutex() { pthread_mutex_destroy(&__m_); }
void recursive_mutex::lock() { check(pthread_mutex_lock(&__m_), "recursive_mutex lock failed"); }
bool recursive_mutex::try_lock() noexcept { return pthread_mutex_trylock(&__m_) == 0; }
void recursive_mutex::unlock() noexcept { pthread_mutex_unlock(&__m_); }

#if IS_KNOWN_LIBCXX
// The lock of `std::atomic_load` and its relatives for `shared_ptr`.
constexpr __sp_mut::__sp_mut(void *lock) noexcept : __lx_(lock) {}
void __sp_mut::lock() noexcept { pthread_mutex_lock(static_cast<pthread_mutex_t *>(__lx_)); }
void __sp_mut::unlock() noexcept { pthread_mutex_unlock(static_cast<pthread_mutex_t *>(__lx_)); }

__sp_mut &__get_sp_mut(const void *) {
    static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
    static __sp_mut shared(&lock);
    return shared;
}
#endif

_LIBCPP_END_NAMESPACE_STD
#endif
