/* <features.h> with what every header of glibc provides. */
#include_next <features.h>

/* _GNU_SOURCE includes names such as `off64_t`. */
#if defined(_GNU_SOURCE) && !defined(_LARGEFILE64_SOURCE)
#define _LARGEFILE64_SOURCE 1
#endif

#include <sys/cdefs.h>

#ifndef __GNUC_PREREQ
#define __GNUC_PREREQ(major, minor) (__GNUC__ * 1000 + __GNUC_MINOR__ >= (major) * 1000 + (minor))
#endif

/* Internal types that programs use. */
#if !defined(MANYHANDS_FEATURES_H) && !defined(__ASSEMBLER__)
#define MANYHANDS_FEATURES_H
typedef signed char __int8_t;
typedef short __int16_t;
typedef int __int32_t, __pid_t;
typedef long __int64_t, __off_t, __off64_t, __ssize_t, __time_t, __suseconds_t;
typedef unsigned char __uint8_t, __u_char;
typedef unsigned short __uint16_t, __u_short;
typedef unsigned __uint32_t, __u_int, __mode_t;
typedef unsigned long __uint64_t, __u_long;
typedef void (*__sighandler_t)(int);
#endif
