// On WebAssembly a destructor returns its object, and a call must have the exact type. libstdc++
// calls an exception's destructor as a void function, so it gets an adapter.
#include <unwind.h>

namespace {
using Destructor = void *(*)(void *);

// The header that precedes the object ends with these fields, which belong to the unwinder.
_Unwind_Word &destructor_of(void *object) {
    return (static_cast<_Unwind_Exception *>(object) - 1)->private_1;
}

void destroy(void *object) { reinterpret_cast<Destructor>(destructor_of(object))(object); }
}  // namespace

extern "C" {
[[noreturn]] void __real___cxa_throw(void *object, void *type, void (*destroy)(void *));

[[noreturn]] void __cxa_throw(void *object, void *type, Destructor destructor) {
    destructor_of(object) = reinterpret_cast<_Unwind_Word>(destructor);
    __real___cxa_throw(object, type, destructor != nullptr ? destroy : nullptr);
}
}
