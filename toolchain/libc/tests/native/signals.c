// Signals that a program sends to itself: masks, flags, jumps out of handlers, and abort.
#define _GNU_SOURCE
#include <setjmp.h>
#include <signal.h>
#include <stdlib.h>
#include <unistd.h>

#include "../show.h"

static volatile sig_atomic_t calls, was_blocked;
static sigjmp_buf target;

static int is_blocked(int number) {
    sigset_t mask;
    sigprocmask(SIG_BLOCK, NULL, &mask);
    return sigismember(&mask, number);
}

static void count(int number) { calls++, was_blocked = is_blocked(number); }
static void jump(int number) { siglongjmp(target, number); }
static void inform(int number, siginfo_t *about, void *context) {
    SHOW(about->si_signo == number && about->si_code == SI_USER && about->si_pid == getpid());
    SHOW(is_blocked(SIGHUP));
}
static void finish(int number) {
    puts("the handler of SIGABRT runs");
    exit(0);
}

static void masks(void) {
    sigset_t both, none, waiting;
    sigemptyset(&none), sigemptyset(&both);
    sigaddset(&both, SIGUSR1), sigaddset(&both, SIGRTMIN);
    signal(SIGUSR1, count), signal(SIGRTMIN, count);
    sigprocmask(SIG_BLOCK, &both, NULL);
    raise(SIGUSR1), raise(SIGUSR1), raise(SIGRTMIN), raise(SIGRTMIN);
    SHOW(calls);
    SHOW(sigpending(&waiting) == 0 && sigismember(&waiting, SIGUSR1));
    FAILS(sigsuspend(&none), EINTR);
    SHOW(calls);
    SHOW(was_blocked);
    int number;
    raise(SIGUSR1);
    SHOW(sigwait(&both, &number) == 0 && number == SIGUSR1);
    raise(SIGUSR1);
    signal(SIGUSR1, SIG_IGN), signal(SIGUSR1, count);
    sigprocmask(SIG_UNBLOCK, &both, NULL);
    SHOW(calls);
}

static void actions(void) {
    struct sigaction action = {.sa_handler = count, .sa_flags = SA_RESETHAND | SA_NODEFER}, old;
    SHOW(sigaction(SIGUSR1, &action, &old) == 0 && old.sa_handler == count);
    raise(SIGUSR1);
    SHOW(was_blocked);
    SHOW(signal(SIGUSR1, SIG_IGN) == SIG_DFL);
    action = (struct sigaction){.sa_sigaction = inform, .sa_flags = SA_SIGINFO};
    sigaddset(&action.sa_mask, SIGHUP);
    sigaction(SIGUSR2, &action, NULL);
    SHOW(kill(getpid(), SIGUSR2));
    SHOW(raise(SIGCHLD) + raise(SIGWINCH) + raise(SIGUSR1) + raise(0));
    SHOW(signal(SIGKILL, count) == SIG_ERR);
    SHOW(signal(SIGSEGV, count) == SIG_DFL);
    SHOW(sigaction(SIGKILL, NULL, &old));
    FAILS(raise(1000), EINVAL);
    SHOW(alarm(0));
}

int main(void) {
    masks();
    actions();
    signal(SIGTERM, jump);
    if (sigsetjmp(target, 1) == 0) raise(SIGTERM);
    SHOW(is_blocked(SIGTERM));
    if (sigsetjmp(target, 0) == 0) raise(SIGTERM);
    SHOW(is_blocked(SIGTERM));
    signal(SIGABRT, finish);
    abort();
}
