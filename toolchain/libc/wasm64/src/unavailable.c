/* Stubs for functions that musl declares, and whose own code needs a kernel or a network. */
#include <netdb.h>
#include <resolv.h>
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

OURS int res_init(void) { return 0; }
OURS int res_query(const char *name, int class, int type, unsigned char *answer, int size) {
    STUB("res_query: fails, as there is no network");
    return h_errno = HOST_NOT_FOUND, -1;
}
OURS int res_search(const char *name, int class, int type, unsigned char *answer, int size) {
    return res_query(name, class, type, answer, size);
}

OURS struct hostent *gethostbyname2(const char *name, int family) { return gethostbyname(name); }
OURS int gethostbyname_r(const char *name, struct hostent *entry, char *buffer, size_t size,
                         struct hostent **result, int *error) {
    return *result = gethostbyname(name), *error = h_errno, 0;
}
OURS int gethostbyaddr_r(const void *address, socklen_t length, int family, struct hostent *entry,
                         char *buffer, size_t size, struct hostent **result, int *error) {
    return *result = gethostbyaddr(address, length, family), *error = h_errno, 0;
}
