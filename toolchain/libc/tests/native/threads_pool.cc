// A thread pool, a pipeline with bounded queues, and waits inside exception handling.
// flags: -pthread -std=c++17
#include <chrono>
#include <condition_variable>
#include <cstdio>
#include <deque>
#include <functional>
#include <future>
#include <mutex>
#include <optional>
#include <stdexcept>
#include <string>
#include <thread>
#include <vector>

template <class T> class Queue {
    std::mutex mutex;
    std::condition_variable changed;
    std::deque<T> items;
    bool is_closed = false;

  public:
    void push(T item) {
        std::unique_lock lock(mutex);
        changed.wait(lock, [&] { return items.size() < 2; });
        items.push_back(std::move(item));
        changed.notify_all();
    }
    std::optional<T> pop() {
        std::unique_lock lock(mutex);
        changed.wait(lock, [&] { return is_closed || !items.empty(); });
        if (items.empty()) return std::nullopt;
        T item = std::move(items.front());
        items.pop_front();
        changed.notify_all();
        return item;
    }
    void close() {
        std::lock_guard lock(mutex);
        is_closed = true;
        changed.notify_all();
    }
};

class Pool {
    Queue<std::packaged_task<long()>> tasks;
    std::vector<std::thread> workers;

  public:
    explicit Pool(int size) {
        for (int i = 0; i < size; i++) {
            workers.emplace_back([this] {
                while (auto task = tasks.pop()) (*task)();
            });
        }
    }
    ~Pool() {
        tasks.close();
        for (auto &worker : workers) worker.join();
    }
    std::future<long> submit(std::function<long()> function) {
        std::packaged_task<long()> task(std::move(function));
        auto result = task.get_future();
        tasks.push(std::move(task));
        return result;
    }
};

static long nap(long value) {
    std::this_thread::sleep_for(std::chrono::milliseconds(5));
    return value;
}

// Several workers arrive while the first one is inside each initialiser.
static long shared() {
    static long value = nap(7);
    static std::once_flag once;
    std::call_once(once, [] { value += nap(4); });
    return value;
}

// The pool's destructor joins its workers while an exception unwinds a thread.
static long fail_with_pool(long number) {
    try {
        Pool inner(2);
        inner.submit([] { return nap(0); });
        throw std::runtime_error("task " + std::to_string(number));
    } catch (const std::exception &) {
        nap(0);
        throw;
    }
}

int main() {
    Pool pool(8);
    std::vector<std::future<long>> results;
    for (long i = 0; i < 100; i++) {
        results.push_back(
            pool.submit([i] { return i % 20 == 9 ? fail_with_pool(i) : i * shared(); }));
    }
    long sum = 0;
    for (auto &result : results) {
        try {
            sum += result.get();
        } catch (const std::exception &error) {
            std::puts(error.what());
        }
    }
    std::printf("pool %ld\n", sum);

    Queue<int> numbers;
    Queue<double> halves;
    std::thread source([&] {
        for (int i = 0; i < 20000; i++) numbers.push(i);
        numbers.close();
    });
    std::thread middle([&] {
        while (auto number = numbers.pop()) halves.push(*number / 2.0);
        halves.close();
    });
    double total = 0;
    while (auto half = halves.pop()) total = total * 0.5 + *half;
    source.join(), middle.join();
    std::printf("pipeline %.3f\n", total);
}
