/* <sys/stat.h> with permissions. */
#include_next <sys/stat.h>
#ifndef MANYHANDS_SYS_STAT_H
#define MANYHANDS_SYS_STAT_H
#ifdef __cplusplus
extern "C" {
#endif
/* wasi-libc's versions ignore the mode argument. */
int mkdir(const char *, mode_t) __asm__("manyhands_mkdir");
int mkdirat(int, const char *, mode_t) __asm__("manyhands_mkdirat");
mode_t umask(mode_t);
/* The asm labels stop the failing versions in newer C libraries from overriding ours. */
int chmod(const char *, mode_t) __asm__("manyhands_chmod");
int fchmod(int, mode_t) __asm__("manyhands_fchmod");
int fchmodat(int, const char *, mode_t, int) __asm__("manyhands_fchmodat");
int lchmod(const char *, mode_t);
int mkfifo(const char *, mode_t);
int mknod(const char *, mode_t, dev_t);
#ifdef __cplusplus
}
#endif
#endif
