/* The program's arguments and environment. */
#ifndef ENVIRONMENT_H
#define ENVIRONMENT_H

#include <stdbool.h>

extern struct arguments {
    int count;
    char **values;
} manyhands_arguments;

/* See `allocator.c`. */
extern bool manyhands_perturbs_heap;

/* Sets these variables, `environ` and the program's name. */
void manyhands_read_environment(void);

#endif
