/* musl's record of its only thread, which holds `errno` and the current locale. */
#include "pthread_impl.h"

struct pthread __only_thread = {
    .self = &__only_thread, .tid = MANYHANDS_LOCK_OWNER, .locale = &libc.global_locale};
