// A failed `new` calls the new-handler, then throws or returns null, and the log mentions it.
// flags: -std=c++17
// log: memory: an allocation returned NULL
// log: caught 3, null 2, handler calls 1
#include <cstdint>
#include <cstdio>
#include <new>

static volatile std::size_t huge = SIZE_MAX - 4096;
static void *volatile memory;
static int handler_calls;

static int is_caught(void (*allocate)()) {
    try {
        allocate();
        return 0;
    } catch (const std::bad_alloc &) {
        return 1;
    }
}

int main() {
    std::set_new_handler([] {
        handler_calls++;
        std::set_new_handler(nullptr);
    });
    int caught = is_caught([] { memory = new char[huge]; }) +
                 is_caught([] { memory = operator new(huge, std::align_val_t(64)); }) +
                 is_caught([] { memory = operator new(huge); });
    memory = new (std::nothrow) char[huge];
    int null = memory == nullptr;
    memory = operator new[](huge, std::align_val_t(64), std::nothrow);
    null += memory == nullptr;
    std::fprintf(stderr, "caught %d, null %d, handler calls %d\n", caught, null, handler_calls);
}
