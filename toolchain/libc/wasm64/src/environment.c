/* Reads the arguments and the environment from the sandbox. */
#include "environment.h"

#include <stdlib.h>
#include <string.h>
#include <wasi/api.h>

#include "ours.h"

extern char **__environ, *__progname, *__progname_full;

/* Not `malloc`, because the program's own allocator may need its constructors first. */
void *__real_malloc(size_t size);

static char **read_strings(__wasi_errno_t (*sizes)(size_t *, size_t *),
                           __wasi_errno_t (*get)(uint8_t **, uint8_t *), size_t *count) {
    size_t size;
    uint8_t **strings = NULL;
    if (sizes(count, &size) == 0) strings = __real_malloc((*count + 1) * sizeof *strings + size);
    if (strings == NULL || get(strings, (uint8_t *)(strings + *count + 1)) != 0) {
        manyhands_give_up("no memory is left for the arguments and the environment", "");
    }
    strings[*count] = NULL;
    return (char **)strings;
}

struct arguments manyhands_arguments;

void manyhands_read_environment(void) {
    size_t count;
    __environ = read_strings(__wasi_environ_sizes_get, __wasi_environ_get, &count);
    for (char **entry = __environ; *entry != NULL; entry++) {
        if (strcmp(*entry, "MANYHANDS_PERTURB_HEAP=1") == 0) manyhands_heap_fill = FILL_GARBAGE;
        if (strcmp(*entry, "MANYHANDS_PERTURB_HEAP=2") == 0) manyhands_heap_fill = FILL_ZEROS;
    }
    char **values = read_strings(__wasi_args_sizes_get, __wasi_args_get, &count);
    manyhands_arguments = (struct arguments){count, values};
    __progname_full = count > 0 ? values[0] : "";
    char *slash = strrchr(__progname_full, '/');
    __progname = slash != NULL ? slash + 1 : __progname_full;
}
