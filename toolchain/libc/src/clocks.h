/* Declarations shared by the time functions. */
#ifndef CLOCKS_H
#define CLOCKS_H

#define SECOND 1000000000LL

long long manyhands_cpu_time_ns(void);

/* Reports a stub if TZ names a zone other than UTC. */
void manyhands_check_zone(void);

#endif
