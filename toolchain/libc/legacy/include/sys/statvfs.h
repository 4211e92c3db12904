/* File system statistics, which are not available in the sandbox. */
#ifndef _SYS_STATVFS_H
#define _SYS_STATVFS_H
#include <sys/types.h>
#ifdef __cplusplus
extern "C" {
#endif
struct statvfs {
    unsigned long f_bsize, f_frsize;
    fsblkcnt_t f_blocks, f_bfree, f_bavail;
    fsfilcnt_t f_files, f_ffree, f_favail;
    unsigned long f_fsid, f_flag, f_namemax;
};
#define ST_RDONLY 1
#define ST_NOSUID 2
/* The asm labels stop the failing versions in newer C libraries from overriding ours. */
int statvfs(const char *__restrict, struct statvfs *__restrict) __asm__("manyhands_statvfs");
int fstatvfs(int, struct statvfs *) __asm__("manyhands_fstatvfs");
#ifdef __cplusplus
}
#endif
#endif
