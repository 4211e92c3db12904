// The operations and directory iterators of `std::filesystem`. Paths are in libc++'s archive.
#define _LIBCPP_BUILDING_LIBRARY
#include "config.h"

#if IS_KNOWN_LIBCXX && defined(MANYHANDS_HAS_STREAMS)
#include <dirent.h>
#include <unistd.h>

#include <string>

#ifndef DT_SOCK
#define DT_SOCK __WASI_FILETYPE_SOCKET_DGRAM
#endif

// WASI has no such call. After this error, libc++ copies through streams.
static ssize_t cannot_copy(...) { return refuse(ENOSYS); }
#define copy_file_range cannot_copy

// `format_string.h` calls this C++23 function on a string named `result`.
#define resize_and_overwrite(size, write) resize(size), write(result.data(), size + 1)

#include "libcxx/filesystem/directory_entry.cpp"
#include "libcxx/filesystem/directory_iterator.cpp"
#include "libcxx/filesystem/operations.cpp"
#endif
