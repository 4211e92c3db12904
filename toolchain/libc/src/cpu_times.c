/* `times` in Linux's unit. Alone in its file, because programs name variables `times`. */
#include <sys/times.h>
#include <unistd.h>

#include "clocks.h"
#include "ours.h"

OURS clock_t times(struct tms *into) {
    clock_t ticks = manyhands_cpu_time_ns() / (SECOND / sysconf(_SC_CLK_TCK));
    if (into != NULL) *into = (struct tms){.tms_utime = ticks};
    return ticks;
}
