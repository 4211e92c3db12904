// The `nothrow` forms of `operator new`. They call the throwing forms, which a program may replace.
// They have their own object file because they contain a handler: see `catch.cc`.
#include "config.h"

#include <new>

template <class Allocate> static void *or_null(Allocate allocate) noexcept {
    try {
        return allocate();
    } catch (...) {
        return nullptr;
    }
}

OURS void *operator new(size_t size, const std::nothrow_t &) noexcept {
    return or_null([=] { return operator new(size); });
}
OURS void *operator new[](size_t size, const std::nothrow_t &) noexcept {
    return or_null([=] { return operator new[](size); });
}
OURS void *operator new(size_t size, std::align_val_t to, const std::nothrow_t &) noexcept {
    return or_null([=] { return operator new(size, to); });
}
OURS void *operator new[](size_t size, std::align_val_t to, const std::nothrow_t &) noexcept {
    return or_null([=] { return operator new[](size, to); });
}
