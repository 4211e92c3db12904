/* `clock` in Linux's unit. Alone in its file, because programs name variables `clock`. */
#include <time.h>

#include "clocks.h"
#include "ours.h"

OURS clock_t clock(void) { return manyhands_cpu_time_ns() / (SECOND / CLOCKS_PER_SEC); }
