/* The program's name, which wasi-libc declares but leaves NULL. */
#include <stdlib.h>
#include <string.h>
#include <wasi/api.h>

#include "../ours.h"

OURS char *program_invocation_name, *program_invocation_short_name;
extern char *__progname __attribute__((__weak__, __alias__("program_invocation_short_name")));

__attribute__((__constructor__(101))) static void find_program_name(void) {
    program_invocation_name = program_invocation_short_name = "";
    __wasi_size_t count, size;
    if (__wasi_args_sizes_get(&count, &size) != 0 || count == 0) return;
    uint8_t **argv = malloc(count * sizeof *argv + size);
    if (argv == NULL || __wasi_args_get(argv, (uint8_t *)(argv + count)) != 0) return;
    char *name = (char *)argv[0], *slash = strrchr(name, '/');
    program_invocation_name = name;
    program_invocation_short_name = slash != NULL ? slash + 1 : name;
}
