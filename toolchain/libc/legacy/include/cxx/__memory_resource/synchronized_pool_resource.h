// The class must have the layout that libc++'s archive was built with, which has no mutex. It needs
// none, since threads never interrupt each other.
#pragma once
#include <__memory_resource/unsynchronized_pool_resource.h>
#include <mutex>

#pragma push_macro("_LIBCPP_HAS_THREADS")
#ifdef MANYHANDS_HAS_THREADS
#undef _LIBCPP_HAS_THREADS
#define _LIBCPP_HAS_THREADS 0
#endif
#include_next <__memory_resource/synchronized_pool_resource.h>
#pragma pop_macro("_LIBCPP_HAS_THREADS")
