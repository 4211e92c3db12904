/* Stubs for functions that musl declares, and whose own code needs a kernel or a shell. */
#include <signal.h>
#include <sys/auxv.h>
#include <time.h>
#include <wordexp.h>

#include "ours.h"

OURS int timer_create(clockid_t clock, struct sigevent *event, timer_t *into) {
    STUB("timer_create: fails with ENOSYS");
    return refuse(ENOSYS);
}
/* No timer is valid. */
OURS int timer_delete(timer_t timer) { return refuse(EINVAL); }
OURS int timer_getoverrun(timer_t timer) { return refuse(EINVAL); }
OURS int timer_gettime(timer_t timer, struct itimerspec *into) { return refuse(EINVAL); }
OURS int timer_settime(timer_t timer, int flags, const struct itimerspec *setting,
                       struct itimerspec *previous) {
    return refuse(EINVAL);
}

OURS int wordexp(const char *text, wordexp_t *words, int flags) {
    STUB("wordexp: fails with WRDE_NOSYS, as there is no shell");
    return *words = (wordexp_t){0}, WRDE_NOSYS;
}
OURS void wordfree(wordexp_t *words) {}

OURS unsigned long getauxval(unsigned long type) {
    STUB("getauxval: finds no entry");
    return errno = ENOENT, 0;
}
