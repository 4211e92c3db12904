/* File system statistics, which are not available. */
#ifndef _SYS_VFS_H
#define _SYS_VFS_H
#include <sys/types.h>
#ifdef __cplusplus
extern "C" {
#endif
struct statfs {
    long f_type, f_bsize;
    fsblkcnt_t f_blocks, f_bfree, f_bavail;
    fsfilcnt_t f_files, f_ffree;
    long f_namelen, f_frsize, f_flags;
};
int statfs(const char *, struct statfs *);
int fstatfs(int, struct statfs *);
#ifdef __cplusplus
}
#endif
#endif
