/* The macros that glibc's own build and headers define for its tests. */
#pragma once
#define _GNU_SOURCE 1
#define _ISOMAC 1
#define IS_IN(module) 0
#define OBJPFX "./"
#define attribute_hidden
#define __attribute_optimization_barrier__
#include <limits.h>
#include <sys/cdefs.h>
#ifndef __GLIBC__
#define __TIMESIZE 64
#define __WORDSIZE 64
#define __REDIRECT(name, parameters, alias) name parameters
#define __glibc_likely(condition) (condition)
#define __glibc_unlikely(condition) (condition)
#define __glibc_has_builtin(name) __has_builtin(name)
#define __attribute_malloc__
#define __attribute_noinline__
#define __attribute_alloc_size__(parameters)
#define __attribute_alloc_align__(parameter)
#define __attr_dealloc(function, parameter)
#define __attr_dealloc_free
#define __returns_nonnull
#define __nonnull(parameters)
#endif
