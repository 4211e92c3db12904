/* A `sigset_t` that holds every signal; wasi-libc's is an 8-bit placeholder. */
#ifndef __wasilibc___typedef_sigset_t_h
#define __wasilibc___typedef_sigset_t_h
typedef unsigned long long sigset_t;
#endif
