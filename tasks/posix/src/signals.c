/* Signals that the program sends to itself. This replaces wasi-libc's emulation, which has no mask.
 * A fault is a WebAssembly trap: it ends the program and runs no handler. */
#include "signals.h"

#include <setjmp.h>
#include <signal.h>
#include <stdbool.h>
#include <string.h>
#include <unistd.h>

#include "ours.h"

#define BIT(number) (1ULL << ((number) - 1))
#define UNBLOCKABLE (BIT(SIGKILL) | BIT(SIGSTOP))
#define IGNORED_BY_DEFAULT (BIT(SIGCHLD) | BIT(SIGCONT) | BIT(SIGURG) | BIT(SIGWINCH))

typedef void (*handler)(int);

static struct sigaction actions[NSIG];
static sigset_t blocked;
/* Real-time signals queue; other signals are pending at most once. */
static struct {
    unsigned count;
    int code;
} pending[NSIG];
/* A pointer, so that programs without handlers do not contain the delivery code. */
static void (*send_on_abort)(int, int);

unsigned manyhands_signals_handled;

/* Only their addresses matter: SIG_IGN and SIG_ERR. */
OURS void __SIG_IGN(int number) {}
OURS void __SIG_ERR(int number) { __builtin_trap(); }

static bool is_signal(int number) { return number > 0 && number < NSIG; }

static bool is_ignored(int number) {
    handler action = actions[number].sa_handler;
    return action == SIG_IGN || (action == SIG_DFL && (IGNORED_BY_DEFAULT & BIT(number)));
}

/* The lowest pending signal in `set`, or 0. */
static int first_pending(sigset_t set) {
    for (int number = 1; number < NSIG; number++) {
        if (pending[number].count > 0 && (set & BIT(number))) return number;
    }
    return 0;
}

static siginfo_t take(int number) {
    pending[number].count--;
    return (siginfo_t){.si_signo = number,
                       .si_code = pending[number].code,
                       .si_pid = getpid(),
                       .si_uid = getuid()};
}

static void deliver_pending(void) {
    for (int number; (number = first_pending(~blocked)) != 0;) {
        siginfo_t information = take(number);
        struct sigaction action = actions[number];
        if (is_ignored(number)) continue;
        if (action.sa_handler == SIG_DFL) {
            manyhands_give_up("the program ends by a signal: ", strsignal(number));
        }
        if (action.sa_flags & SA_RESETHAND) actions[number].sa_handler = SIG_DFL;
        sigset_t previous = blocked;
        blocked |= (action.sa_mask & ~UNBLOCKABLE) | (action.sa_flags & SA_NODEFER ? 0 : BIT(number));
        manyhands_signals_handled++;
        if (action.sa_flags & SA_SIGINFO) {
            action.sa_sigaction(number, &information, NULL);
        } else {
            action.sa_handler(number);
        }
        blocked = previous;
    }
}

void manyhands_send_signal(int number, int code) {
    if (pending[number].count == 0 || number >= SIGRTMIN) pending[number].count++;
    pending[number].code = code;
    deliver_pending();
}

static int send_checked(int number, int code) {
    if (number != 0 && !is_signal(number)) return refuse(EINVAL);
    if (number != 0) manyhands_send_signal(number, code);
    return 0;
}

OURS int raise(int number) { return send_checked(number, SI_TKILL); }
OURS int kill(pid_t process, int number) {
    if (process != 0 && process != getpid() && process != -getpid()) return refuse(ESRCH);
    return send_checked(number, SI_USER);
}
OURS int killpg(pid_t group, int number) { return kill(-group, number); }

_Noreturn void __real_abort(void);
_Noreturn void __wrap_abort(void) {
    blocked &= ~BIT(SIGABRT);
    if (send_on_abort != NULL && actions[SIGABRT].sa_handler != SIG_DFL) {
        send_on_abort(SIGABRT, SI_TKILL);
    }
    __real_abort();
}

OURS int sigaction(int number, const struct sigaction *restrict wanted,
                   struct sigaction *restrict previous) {
    if (!is_signal(number) || (wanted != NULL && (BIT(number) & UNBLOCKABLE))) {
        return refuse(EINVAL);
    }
    struct sigaction current = actions[number];
    if (wanted != NULL) {
        actions[number] = *wanted;
        if (is_ignored(number)) pending[number].count = 0;
        send_on_abort = manyhands_send_signal;
    }
    if (previous != NULL) *previous = current;
    return 0;
}

static handler install(int number, handler action, int flags) {
    struct sigaction wanted = {.sa_handler = action, .sa_flags = flags}, previous;
    return sigaction(number, &wanted, &previous) == 0 ? previous.sa_handler : SIG_ERR;
}
OURS handler signal(int number, handler action) { return install(number, action, SA_RESTART); }
OURS handler bsd_signal(int number, handler action) { return install(number, action, SA_RESTART); }
OURS handler __sysv_signal(int number, handler action) {
    return install(number, action, SA_RESETHAND | SA_NODEFER);
}
OURS int siginterrupt(int number, int interrupts) { return is_signal(number) ? 0 : refuse(EINVAL); }

/* Handlers run on the ordinary stack; the setting only reads back. */
OURS int sigaltstack(const stack_t *restrict wanted, stack_t *restrict previous) {
    static stack_t stack = {.ss_flags = SS_DISABLE};
    if (previous != NULL) *previous = stack;
    if (wanted != NULL) stack = *wanted;
    return 0;
}

OURS int sigemptyset(sigset_t *set) { return *set = 0, 0; }
OURS int sigfillset(sigset_t *set) { return *set = ~0ULL, 0; }
OURS int sigaddset(sigset_t *set, int number) {
    return is_signal(number) ? (*set |= BIT(number), 0) : refuse(EINVAL);
}
OURS int sigdelset(sigset_t *set, int number) {
    return is_signal(number) ? (*set &= ~BIT(number), 0) : refuse(EINVAL);
}
OURS int sigismember(const sigset_t *set, int number) {
    return is_signal(number) ? (*set & BIT(number)) != 0 : refuse(EINVAL);
}

static void set_mask(sigset_t mask) {
    blocked = mask & ~UNBLOCKABLE;
    deliver_pending();
}

OURS int sigprocmask(int how, const sigset_t *restrict set, sigset_t *restrict previous) {
    sigset_t mask = blocked;
    if (set != NULL) switch (how) {
    case SIG_BLOCK: mask |= *set; break;
    case SIG_UNBLOCK: mask &= ~*set; break;
    case SIG_SETMASK: mask = *set; break;
    default: return refuse(EINVAL);
    }
    if (previous != NULL) *previous = blocked;
    set_mask(mask);
    return 0;
}
OURS int pthread_sigmask(int how, const sigset_t *restrict set, sigset_t *restrict previous) {
    return sigprocmask(how, set, previous) == 0 ? 0 : errno;
}

OURS int sigpending(sigset_t *into) {
    *into = 0;
    for (int number = 1; number < NSIG; number++) {
        if (pending[number].count > 0) *into |= BIT(number);
    }
    return 0;
}

static const char no_signal[] = "the program waits for a signal that nothing can send";

static int await_handler(unsigned handled) {
    for (unsigned round = 0; handled == manyhands_signals_handled; round++) {
        manyhands_back_off(round, no_signal);
    }
    return refuse(EINTR);
}
OURS int pause(void) { return await_handler(manyhands_signals_handled); }
OURS int sigsuspend(const sigset_t *mask) {
    unsigned handled = manyhands_signals_handled;
    sigset_t previous = blocked;
    set_mask(*mask);
    await_handler(handled);
    set_mask(previous);
    return refuse(EINTR);
}
OURS int sigwait(const sigset_t *restrict set, int *restrict into) {
    for (unsigned round = 0; first_pending(*set) == 0; round++) {
        manyhands_back_off(round, no_signal);
    }
    *into = take(first_pending(*set)).si_signo;
    return 0;
}

/* `setjmp` leaves the marker uninitialized, so a plain flag would often be set by accident. */
enum { MASK_SAVED = 0x6d61736b };

struct manyhands_jump *manyhands_save_mask(sigjmp_buf here, int saves_mask) {
    here->mask_marker = saves_mask ? MASK_SAVED : 0;
    here->mask = blocked;
    return here;
}
OURS _Noreturn void siglongjmp(sigjmp_buf there, int value) {
    if (there->mask_marker == MASK_SAVED) set_mask(there->mask);
    longjmp(there, value);
}
