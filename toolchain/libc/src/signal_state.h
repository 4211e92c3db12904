/* The state of signal delivery. */
#ifndef SIGNAL_STATE_H
#define SIGNAL_STATE_H
#include <signal.h>
#include <stdbool.h>

#include "signals.h"

/* A set of signals, which is also the first word of a `sigset_t`. */
typedef unsigned long long __attribute__((__may_alias__)) signal_bits;
#define BITS(set) (*(signal_bits *)(set))

#define BIT(number) (1ULL << ((number) - 1))
#define UNBLOCKABLE (BIT(SIGKILL) | BIT(SIGSTOP))

extern struct signal_state {
    struct sigaction actions[NSIG];
    signal_bits blocked;
    /* Real-time signals queue; other signals are pending at most once. */
    struct {
        unsigned count;
        int code;
    } pending[NSIG];
    /* Counts calls of handlers, so that a wait can tell that it was interrupted. */
    unsigned handled;
    /* For `abort`. A pointer, so that programs without handlers omit the delivery code. */
    int (*send)(int number, int code);
} manyhands_signals;
#define signals manyhands_signals

static inline bool is_signal(int number) { return number > 0 && number < NSIG; }

bool manyhands_is_ignored(int number);

/* The lowest pending signal in `set`, or 0. */
int manyhands_first_pending(signal_bits set);

/* Removes a pending signal and describes it. */
siginfo_t manyhands_take_signal(int number);

/* Acts on each pending signal that is not blocked. */
void manyhands_deliver_pending(void);

#endif
