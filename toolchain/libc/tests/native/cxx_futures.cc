// Futures and the synchronisation types of C++, with threads that never wait for each other.
// flags: -std=c++20 -pthread
#include <atomic>
#include <barrier>
#include <condition_variable>
#include <cstdio>
#include <future>
#include <latch>
#include <memory>
#include <memory_resource>
#include <mutex>
#include <semaphore>
#include <shared_mutex>
#include <string>
#include <thread>
#include <vector>

using namespace std;

template <class Function> static void show_error(const char *name, Function function) {
    try {
        function();
    } catch (const future_error &error) {
        printf("%s: broken %d, retrieved %d\n", name, error.code() == future_errc::broken_promise,
               error.code() == future_errc::future_already_retrieved);
    } catch (const invalid_argument &error) {
        printf("%s: %s\n", name, error.what());
    }
}

static void futures() {
    auto sum = async(launch::async, [](int a, int b) { return a + b; }, 2, 3);
    printf("async %d\n", sum.get());
    auto deferred = async(launch::deferred, [] { puts("deferred runs"); });
    printf("deferred %d\n", deferred.wait_for(0s) == future_status::deferred);
    deferred.get();

    shared_future<int> failed = async([] { return stoi("x"); });
    for (int i = 0; i < 2; i++) show_error("shared", [&] { (void)failed.get(); });
    show_error("abandoned", [] {
        auto result = promise<void>().get_future();
        result.get();
    });

    packaged_task<string(int)> task([](int number) { return to_string(number); });
    auto text = task.get_future();
    show_error("twice", [&] { (void)task.get_future(); });
    printf("timeout %d\n", text.wait_for(1ms) == future_status::timeout);
    jthread worker(std::move(task), 42);
    printf("task %s\n", text.get().c_str());

    promise<int> late;
    jthread setter([&] { late.set_value_at_thread_exit(7); });
    printf("at exit %d\n", late.get_future().get());
}

static void conditions() {
    mutex guard;
    condition_variable changed;
    condition_variable_any any_changed;
    int step = 0;
    jthread first([&] {
        unique_lock lock(guard);
        step = 1;
        notify_all_at_thread_exit(changed, std::move(lock));
    });
    unique_lock lock(guard);
    changed.wait(lock, [&] { return step == 1; });
    lock.unlock();
    jthread second([&] {
        lock_guard held(guard);
        step = 2;
        any_changed.notify_one();
    });
    lock.lock();
    any_changed.wait(lock, [&] { return step == 2; });
    printf("step %d, timed %d\n", step, changed.wait_for(lock, 1ms, [] { return false; }));
}

// Whether another thread can lock `it`, while this one holds it and after.
template <class Mutex> static void exclusion(const char *name) {
    Mutex it;
    auto is_free = [&] {
        return async(launch::async, [&] { return unique_lock(it, try_to_lock).owns_lock(); }).get();
    };
    it.lock();
    bool while_held = is_free();
    it.unlock();
    printf("%s %d %d\n", name, while_held, is_free());
}

static void counters() {
    latch done(2);
    jthread one([&] { done.count_down(); }), other([&] { done.count_down(); });
    done.wait();

    counting_semaphore<4> tokens(0);
    printf("semaphore %d\n", tokens.try_acquire_for(1ms));
    jthread giver([&] { tokens.release(); });
    tokens.acquire();

    barrier phase(2, []() noexcept { puts("phase complete"); });
    jthread leaver([&] { phase.arrive_and_drop(); });
    phase.arrive_and_wait();

    atomic<int> small = 0;
    atomic<long long> large = 0;
    jthread first([&] { small = 1, small.notify_one(); });
    small.wait(0);
    jthread second([&] { large = 2, large.notify_all(); });
    large.wait(0);
    auto shared = make_shared<int>(3);
    printf("atomics %d %lld %d\n", small.load(), large.load(), *atomic_load(&shared));
}

int main() {
    futures();
    conditions();
    exclusion<timed_mutex>("timed_mutex");
    exclusion<recursive_timed_mutex>("recursive_timed_mutex");
    exclusion<shared_mutex>("shared_mutex");
    exclusion<shared_timed_mutex>("shared_timed_mutex");
    counters();
    pmr::synchronized_pool_resource pool;
    printf("pool %d\n", pmr::vector<int>(1000, 7, &pool).back());
}
