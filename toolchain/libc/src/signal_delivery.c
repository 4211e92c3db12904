/* Delivers the signals that the program sends to itself. This replaces wasi-libc's emulation, which
 * has no mask. A fault is a WebAssembly trap: it ends the program and runs no handler. */
#include <string.h>
#include <unistd.h>

#include "ours.h"
#include "permissions.h"
#include "signal_state.h"

#define IGNORED_BY_DEFAULT (BIT(SIGCHLD) | BIT(SIGCONT) | BIT(SIGURG) | BIT(SIGWINCH))

struct signal_state manyhands_signals;

/* Only their addresses matter: wasi-libc's SIG_IGN and SIG_ERR. */
OURS void __SIG_IGN(int number) {}
OURS void __SIG_ERR(int number) { __builtin_trap(); }

bool manyhands_is_ignored(int number) {
    void (*action)(int) = signals.actions[number].sa_handler;
    return action == SIG_IGN || (action == SIG_DFL && (IGNORED_BY_DEFAULT & BIT(number)));
}

int manyhands_first_pending(signal_bits set) {
    for (int number = 1; number < NSIG; number++) {
        if (signals.pending[number].count > 0 && (set & BIT(number))) return number;
    }
    return 0;
}

siginfo_t manyhands_take_signal(int number) {
    signals.pending[number].count--;
    int code = signals.pending[number].code;
    return (siginfo_t){.si_signo = number, .si_code = code, .si_uid = USER_ID};
}

/* Defined only if the program can ask for its process id. Others must not import random bytes. */
int manyhands_process_id(void) OURS;

void manyhands_deliver_pending(void) {
    for (int number; (number = manyhands_first_pending(~signals.blocked)) != 0;) {
        siginfo_t information = manyhands_take_signal(number);
        struct sigaction action = signals.actions[number];
        if (manyhands_is_ignored(number)) continue;
        if (action.sa_handler == SIG_DFL) {
            manyhands_give_up("the program was terminated by a signal: ", strsignal(number));
        }
        if (action.sa_flags & SA_RESETHAND) signals.actions[number].sa_handler = SIG_DFL;
        signal_bits previous = signals.blocked;
        signals.blocked |= BITS(&action.sa_mask) & ~UNBLOCKABLE;
        if (!(action.sa_flags & SA_NODEFER)) signals.blocked |= BIT(number);
        signals.handled++;
        if (action.sa_flags & SA_SIGINFO) {
            information.si_pid = manyhands_process_id != NULL ? manyhands_process_id() : 1;
            action.sa_sigaction(number, &information, NULL);
        } else {
            action.sa_handler(number);
        }
        signals.blocked = previous;
    }
}

int manyhands_send_signal(int number, int code) {
    if (!is_signal(number)) return number == 0 ? 0 : refuse(EINVAL);
    if (signals.pending[number].count == 0 || number >= SIGRTMIN) signals.pending[number].count++;
    signals.pending[number].code = code;
    manyhands_deliver_pending();
    return 0;
}

OURS int raise(int number) { return manyhands_send_signal(number, SI_TKILL); }

_Noreturn void __real_abort(void);
OURS _Noreturn void __wrap_abort(void) {
    signals.blocked &= ~BIT(SIGABRT);
    if (signals.send != NULL && signals.actions[SIGABRT].sa_handler != SIG_DFL) {
        signals.send(SIGABRT, SI_TKILL);
    }
    __real_abort();
}
