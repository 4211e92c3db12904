// Throws an exception without a `throw` expression, whose cleanup code would put exception
// instructions into programs that have no handler: see `../exceptions.c`.
#pragma once
#include <new>
#include <typeinfo>

extern "C" {
void *manyhands_allocate_exception(size_t size) __asm__("__cxa_allocate_exception");
[[noreturn]] void manyhands_throw(void *object, const std::type_info *type,
                                  void *(*destroy)(void *)) __asm__("__cxa_throw");

// Defined in `streams.cc`, and null in a program without streams.
[[noreturn]] OURS void manyhands_throw_ios_failure(const char *message);
}

template <class Exception, class... Arguments>
[[noreturn]] static void raise_exception(Arguments... arguments) {
    auto *object = new (manyhands_allocate_exception(sizeof(Exception))) Exception(arguments...);
    manyhands_throw(object, &typeid(Exception), [](void *thrown) {
        static_cast<Exception *>(thrown)->~Exception();
        return thrown;
    });
}
