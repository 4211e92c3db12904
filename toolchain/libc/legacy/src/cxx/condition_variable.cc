// `std::condition_variable`, and the timed mutexes, which libc++'s headers build on it.
#include "config.h"

#ifdef MANYHANDS_HAS_THREADS
#include <condition_variable>
#include <mutex>

#include "thread_exit.h"

_LIBCPP_BEGIN_NAMESPACE_STD

#if !_LIBCPP_HAS_TRIVIAL_CONDVAR_DESTRUCTION
condition_variable::~condition_variable() { pthread_cond_destroy(&__cv_); }
#endif
void condition_variable::notify_one() noexcept { pthread_cond_signal(&__cv_); }
void condition_variable::notify_all() noexcept { pthread_cond_broadcast(&__cv_); }

void condition_variable::wait(unique_lock<mutex> &lock) noexcept {
    pthread_cond_wait(&__cv_, lock.mutex()->native_handle());
}

void condition_variable::__do_timed_wait(
    unique_lock<mutex> &lock,
    chrono::time_point<chrono::system_clock, chrono::nanoseconds> deadline) noexcept {
    auto time = __convert_to_timespec<timespec>(deadline.time_since_epoch());
    pthread_cond_timedwait(&__cv_, lock.mutex()->native_handle(), &time);
}

void __thread_struct::notify_all_at_thread_exit(condition_variable *condition, mutex *held) {
    __thread_struct_imp::push(__p_, [=] {
        condition->notify_all();
        held->unlock();
    });
}

void notify_all_at_thread_exit(condition_variable &condition, unique_lock<mutex> lock) {
    auto &current = __thread_local_data();
    // Only `std::thread` creates this record in advance.
    if (current.get() == nullptr) current.set_pointer(new __thread_struct);
    current->notify_all_at_thread_exit(&condition, lock.release());
}

timed_mutex::timed_mutex() : __locked_(false) {}
timed_mutex::~timed_mutex() {}

void timed_mutex::lock() {
    unique_lock<mutex> guard(__m_);
    while (__locked_) __cv_.wait(guard);
    __locked_ = true;
}

bool timed_mutex::try_lock() noexcept {
    lock_guard<mutex> guard(__m_);
    if (__locked_) return false;
    __locked_ = true;
    return true;
}

void timed_mutex::unlock() noexcept {
    lock_guard<mutex> guard(__m_);
    __locked_ = false;
    __cv_.notify_one();
}

#if IS_KNOWN_LIBCXX
recursive_timed_mutex::recursive_timed_mutex() : __count_(0) {}
recursive_timed_mutex::~recursive_timed_mutex() {}

void recursive_timed_mutex::lock() {
    unique_lock<mutex> guard(__m_);
    while (__count_ != 0 && __id_ != this_thread::get_id()) __cv_.wait(guard);
    __count_++;
    __id_ = this_thread::get_id();
}

bool recursive_timed_mutex::try_lock() noexcept {
    lock_guard<mutex> guard(__m_);
    if (__count_ != 0 && __id_ != this_thread::get_id()) return false;
    __count_++;
    __id_ = this_thread::get_id();
    return true;
}

void recursive_timed_mutex::unlock() noexcept {
    lock_guard<mutex> guard(__m_);
    if (--__count_ != 0) return;
    __id_ = __thread_id();
    __cv_.notify_one();
}
#endif

_LIBCPP_END_NAMESPACE_STD
#endif
