/* The sandbox's single user, and file modes. */
#ifndef PERMISSIONS_H
#define PERMISSIONS_H
#include <sys/stat.h>

/* Also the number of the only group. */
enum { USER_ID = 1000 };

extern mode_t manyhands_umask;

/* The mode argument of the `open` or `mkdir` in progress, which wasi-libc drops, or NO_MODE. */
extern mode_t manyhands_requested_mode;
#define NO_MODE ((mode_t)-1)

int manyhands_set_mode(ino_t inode, mode_t mode);

/* Fills in the fields that WASI lacks. Returns 0. */
int manyhands_complete_status(struct stat *status);

#endif
