/* Declarations shared by the time functions. */
#ifndef CLOCKS_H
#define CLOCKS_H

#define SECOND 1000000000LL

/* The time for which all threads have waited. It is not CPU time. */
extern long long manyhands_idle_ns;

long long manyhands_clock_ns(void);
long long manyhands_cpu_time_ns(void);

/* Reports a stub if TZ names a zone other than UTC. */
void manyhands_check_zone(void);

#endif
