// Included first by every C++ file of this folder. A file that does not compile would break all
// programs, so each one is empty unless the installed libc++ needs it and has the right version.
#pragma once

// Shortens the compilation.
#define _LIBCPP_REMOVE_TRANSITIVE_INCLUDES
#include <version>

#include "../ours.h"

// Whether the downloaded sources of libc++ and our definitions of internals match the headers.
#define IS_KNOWN_LIBCXX (_LIBCPP_VERSION / 10000 == 22)

// The start of the mangled name of a function or class in libc++'s inline namespace.
#define QUOTED(text) #text
#define EXPANDED(macro) QUOTED(macro)
#define MANGLED_STD "St3" EXPANDED(_LIBCPP_ABI_NAMESPACE)
