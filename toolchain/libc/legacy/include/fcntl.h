/* <fcntl.h> with file locks and descriptor duplication. */
#include_next <fcntl.h>
#ifndef MANYHANDS_FCNTL_H
#define MANYHANDS_FCNTL_H
#ifndef F_DUPFD
#define F_DUPFD 0
#endif
#ifndef F_GETLK
#define F_GETLK 5
#define F_SETLK 6
#define F_SETLKW 7
#endif
#ifndef F_SETOWN
#define F_SETOWN 8
#define F_GETOWN 9
#endif
#ifndef F_DUPFD_CLOEXEC
#define F_DUPFD_CLOEXEC 1030
#endif
#ifndef F_RDLCK
#define F_RDLCK 0
#define F_WRLCK 1
#define F_UNLCK 2
#endif
/* wasi-libc defines it as 0. This bit reaches `path_open`, whose wrapper records it. */
#undef O_CLOEXEC
#define O_CLOEXEC 0x80000
#ifndef O_ASYNC
#define O_ASYNC 0
#endif
/* Hints that change no result. */
#ifndef O_LARGEFILE
#define O_LARGEFILE 0
#endif
#ifndef O_NOATIME
#define O_NOATIME 0
#endif
#ifndef O_NDELAY
#define O_NDELAY O_NONBLOCK
#endif
#ifndef FALLOC_FL_KEEP_SIZE
#define FALLOC_FL_KEEP_SIZE 1
#endif
#ifdef __cplusplus
extern "C" {
#endif
/* wasi-libc's versions ignore the mode argument. */
int open(const char *, int, ...) __asm__("manyhands_open");
int openat(int, const char *, int, ...) __asm__("manyhands_openat");
int creat(const char *, mode_t) __asm__("manyhands_creat");
#ifdef _GNU_SOURCE
int fallocate(int, int, off_t, off_t);
#endif
#ifdef __cplusplus
}
#endif
#endif
