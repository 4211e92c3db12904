/* The C library was compiled without thread-local storage, so `errno` is a plain variable. The
 * thread scheduler saves and restores it. */
#ifndef __wasilibc___errno_h
#define __wasilibc___errno_h
#ifdef __cplusplus
extern "C" int errno;
#else
extern int errno;
#endif
#define errno errno
#endif
