// Makes random WASI calls, valid and invalid, and prints what each returned. Two runtimes print the
// same only if they agree on error codes, files, clocks, random bytes and the environment.

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <wasi/api.h>

enum { CALLS = 12000, IN = 3, TMP = 5, ROOT = 6, FIRST_OPENED = 7, OPENED = 5 };

// Newer versions of wasi-libc lack this call.
__attribute__((import_module("wasi_snapshot_preview1"), import_name("proc_raise")))
int signal_self(int signal);

static const char *const PATHS[] = {
    "a", "a", "b", "b", "d", "d", "d/a", "d/", "d/../b", "a/a", ".", "..", "", "/a", "\xff", "home",
    "tmp/a", "dev/null", "dev/zero", "dev/full", "dev/urandom",
};

// Everything that a call writes is in here.
static struct {
    union { __wasi_size_t size; __wasi_filesize_t large; __wasi_fd_t fd; __wasi_roflags_t flags; };
    union { __wasi_filestat_t file; __wasi_fdstat_t descriptor; __wasi_prestat_t preopen; };
    __wasi_event_t event;
    uint8_t *strings[32], bytes[512];
} out;

static uint64_t state = 1;

static unsigned below(unsigned bound) {
    state = state * 6364136223846793005 + 1442695040888963407;
    return (state >> 33) % bound;
}

static const char *path(void) { return PATHS[below(sizeof PATHS / sizeof *PATHS)]; }
static int opened(void) { return FIRST_OPENED + below(OPENED); }
static int folder(void) { return (int[]){TMP, TMP, TMP, ROOT, ROOT, IN, opened()}[below(7)]; }
static int file(void) { return (int[]){opened(), opened(), opened(), folder(), 0}[below(5)]; }
static uint64_t rights(void) { return below(4) ? -1 : below(1 << 30); }

static void print(const char *name, int error) {
    uint32_t hash = 0;
    for (size_t i = 0; i < sizeof out; i++) hash = hash * 31 + ((uint8_t *)&out)[i];
    printf("%s %d %x\n", name, error, hash);
    memset(&out, 0, sizeof out);
}

#define CALL(name, ...) print(#name, __wasi_##name(__VA_ARGS__)); break

static void call(void) {
    __wasi_iovec_t to = {out.bytes, below(100)};
    __wasi_ciovec_t from = {(const uint8_t *)&state, below(9)};
    __wasi_subscription_t wait = {.u.tag = below(3), .u.u.clock = {below(5), below(1 << 30)}};
    switch (below(50)) {
    case 0: CALL(args_get, out.strings, out.bytes);
    case 1: CALL(args_sizes_get, &out.size, (__wasi_size_t *)out.strings);
    case 2: CALL(environ_get, out.strings, out.bytes);
    case 3: CALL(environ_sizes_get, &out.size, (__wasi_size_t *)out.strings);
    case 4: CALL(clock_res_get, below(5), &out.large);
    case 5: CALL(clock_time_get, below(5), below(9), &out.large);
    case 6: CALL(random_get, out.bytes, below(100));
    case 7: CALL(poll_oneoff, &wait, &out.event, below(2), &out.size);
    case 8: CALL(sched_yield);
    case 9: CALL(fd_advise, file(), below(99), below(99), below(7));
    case 10: CALL(fd_allocate, file(), below(99), below(99));
    case 11: CALL(fd_datasync, file());
    case 12: CALL(fd_fdstat_get, file(), &out.descriptor);
    case 13: CALL(fd_fdstat_set_flags, opened(), below(33));
    case 14: CALL(fd_fdstat_set_rights, opened(), rights(), rights());
    case 15: CALL(fd_filestat_get, file(), &out.file);
    case 16: CALL(fd_filestat_set_size, file(), below(99));
    case 17: CALL(fd_filestat_set_times, file(), below(99), below(99), below(17));
    case 18: CALL(fd_pread, file(), &to, 1, below(99), &out.size);
    case 19: CALL(fd_prestat_get, file(), &out.preopen);
    case 20: CALL(fd_prestat_dir_name, file(), out.bytes, below(9));
    case 21: CALL(fd_pwrite, file(), &from, 1, below(99), &out.size);
    case 22: CALL(fd_read, file(), &to, 1, &out.size);
    case 23: CALL(fd_readdir, folder(), out.bytes, below(512), below(4), &out.size);
    case 24: CALL(fd_renumber, opened(), opened());
    case 25: CALL(fd_seek, file(), (int)below(99) - 20, below(4), &out.large);
    case 26: CALL(fd_sync, file());
    case 27: CALL(fd_tell, file(), &out.large);
    case 28: CALL(fd_write, file(), &from, 1, &out.size);
    case 29: CALL(path_create_directory, folder(), path());
    case 30: CALL(path_filestat_get, folder(), below(2), path(), &out.file);
    case 31: CALL(path_filestat_set_times, folder(), below(2), path(), 1, 2, below(17));
    case 32: CALL(path_link, folder(), below(2), path(), folder(), path());
    case 33: CALL(path_readlink, folder(), path(), out.bytes, below(9), &out.size);
    case 34: CALL(path_remove_directory, folder(), path());
    case 35: CALL(path_rename, folder(), path(), folder(), path());
    case 36: CALL(path_symlink, path(), folder(), path());
    case 37: CALL(path_unlink_file, folder(), path());
    case 38: CALL(sock_accept, file(), 0, &out.fd);
    case 39: CALL(sock_recv, file(), &to, 1, 0, &out.size, &out.flags);
    case 40: CALL(sock_send, file(), &from, 1, 0, &out.size);
    case 41: CALL(sock_shutdown, file(), below(4));
    case 42: print("proc_raise", signal_self(below(32))); break;
    case 43: case 44: CALL(fd_close, opened());
    default:
        CALL(path_open, folder(), below(2), path(), below(2) ? below(2) : below(16), rights(),
             rights(), below(2), &out.fd);
    }
}

int main(int count, char **arguments) {
    if (count > 1) state = atoi(arguments[1]);
    for (int i = 0; i < CALLS; i++) call();
}
