/* Signal actions, masks and waits. */
#include "signals.h"

#include <setjmp.h>
#include <signal.h>
#include <unistd.h>

#include "ours.h"
#include "signal_state.h"

typedef void (*handler)(int);

OURS int kill(pid_t process, int number) {
    if (process != 0 && process != getpid() && process != -getpid()) return refuse(ESRCH);
    return manyhands_send_signal(number, SI_USER);
}
OURS int killpg(pid_t group, int number) { return kill(-group, number); }

OURS int sigaction(int number, const struct sigaction *restrict request,
                   struct sigaction *restrict previous) {
    if (!is_signal(number) || (request != NULL && (BIT(number) & UNBLOCKABLE))) {
        return refuse(EINVAL);
    }
    struct sigaction current = signals.actions[number];
    if (request != NULL) {
        signals.actions[number] = *request;
        if (manyhands_is_ignored(number)) signals.pending[number].count = 0;
        signals.send = manyhands_send_signal;
    }
    if (previous != NULL) *previous = current;
    return 0;
}

static handler install(int number, handler action, int flags) {
    struct sigaction request = {.sa_handler = action, .sa_flags = flags}, previous;
    return sigaction(number, &request, &previous) == 0 ? previous.sa_handler : SIG_ERR;
}
OURS handler signal(int number, handler action) { return install(number, action, SA_RESTART); }
OURS handler bsd_signal(int number, handler action) { return install(number, action, SA_RESTART); }
OURS handler __sysv_signal(int number, handler action) {
    return install(number, action, SA_RESETHAND | SA_NODEFER);
}
OURS int siginterrupt(int number, int interrupts) { return is_signal(number) ? 0 : refuse(EINVAL); }

/* Handlers run on the ordinary stack; the setting is only stored for later queries. */
OURS int sigaltstack(const stack_t *restrict request, stack_t *restrict previous) {
    static stack_t stack = {.ss_flags = SS_DISABLE};
    if (previous != NULL) *previous = stack;
    if (request != NULL) stack = *request;
    return 0;
}

OURS int sigemptyset(sigset_t *set) { return *set = (sigset_t){0}, 0; }
OURS int sigfillset(sigset_t *set) { return *set = (sigset_t){~0ULL}, 0; }
OURS int sigaddset(sigset_t *set, int number) {
    return is_signal(number) ? (BITS(set) |= BIT(number), 0) : refuse(EINVAL);
}
OURS int sigdelset(sigset_t *set, int number) {
    return is_signal(number) ? (BITS(set) &= ~BIT(number), 0) : refuse(EINVAL);
}
OURS int sigismember(const sigset_t *set, int number) {
    return is_signal(number) ? (BITS(set) & BIT(number)) != 0 : refuse(EINVAL);
}

static void set_mask(signal_bits mask) {
    signals.blocked = mask & ~UNBLOCKABLE;
    manyhands_deliver_pending();
}

OURS int sigprocmask(int how, const sigset_t *restrict set, sigset_t *restrict previous) {
    signal_bits mask = signals.blocked;
    if (set != NULL) switch (how) {
    case SIG_BLOCK: mask |= BITS(set); break;
    case SIG_UNBLOCK: mask &= ~BITS(set); break;
    case SIG_SETMASK: mask = BITS(set); break;
    default: return refuse(EINVAL);
    }
    if (previous != NULL) *previous = (sigset_t){signals.blocked};
    set_mask(mask);
    return 0;
}
OURS int pthread_sigmask(int how, const sigset_t *restrict set, sigset_t *restrict previous) {
    return sigprocmask(how, set, previous) == 0 ? 0 : errno;
}

OURS int sigpending(sigset_t *into) {
    *into = (sigset_t){0};
    for (int number = 1; number < NSIG; number++) {
        if (signals.pending[number].count > 0) BITS(into) |= BIT(number);
    }
    return 0;
}

static const char no_signal[] = "the program waits for a signal that nothing can send";

static int await_handler(unsigned handled) {
    for (unsigned round = 0; handled == signals.handled; round++) {
        manyhands_back_off(round, no_signal);
    }
    return refuse(EINTR);
}
OURS int pause(void) { return await_handler(signals.handled); }
OURS int sigsuspend(const sigset_t *mask) {
    unsigned handled = signals.handled;
    signal_bits previous = signals.blocked;
    set_mask(BITS(mask));
    await_handler(handled);
    set_mask(previous);
    return refuse(EINTR);
}
OURS int sigwait(const sigset_t *restrict set, int *restrict into) {
    for (unsigned round = 0; manyhands_first_pending(BITS(set)) == 0; round++) {
        manyhands_back_off(round, no_signal);
    }
    *into = manyhands_take_signal(manyhands_first_pending(BITS(set))).si_signo;
    return 0;
}

/* `setjmp` leaves the marker uninitialized, so a plain flag would often be set by accident. */
enum { MASK_SAVED = 0x6d61736b };

struct manyhands_jump *manyhands_save_mask(sigjmp_buf env, int saves_mask) {
    env->mask_marker = saves_mask ? MASK_SAVED : 0;
    env->mask = signals.blocked;
    return env;
}
OURS _Noreturn void siglongjmp(sigjmp_buf env, int value) {
    if (env->mask_marker == MASK_SAVED) set_mask(env->mask);
    longjmp(env, value);
}
