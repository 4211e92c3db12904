// Makes `std::tr1` another name for `std`. Unlike a namespace alias, a macro lets a program open
// the namespace to specialise `hash`.
#pragma once
#include <cstddef>

#define tr1 _LIBCPP_ABI_NAMESPACE
