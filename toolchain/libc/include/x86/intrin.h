/* MSVC's header for the x86 intrinsics. */
#include <cpuid.h>
#include <x86intrin.h>
