// The exceptions of `dynamic_cast`, `typeid` and `new[]`, for which a libc++abi without exceptions
// calls `std::terminate`.
#include "config.h"

#include "raise.h"

extern "C" {
OURS void __cxa_bad_cast() { raise_exception<std::bad_cast>(); }
OURS void __cxa_bad_typeid() { raise_exception<std::bad_typeid>(); }
OURS void __cxa_throw_bad_array_new_length() { raise_exception<std::bad_array_new_length>(); }
}
