/* An integer, as on Linux. wasi-libc's is a pointer, which has the same representation. */
#ifndef __wasilibc___typedef_clockid_t_h
#define __wasilibc___typedef_clockid_t_h
typedef int clockid_t;
#endif
