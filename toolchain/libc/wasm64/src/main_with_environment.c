/* Calls a `main` with three parameters: see `main_with_arguments.c`. */
#include "ours.h"

extern char **__environ;
int program_main(int count, char **values, char **environment) __asm__("main");

OURS int __main_argc_argv(int count, char **values) {
    return program_main(count, values, __environ);
}
