/* The system calls about the process, its clocks and its machine. */
#include <stdlib.h>
#include <string.h>
#include <sys/utsname.h>
#include <time.h>

#include "clocks.h"
#include "descriptors.h"
#include "identity.h"
#include "system_calls.h"

static bool is_clock(int clock) {
    return (clock >= CLOCK_REALTIME && clock <= CLOCK_BOOTTIME) || clock == CLOCK_TAI;
}

/* All of the sandbox's clocks show the same time. */
long manyhands_sys_clock_gettime(int clock, void *time) {
    if (!is_clock(clock)) return -EINVAL;
    __wasi_timestamp_t ns;
    if (clock == CLOCK_PROCESS_CPUTIME_ID || clock == CLOCK_THREAD_CPUTIME_ID) {
        ns = manyhands_cpu_time_ns();
    } else if (__wasi_clock_time_get(__WASI_CLOCKID_REALTIME, 1, &ns) != 0) {
        return -EINVAL;
    }
    *(struct timespec *)time = (struct timespec){ns / SECOND, ns % SECOND};
    return 0;
}

long manyhands_sys_clock_getres(int clock, void *time) {
    __wasi_timestamp_t ns;
    if (!is_clock(clock) || __wasi_clock_res_get(__WASI_CLOCKID_MONOTONIC, &ns) != 0) {
        return -EINVAL;
    }
    if (time != NULL) *(struct timespec *)time = (struct timespec){ns / SECOND, ns % SECOND};
    return 0;
}

long manyhands_sys_getrandom(void *into, unsigned long size) {
    __wasi_errno_t error = __wasi_random_get(into, size);
    return error != 0 ? -error : (long)size;
}

long manyhands_sys_uname(void *names) {
    struct utsname *into = names;
    *into = (struct utsname){"Linux", "", "6.1.0", "#1", "wasm64"};
    manyhands_host_name(into->nodename);
    return 0;
}

long manyhands_sys_getpid(void) { return manyhands_process_id(); }

long manyhands_sys_thread_number(void) { return thread_number(); }

long manyhands_sys_exit(int status) {
    /* `_exit` skips the destructor that writes shared mappings back. */
    if (manyhands_mapping_hooks != NULL) manyhands_mapping_hooks->store_all();
    __wasi_proc_exit(status);
}

long manyhands_sys_unsupported(long number) {
    enum { CALLS = 512, NAME_BYTES = 24 };
    static const char names[CALLS][NAME_BYTES] = {
/* Lines such as `[0] = "read",`, which the build derives from musl's list. */
#include "system_call_names.inc"
    };
    static bool is_reported[CALLS];
    if (number < 0 || number >= CALLS || names[number][0] == '\0') number = CALLS - 1;
    if (!is_reported[number]) {
        is_reported[number] = true;
        char text[NAME_BYTES + 64];
        char *end = stpcpy(text, number == CALLS - 1 ? "syscall" : names[number]);
        strcpy(end, ": fails with ENOSYS, as this system call is not supported");
        manyhands_stub(text);
    }
    return -ENOSYS;
}
