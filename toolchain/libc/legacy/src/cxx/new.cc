// `operator new` that throws `std::bad_alloc`. With `new_nothrow.cc`, this replaces all operators
// of libc++abi's object file, so that the linker never loads that one.
#include "config.h"

#include <cstdlib>

#include "raise.h"

using std::align_val_t;
using std::nothrow_t;

static void call_new_handler() {
    std::new_handler handler = std::get_new_handler();
    if (handler == nullptr) raise_exception<std::bad_alloc>();
    handler();
}

OURS void *operator new(size_t size) {
    void *memory;
    while ((memory = malloc(size == 0 ? 1 : size)) == nullptr) call_new_handler();
    return memory;
}

OURS void *operator new(size_t size, align_val_t alignment) {
    size_t bytes = size_t(alignment) < sizeof(void *) ? sizeof(void *) : size_t(alignment);
    void *memory;
    while (posix_memalign(&memory, bytes, size == 0 ? 1 : size) != 0) call_new_handler();
    return memory;
}

OURS void *operator new[](size_t size) { return operator new(size); }
OURS void *operator new[](size_t size, align_val_t to) { return operator new(size, to); }

OURS void operator delete(void *it) noexcept { free(it); }
OURS void operator delete(void *it, size_t) noexcept { operator delete(it); }
OURS void operator delete(void *it, const nothrow_t &) noexcept { operator delete(it); }
OURS void operator delete[](void *it) noexcept { operator delete(it); }
OURS void operator delete[](void *it, size_t) noexcept { operator delete[](it); }
OURS void operator delete[](void *it, const nothrow_t &) noexcept { operator delete[](it); }

OURS void operator delete(void *it, align_val_t) noexcept { free(it); }
OURS void operator delete(void *it, size_t, align_val_t to) noexcept { operator delete(it, to); }
OURS void operator delete(void *it, align_val_t to, const nothrow_t &) noexcept {
    operator delete(it, to);
}
OURS void operator delete[](void *it, align_val_t to) noexcept { operator delete(it, to); }
OURS void operator delete[](void *it, size_t, align_val_t to) noexcept {
    operator delete[](it, to);
}
OURS void operator delete[](void *it, align_val_t to, const nothrow_t &) noexcept {
    operator delete[](it, to);
}
