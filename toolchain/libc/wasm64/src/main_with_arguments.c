/* Clang gives `main` a symbol that depends on its parameters. The startup code calls that of a
 * `main` without any, so the linker loads this file only for the others. */
#include "environment.h"
#include "ours.h"

int __main_argc_argv(int count, char **values);

OURS int __main_void(void) {
    return __main_argc_argv(manyhands_arguments.count, manyhands_arguments.values);
}
