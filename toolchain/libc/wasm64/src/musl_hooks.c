/* Internal functions of musl whose own files the build leaves out. */
#include <stddef.h>
#include <time.h>

#include "clocks.h"
#include "ours.h"

_Noreturn void __real_abort(void) { __builtin_trap(); }

/* Threads are cooperative, so musl's own data needs no locks. */
void __lock(volatile int *lock) {}
void __unlock(volatile int *lock) {}
int __lockfile(void *stream) { return 0; }
void __unlockfile(void *stream) {}

/* Calls the function in each of musl's threads. */
void __synccall(void (*function)(void *), void *argument) { function(argument); }

/* There are no files of locales or translations. */
const unsigned char *__map_file(const char *path, size_t *size) { return NULL; }

const char __utc[] = "UTC";

const char *__tm_to_tzname(const struct tm *time) {
    return time->tm_zone != NULL ? time->tm_zone : __utc;
}

/* `localtime` and `mktime` call this to get the offset from UTC. */
void __secs_to_zone(long long time, int is_local, int *is_dst, long *offset, long *other_offset,
                    const char **name) {
    manyhands_check_zone();
    *is_dst = 0, *offset = 0, *name = __utc;
    if (other_offset != NULL) *other_offset = 0;
}
