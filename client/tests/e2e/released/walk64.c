// walk STEPS LANE: continues the random walk in state.txt. walk 0 FILE...: adds up such files.
//
// It is built with -nostdlib, so that a fixture contains no code of other people's C libraries.

typedef unsigned u32;
typedef unsigned long u64;
_Static_assert(sizeof(u64) == 8, "a 64-bit program");

// The sandbox takes 32-bit addresses.
#define AT(pointer) ((u32)(u64)(pointer))
#define WASI(name) __attribute__((import_module("wasi_snapshot_preview1"), import_name(#name))) name

int WASI(args_get)(u32 pointers, u32 strings);
int WASI(path_open)(int folder, int lookup, u32 path, u32 length, int open_flags, u64 rights,
                    u64 inherited_rights, int flags, u32 opened);
int WASI(fd_read)(int file, u32 buffers, u32 count, u32 size);
int WASI(fd_write)(int file, u32 buffers, u32 count, u32 size);
__attribute__((import_module("manyhands"), import_name("progress"))) void progress(u32 ppm);

enum { STDOUT = 1, ROOT = 6, CREATE = 1, TRUNCATE = 8, READ = 2, WRITE = 64, ROUNDS = 1000 };

static int open_file(const char *path, int flags, u64 rights) {
    int file;
    u32 length = 0;
    while (path[length]) length++;
    return path_open(ROOT, 0, AT(path), length, flags, rights, 0, 0, AT(&file)) ? -1 : file;
}

static u64 parse(const char *text) {
    u64 number = 0;
    while (*text >= '0' && *text <= '9') number = number * 10 + (*text++ - '0');
    return number;
}

static u64 state_in(const char *path) {
    char text[32] = "1";
    u32 buffer[] = {AT(text), sizeof text - 1}, size;
    int file = open_file(path, 0, READ);
    if (file >= 0 && fd_read(file, AT(buffer), 1, AT(&size))) __builtin_trap();
    return parse(text);
}

static void print(int file, u64 number) {
    char text[32], *end = text + sizeof text, *start = end;
    *--start = '\n';
    do *--start = '0' + number % 10;
    while (number /= 10);
    u32 buffer[] = {AT(start), end - start}, size;
    if (fd_write(file, AT(buffer), 1, AT(&size))) __builtin_trap();
}

void _start(void) {
    static u32 arguments[16];
    static char strings[1024];
    args_get(AT(arguments), AT(strings));
    u64 steps = parse((char *)(u64)arguments[1]), state = 0;
    if (steps == 0) {
        for (u32 *path = arguments + 2; *path; path++) state += state_in((char *)(u64)*path);
        print(STDOUT, state);
        return;
    }
    state = state_in("state.txt") + parse((char *)(u64)arguments[2]);
    for (u32 round = 1; round <= ROUNDS; round++) {
        for (u64 left = steps / ROUNDS; left > 0; left--) {
            state = (state ^ state >> 29) * 6364136223846793005 + 1;
        }
        progress(round * (1000000 / ROUNDS));
    }
    print(open_file("state.txt", CREATE | TRUNCATE, WRITE), state);
}
