// `thread_local` objects are destroyed with their thread, and a sleeping thread keeps its objects.
// flags: -pthread
#include <pthread.h>
#include <unistd.h>

#include <cstdio>
#include <stdexcept>

struct Noisy {
    const char *name;
    int uses = 0;
    explicit Noisy(const char *name) : name(name) { std::printf("%s begins\n", name); }
    ~Noisy() { std::printf("%s ends after %d uses\n", name, uses); }
};

static thread_local Noisy local("local");

static void *use(void *) {
    local.uses++;
    try {
        throw std::runtime_error("thrown in a thread");
    } catch (const std::exception &error) {
        std::puts(error.what());
    }
    Noisy unwound("unwound");
    pthread_exit(nullptr);
}

static void *watchdog(void *) noexcept {
    struct Alarm {
        ~Alarm() { std::puts("timeout"); }
    } alarm;
    try {
        sleep(3600);
    } catch (...) {
        std::puts("caught");
    }
    return nullptr;
}

int main() {
    pthread_t thread;
    pthread_create(&thread, nullptr, watchdog, nullptr);
    pthread_detach(thread);
    local.uses = 10;
    try {
        throw 7;
    } catch (int) {
        for (int i = 0; i < 2; i++) {
            pthread_create(&thread, nullptr, use, nullptr);
            pthread_join(thread, nullptr);
        }
        try {
            throw;
        } catch (int again) {
            std::printf("%d\n", again);
        }
    }
}
