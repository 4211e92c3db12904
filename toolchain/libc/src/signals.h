/* Sending signals, and waiting for events that only a timer or another thread can cause. */
#ifndef SIGNALS_H
#define SIGNALS_H

/* Sends a signal to the process. `code` becomes its `si_code`. */
int manyhands_send_signal(int number, int code);

/* Sleeps twice as long as in the previous `round`, which starts at 0, and fires a timer that falls
 * due. After a year on the sandbox's virtual clock, ends the program with "deadlock: REASON". */
void manyhands_back_off(unsigned round, const char *reason);

/* When ITIMER_REAL expires on CLOCK_MONOTONIC, or -1. */
long long manyhands_alarm_due_ns(void);

/* Sends SIGALRM if ITIMER_REAL has expired. */
void manyhands_alarm_fire(void);

#endif
